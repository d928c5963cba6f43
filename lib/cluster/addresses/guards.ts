/**
 * A guard is an additional load balancer rule that a private URL needs besides its main rule.
 * Why: docs/decisions/0063-access-is-compared-with-the-last-run.md
 */

import type { BalancerSeen, GuardSeen, RuleSeen } from '../seen/balancer-seen.ts';
import {
  buildRuleConditions,
  buildRuleGate,
  haveSameConditions,
  type RuleConditions,
  type RuleGate,
} from './conditions.ts';
import { KEY_PAGE_PATH } from './key-page.ts';
import type { PrivateAccess, ServiceAddress } from './service-address.ts';

/** The load balancer's response for an unknown host. A visitor without access to a private host gets it too. */
export const NO_SERVICE = { status: 404, contentType: 'text/plain', body: 'No service has this address.\n' } as const;

export interface GuardRule {
  /**
   * The ID of this extra rule of a private URL, `<service ID>/<kind>`. It is stored in the same tag of the load
   * balancer rule in which a service's main rule has only the service ID.
   */
  readonly id: string;
  /**
   * What this extra load balancer rule of a private URL does:
   * - `ranges` admits the allowed IP ranges of a URL that also has an access key.
   * - `wall` refuses all other requests for the URL, which could otherwise match a wider rule.
   * - `page` serves the page that stores an access key in the browser.
   */
  readonly kind: 'ranges' | 'wall' | 'page';
  readonly conditions: RuleConditions;
}

/** The load balancer rule for the page that stores an access key in a cookie. All private URLs with a key share it. */
export const PAGE_GUARD: GuardRule = {
  id: 'keys/page',
  kind: 'page',
  conditions: { hosts: [], paths: [KEY_PAGE_PATH] },
};

export const isGuardId = (tag: string): boolean => tag.includes('/');
export const serviceOfGuard = ({ id }: Pick<GuardRule, 'id'>): string => id.slice(0, id.indexOf('/'));

/**
 * Builds the extra load balancer rules (guards) of one private URL, in the order in which they follow its main rule.
 */
export function buildGuards({ serviceId, hosts, path, access }: ServiceAddress): readonly GuardRule[] {
  if (access === undefined) return [];
  const urlConditions = buildRuleConditions({ hosts, path });
  const wall = { id: `${serviceId}/wall`, kind: 'wall', conditions: urlConditions } as const;
  if (access.key === undefined || access.ranges.length === 0) return [wall];
  return [{ id: `${serviceId}/ranges`, kind: 'ranges', conditions: { ...urlConditions, ranges: access.ranges } }, wall];
}

export function buildSharedGuards(addresses: readonly ServiceAddress[]): readonly GuardRule[] {
  return addresses.some(({ access }) => access?.key !== undefined) ? [PAGE_GUARD] : [];
}

/** Lists the IDs of all rules that these URLs need, in their order. A main rule has the ID of its service. */
export function listNeededRuleIds(addresses: readonly ServiceAddress[]): readonly string[] {
  const serviceRuleIds = addresses.flatMap((address) => [
    address.serviceId,
    ...buildGuards(address).map(({ id }) => id),
  ]);
  return [...buildSharedGuards(addresses).map(({ id }) => id), ...serviceRuleIds];
}

/** Finds an extra load balancer rule (guard) of a private URL by its ID. If several have the ID, returns the first. */
export function findGuard(seen: BalancerSeen | undefined, id: string): GuardSeen | undefined {
  return seen?.guards?.find((guard) => guard.id === id && guard.isStray !== true);
}

/**
 * Finds the rules that forward requests to a private service without checking its key or IP ranges (Safety 44).
 * @param access who may use the service, or `undefined` if nobody may
 */
export function findLeakingRules(
  seen: BalancerSeen,
  serviceId: string,
  access: PrivateAccess | undefined,
): readonly RuleSeen[] {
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
  return isWithin(cookies, buildRuleGate(access).cookies) || isWithin(ranges, access?.ranges);
}

/** True if the load balancer has all the extra rules (guards) that protect a private URL. A public URL needs none. */
export function isGuarded(address: ServiceAddress, seen: BalancerSeen): boolean {
  return [...buildSharedGuards([address]), ...buildGuards(address)].every(({ id, conditions }) => {
    const existingRule = findGuard(seen, id);
    return existingRule !== undefined && haveSameConditions(existingRule, conditions);
  });
}
