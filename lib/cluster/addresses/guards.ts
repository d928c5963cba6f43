/**
 * A guard is a rule that a private address has beside its main rule.
 * Why: docs/decisions/0061-the-load-balancer-guards-private-hosts.md
 */

import type { BalancerSeen, GuardSeen, RuleSeen } from '../seen/balancer-seen.ts';
import { areSame, conditionsOf, gateOf, type RuleConditions, type RuleGate } from './conditions.ts';
import { KEY_PAGE_PATH } from './key-page.ts';
import type { PrivateAccess, ServiceAddress } from './service-address.ts';

/** The answer for an unknown host, and so also for a stranger at a private one. */
export const NO_SERVICE = { status: 404, contentType: 'text/plain', body: 'No service has this address.\n' } as const;

export interface GuardRule {
  /** `<service's id>/<kind>`. The rule's tag has it in the place of the service's id. */
  readonly id: string;
  /**
   * `ranges` admits them beside a key. `wall` refuses all others, who would get to a wider rule. `page` stores keys in
   * browsers.
   */
  readonly kind: 'ranges' | 'wall' | 'page';
  readonly conditions: RuleConditions;
}

/** All addresses with a key share it. */
export const PAGE_GUARD: GuardRule = {
  id: 'keys/page',
  kind: 'page',
  conditions: { hosts: [], paths: [KEY_PAGE_PATH] },
};

export const isGuardId = (tag: string): boolean => tag.includes('/');
export const serviceOfGuard = ({ id }: Pick<GuardRule, 'id'>): string => id.slice(0, id.indexOf('/'));

/** The address's own guards, in the order in which they follow its main rule. */
export function guardsOf({ serviceId, hosts, path, access }: ServiceAddress): readonly GuardRule[] {
  if (access === undefined) return [];
  const place = conditionsOf({ hosts, path });
  const wall = { id: `${serviceId}/wall`, kind: 'wall', conditions: place } as const;
  if (access.key === undefined || access.ranges.length === 0) return [wall];
  return [{ id: `${serviceId}/ranges`, kind: 'ranges', conditions: { ...place, ranges: access.ranges } }, wall];
}

export function sharedGuardsOf(addresses: readonly ServiceAddress[]): readonly GuardRule[] {
  return addresses.some(({ access }) => access?.key !== undefined) ? [PAGE_GUARD] : [];
}

/** All rules that these addresses need, in their order. A main rule has the id of its service. */
export function ruleIdsOf(addresses: readonly ServiceAddress[]): readonly string[] {
  const own = addresses.flatMap((address) => [address.serviceId, ...guardsOf(address).map(({ id }) => id)]);
  return [...sharedGuardsOf(addresses).map(({ id }) => id), ...own];
}

/** Of several with the same id, the first one counts. */
export function findGuard(seen: BalancerSeen | undefined, id: string): GuardSeen | undefined {
  return seen?.guards?.find((one) => one.id === id && one.isStray !== true);
}

/** Safety 44: the rules that lead requests without the right to a service. @param access `undefined`: none has it */
export function leaksOf(seen: BalancerSeen, serviceId: string, access: PrivateAccess | undefined): readonly RuleSeen[] {
  const routes = seen.routes.filter((route) => route.serviceId === serviceId);
  const rules = routes.flatMap(({ rule = [], strayRule = [], surplusRules = [], targetGroupArn }) => {
    const guards = (seen.guards ?? []).filter((guard) => guard.targetGroupArn === targetGroupArn);
    return [rule, strayRule, surplusRules, guards].flat();
  });
  return rules.filter((rule) => !admitsOnly(rule, access));
}

function admitsOnly({ cookies = [], ranges = [] }: RuleGate, access: PrivateAccess | undefined): boolean {
  const isWithin = (values: readonly string[], allowed: readonly string[] = []) =>
    values.length > 0 && values.every((value) => allowed.includes(value));
  return isWithin(cookies, gateOf(access).cookies) || isWithin(ranges, access?.ranges);
}

/** Whether an address has its guards. A public one needs none. */
export function isGuarded(address: ServiceAddress, seen: BalancerSeen): boolean {
  return [...sharedGuardsOf([address]), ...guardsOf(address)].every(({ id, conditions }) => {
    const found = findGuard(seen, id);
    return found !== undefined && areSame(found, conditions);
  });
}
