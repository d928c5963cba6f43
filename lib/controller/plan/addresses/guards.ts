import { hasPrivateLabels } from '../../../cluster/addresses/access.ts';
import {
  buildRuleConditions,
  buildRuleGate,
  fitsRule,
  haveSameConditions,
  haveSameHostsAndPaths,
} from '../../../cluster/addresses/conditions.ts';
import {
  buildGuards,
  buildSharedGuards,
  findGuard,
  findLeakingRules,
  type GuardRule,
  PAGE_GUARD,
  serviceOfGuard,
} from '../../../cluster/addresses/guards.ts';
import type { ServiceAddress } from '../../../cluster/addresses/service-address.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import type { BalancerSeen, GuardSeen, RouteSeen, RuleSeen } from '../../../cluster/seen/balancer-seen.ts';
import type { Draft } from '../draft.ts';
import type { RuleChange } from './actions.ts';
import { MAX_CHANGES_PER_PASS, pickInTurn } from './in-turn.ts';

export interface GuardFacts {
  readonly seen: BalancerSeen;
  /** The target group and listener rule of each service, by service id. */
  readonly routes: ReadonlyMap<string, RouteSeen>;
  readonly kept: ReadonlyMap<string, GuardSeen>;
  /** The priorities for new rules, by rule id. Empty while rules move, because another rule may still have a number. */
  readonly freePriorities: ReadonlyMap<string, number>;
  /** False while a listener rule for this URL's hosts and path would take requests from another service. */
  mayTakePlace(address: ServiceAddress): boolean;
}

/**
 * The guards that stay, by id. A guard is a listener rule that keeps unauthorised visitors from a private site. Guards
 * move with their service's main rule, so a guard for another host or path would block other services.
 */
export function findKeptGuards(
  addresses: readonly ServiceAddress[],
  routes: ReadonlyMap<string, RouteSeen>,
  seen: BalancerSeen,
): ReadonlyMap<string, GuardSeen> {
  const kept = [...buildSharedGuards(addresses), ...addresses.flatMap(buildGuards)].flatMap((guard) => {
    const existingRule = findGuard(seen, guard.id);
    const places = [guard.conditions, routes.get(serviceOfGuard(guard))?.rule ?? []].flat();
    return existingRule !== undefined && places.some((place) => haveSameHostsAndPaths(existingRule, place))
      ? [existingRule]
      : [];
  });
  return new Map(kept.map((guard) => [guard.id, guard]));
}

/**
 * Gives private sites the listener rules that restrict access (guards), and closes each rule that admits too many
 * visitors (Safety 44). Closing a rule waits neither for targets nor for the order of rules.
 * @returns the ids of the services whose main rule must not change in any other way in this plan
 */
export function planGuards(cluster: Cluster, draft: Draft, facts: GuardFacts): ReadonlySet<string> {
  const listed = cluster.swarm.kind === 'quorum' ? cluster.swarm.services : undefined;
  if (listed === undefined) return new Set();
  const addresses = cluster.serviceAddresses?.addresses ?? [];
  const services = new Map(listed.addressed?.map((service) => [service.id, service]));
  const guarded = [...buildSharedGuards(addresses), ...(facts.seen.guards ?? [])].map(serviceOfGuard);
  const privateServiceIds = [...services.values()].flatMap(({ id, labels }) => (hasPrivateLabels(labels) ? [id] : []));
  const changesByService = [...new Set([...guarded, ...privateServiceIds])].sort().flatMap((serviceId) => {
    const address = addresses.find((entry) => entry.serviceId === serviceId);
    const isPage = serviceId === serviceOfGuard(PAGE_GUARD);
    const ownGuards = address !== undefined && facts.mayTakePlace(address) ? buildGuards(address) : [];
    const wanted = isPage ? buildSharedGuards(addresses) : ownGuards;
    const leaks = privateServiceIds.includes(serviceId) ? findLeakingRules(facts.seen, serviceId, address?.access) : [];
    const isKnown = services.has(serviceId) || listed.isCut !== true;
    const changes = keepFirstChangePerRule([
      ...wanted.toReversed().flatMap((guard) => planGuardChange(guard, facts) ?? []),
      ...leaks.map((rule) => restrictRule(rule, address, facts)),
      ...(isKnown ? deleteNeedlessGuards(serviceId, address, facts) : []),
    ]);
    const service = isPage ? 'private hosts' : (services.get(serviceId)?.name ?? serviceId);
    return changes.length === 0 ? [] : [{ serviceId, service, changes, hasLeak: leaks.length > 0 }];
  });
  const due = [true, false].flatMap((isUrgent) =>
    pickInTurn(
      cluster,
      changesByService.filter(({ hasLeak }) => hasLeak === isUrgent),
      MAX_CHANGES_PER_PASS.addresses,
    ),
  );
  for (const { hasLeak, ...action } of due) {
    const reason = hasLeak ? 'the service no longer admits all who can reach it' : 'a private address has changed';
    draft.act({ kind: 'guardAddress', ...action, reason });
  }
  return new Set(
    changesByService.filter((entry) => entry.hasLeak || !due.includes(entry)).map(({ serviceId }) => serviceId),
  );
}

function keepFirstChangePerRule(changes: readonly RuleChange[]): readonly RuleChange[] {
  const ruleOf = (change: RuleChange) => (change.verb === 'create' ? change.guard.id : change.arn);
  const rules = changes.map(ruleOf);
  return changes.filter((change, index) => rules.indexOf(ruleOf(change)) === index);
}

/**
 * Creates or changes a listener rule that restricts access. @returns `undefined` if it is right, or the change must
 * wait
 */
function planGuardChange(guard: GuardRule, { routes, kept, freePriorities }: GuardFacts): RuleChange | undefined {
  const { id, kind, conditions } = guard;
  const route = routes.get(serviceOfGuard(guard));
  // Wait until the service has its main rule if this access rule forwards to the service, or if another listener still
  // uses the service's target group. That happens while the cluster loses its domain, when an access rule created too
  // early would refuse visitors whom the redirect still serves.
  if (route?.rule === undefined && (kind === 'ranges' || route?.isUsedElsewhere === true)) return undefined;
  const target = kind === 'ranges' && route !== undefined ? { targetGroupArn: route.targetGroupArn } : {};
  const existingRule = kept.get(id);
  if (existingRule === undefined) {
    const priority = freePriorities.get(id);
    return priority === undefined ? undefined : { verb: 'create', guard, priority, ...target };
  }
  const isRight = haveSameConditions(existingRule, conditions) && existingRule.targetGroupArn === target.targetGroupArn;
  return isRight ? undefined : { verb: 'change', arn: existingRule.arn, conditions, ...target };
}

/**
 * Closes a listener rule that admits too many visitors. A service's main rule gets its access key or allowed IP ranges
 * as a condition, and any other rule is deleted.
 */
function restrictRule(
  { arn, hosts, paths }: RuleSeen,
  address: ServiceAddress | undefined,
  { routes }: GuardFacts,
): RuleChange {
  const isMain = address !== undefined && routes.get(address.serviceId)?.rule?.arn === arn;
  const conditions = { hosts, paths, ...buildRuleGate(address?.access) };
  return isMain && fitsRule(conditions) ? { verb: 'change', arn, conditions } : { verb: 'delete', arn };
}

function deleteNeedlessGuards(
  serviceId: string,
  address: ServiceAddress | undefined,
  facts: GuardFacts,
): readonly RuleChange[] {
  const { seen, routes, kept } = facts;
  const main = routes.get(serviceId)?.rule;
  const isChanging =
    address !== undefined && main !== undefined && !haveSameConditions(main, buildRuleConditions(address));
  const hasStrayRule = seen.routes.some((route) => route.serviceId === serviceId && route.strayRule !== undefined);
  const stays = (guard: GuardSeen): boolean => {
    // A rule that restricts access and is left over on the HTTP listener stays as long as the private service has its
    // own rule on that listener. The action `removeStrayRules` deletes both together.
    if (guard.isStray === true) return hasStrayRule && address?.access !== undefined;
    // A rule that restricts access stays if it is still needed. The rule that forwards requests from the allowed IP
    // ranges also stays while the service's main rule is changing, until the main rule admits those ranges.
    return kept.get(guard.id) === guard || (isChanging && guard.targetGroupArn !== undefined);
  };
  const ownGuards = (seen.guards ?? []).filter((guard) => serviceOfGuard(guard) === serviceId);
  return ownGuards.filter((guard) => !stays(guard)).map(({ arn }) => ({ verb: 'delete', arn }));
}
