import { compareText } from '../../../base/text/text-order.ts';
import {
  buildRuleConditions,
  haveSameConditions,
  haveSameHostsAndPaths,
} from '../../../cluster/addresses/conditions.ts';
import { findTargetPort, routesByService } from '../../../cluster/addresses/last-address.ts';
import { chooseBalancerCheckPath, type ServiceAddress } from '../../../cluster/addresses/service-address.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import type { BalancerSeen, RouteSeen } from '../../../cluster/seen/balancer-seen.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { ActionOf } from '../action.ts';
import type { Draft } from '../draft.ts';
import type { FormerRule, RulePriority } from './actions.ts';
import { findKeptGuards, type GuardFacts, planGuards } from './guards.ts';
import { MAX_CHANGES_PER_PASS, pickInTurn } from './in-turn.ts';
import { assignRulePriorities, isMoreExact } from './rule-order.ts';
import { canMoveRequests, classifyTargetGroups, type ServiceGroups } from './service-groups.ts';
import { planStrayRuleRemoval, removeSurplusRules } from './stray-rules.ts';
import { chooseTargetManagers, planTargets } from './targets.ts';
import { reportUnseen } from './unseen.ts';

/**
 * Makes the load balancer forward requests to the services that have a URL, through the managers that work. If AWS
 * doesn't describe the load balancer, nothing changes, and a service whose targets are unknown stays as it is. The
 * controller sees only resources with the cluster's tag, so it never changes any others.
 * Safety 20: the load balancer keeps no rule for a service that is gone, and no target that is not a manager.
 */
export function planAddresses(cluster: Cluster, draft: Draft): void {
  const { balancer } = cluster.observation;
  reportUnseen(cluster, draft);
  if (balancer?.seen !== true) return;
  const allRoutes = balancer.value.routes.toSorted((a, b) => compareText(a.targetGroupArn, b.targetGroupArn));
  const routes = routesByService(balancer.value);
  const addresses = cluster.serviceAddresses?.addresses ?? [];
  const unreadServiceIds = new Set(allRoutes.flatMap((route) => (route.unread === undefined ? [] : [route.serviceId])));
  const groups = new Map(
    addresses.map((address) => [
      address.serviceId,
      classifyTargetGroups(address, routes.get(address.serviceId), allRoutes),
    ]),
  );
  const ports = new Map(addresses.map(({ serviceId, port }) => [groups.get(serviceId)?.wanted, port]));
  const formerTargetGroups = [...groups.values()].flatMap((serviceGroups) => serviceGroups.former);
  // The previous target groups of services that our listener rule still names, although they get no requests from it.
  // Their targets are left alone, because somebody else's listener may send requests to such a group, and AWS shows
  // that only once our rule no longer names the group.
  const spares = formerTargetGroups.filter(({ isSpare }) => isSpare === true);
  const unwantedRoutes = findUnwantedRoutes(cluster, allRoutes);
  planTargets(
    cluster,
    draft,
    allRoutes
      .filter(
        (route) => !unwantedRoutes.includes(route) && !spares.includes(route) && !unreadServiceIds.has(route.serviceId),
      )
      .map((route) => ({
        route,
        port: formerTargetGroups.includes(route) ? undefined : (ports.get(route) ?? findTargetPort(route)),
      })),
  );
  for (const seen of pickInTurn(cluster, unwantedRoutes.filter(isClosable), MAX_CHANGES_PER_PASS.addresses)) {
    const reason = 'no service with this id has an address now';
    draft.act({ kind: 'closeAddress', seen, service: nameOf(cluster, seen), reason });
  }
  planRules(cluster, draft, balancer.value, { routes, groups, unread: unreadServiceIds });
  planStrayRuleRemoval(cluster, draft, routes);
  removeSurplusRules(cluster, draft, routes);
  // Delete a previous target group only once it is empty. AWS lists a target until its last requests have had time to
  // end.
  const deletable = formerTargetGroups.filter(
    (route) => (route.targets.length === 0 || spares.includes(route)) && !unreadServiceIds.has(route.serviceId),
  );
  for (const seen of pickInTurn(cluster, deletable.filter(isClosable), MAX_CHANGES_PER_PASS.addresses)) {
    const reason = 'the service now has another protocol';
    draft.act({ kind: 'closeAddress', seen, service: nameOf(cluster, seen), reason });
  }
}

/**
 * True if the controller can delete the target group. It can't while a rule of another listener uses the group, because
 * AWS deletes a target group only when no rule names it.
 */
function isClosable({ isUsedElsewhere }: RouteSeen): boolean {
  return isUsedElsewhere !== true;
}

/**
 * The load balancer's rules and target groups that no service needs. Empty while the list of services is unknown or
 * incomplete.
 */
function findUnwantedRoutes(
  { swarm, serviceAddresses }: Cluster,
  allRoutes: readonly RouteSeen[],
): readonly RouteSeen[] {
  if (serviceAddresses === undefined || swarm.kind !== 'quorum' || swarm.services?.isCut === true) return [];
  const wantedServiceIds = new Set(serviceAddresses.addresses.map(({ serviceId }) => serviceId));
  return allRoutes.filter(({ serviceId }) => !wantedServiceIds.has(serviceId));
}

/** The service's name, or its id if it is gone. */
function nameOf({ swarm }: Cluster, { serviceId }: RouteSeen): string {
  const services = swarm.kind === 'quorum' ? swarm.services?.addressed : undefined;
  return services?.find(({ id }) => id === serviceId)?.name ?? serviceId;
}

/** What the load balancer has for each service, by service id. */
interface RoutesByService {
  readonly routes: ReadonlyMap<string, RouteSeen>;
  readonly groups: ReadonlyMap<string, ServiceGroups>;
  readonly unread: ReadonlySet<string>;
}

interface MovedRule extends RulePriority {
  /**
   * By how many places the listener rule moves back in the order, or forward if negative. 0 if its conditions don't
   * change.
   */
  readonly later: number;
}

function planRules(
  cluster: Cluster,
  draft: Draft,
  seen: BalancerSeen,
  { routes, groups, unread }: RoutesByService,
): void {
  const addresses = cluster.serviceAddresses?.addresses ?? [];
  const priorities = assignRulePriorities(addresses, routes, seen);
  const kept = findKeptGuards(addresses, routes, seen);
  const movedRules = [...findMovedRules(addresses, routes, priorities), ...findMovedGuards(kept, priorities)];
  // The listener rules that move to a later place in the order. A rule must never stand before rules with more exact
  // hosts or paths, because it would get their requests. So a rule that moves forward gets its new conditions first,
  // and a rule that moves back gets its new priority first.
  const movingBack = new Set(movedRules.filter(({ later }) => later > 0).map(({ ruleArn }) => ruleArn));
  if (movedRules.length > 0 && movedRules.every(({ later }) => later >= 0)) {
    const reason = 'exact hosts come before wildcards, and long paths before short ones';
    const order = movedRules.map(({ ruleArn, priority }) => ({ ruleArn, priority }));
    draft.act({ kind: 'orderAddresses', priorities: order, reason });
  }

  const addressesWithoutRule = addresses.filter(({ serviceId }) => groups.get(serviceId)?.serving === undefined);
  const priorityOf = ({ serviceId }: ServiceAddress) => priorities.get(serviceId) ?? 0;
  const mayTakePlace = (address: ServiceAddress): boolean => {
    const rule = routes.get(address.serviceId)?.rule;
    // While listener rules are getting new priorities, create no rule, because another rule may still have the priority
    // that the new one needs. An existing rule may get new conditions meanwhile, unless it must first get a later place
    // in the listener's order.
    if (movedRules.length > 0) return rule !== undefined && !movingBack.has(rule.arn);
    // A listener rule with new hosts or paths would get the requests of more exact rules that don't exist yet. So it
    // waits until those rules are created.
    const isNew = rule === undefined || !haveSameHostsAndPaths(rule, buildRuleConditions(address));
    return (
      !isNew ||
      !addressesWithoutRule.some((other) => priorityOf(other) < priorityOf(address) && isMoreExact(other, address))
    );
  };
  const freePriorities = movedRules.length === 0 ? priorities : new Map<string, number>();
  const serviceIdsToLeaveAlone = planGuards(cluster, draft, { seen, routes, kept, freePriorities, mayTakePlace });

  const openings = addresses.flatMap((address) => {
    const serviceGroups = groups.get(address.serviceId);
    const priority = priorities.get(address.serviceId);
    if (serviceGroups === undefined || priority === undefined || unread.has(address.serviceId)) return [];
    const opening = planOpening(cluster, draft, { address, groups: serviceGroups, priority });
    return opening === undefined || serviceIdsToLeaveAlone.has(address.serviceId) || !mayTakePlace(address)
      ? []
      : [opening];
  });
  for (const opening of pickInTurn(cluster, openings, MAX_CHANGES_PER_PASS.addresses)) draft.act(opening);
}

/** Finds the listener rules that forward requests to services and whose priority must change. */
function findMovedRules(
  addresses: readonly ServiceAddress[],
  routes: ReadonlyMap<string, RouteSeen>,
  priorities: ReadonlyMap<string, number>,
): readonly MovedRule[] {
  const withRule = addresses.filter(({ serviceId }) => routes.get(serviceId)?.rule !== undefined);
  const countBefore = (ownServiceId: string, priorityOf: (serviceId: string) => number | undefined): number =>
    withRule.filter(({ serviceId }) => (priorityOf(serviceId) ?? 0) < (priorityOf(ownServiceId) ?? 0)).length;
  return addresses.flatMap((address): readonly MovedRule[] => {
    const rule = routes.get(address.serviceId)?.rule;
    const priority = priorities.get(address.serviceId);
    if (rule === undefined || priority === undefined || rule.priority === priority) return [];
    // Count by how many places the listener rule moves back among the other rules. Comparing its old and its new
    // priority doesn't show that, because all rules may get new priorities.
    const placesBack =
      countBefore(address.serviceId, (id) => priorities.get(id)) -
      countBefore(address.serviceId, (id) => routes.get(id)?.rule?.priority);
    return [
      {
        ruleArn: rule.arn,
        priority,
        later: haveSameHostsAndPaths(rule, buildRuleConditions(address)) ? 0 : placesBack,
      },
    ];
  });
}

/** Finds the rules that restrict access to private sites (guards) and whose priority must change. */
function findMovedGuards(kept: GuardFacts['kept'], priorities: ReadonlyMap<string, number>): readonly MovedRule[] {
  return [...kept].flatMap(([id, { arn: ruleArn, priority: present }]) => {
    const priority = priorities.get(id) ?? present;
    return priority === present ? [] : [{ ruleArn, priority, later: 0 }];
  });
}

interface WantedAddress {
  readonly address: ServiceAddress;
  readonly groups: ServiceGroups;
  readonly priority: number;
}

/** Builds the action that gives a service its rule and targets, or waits for the health checks of a new target group. */
function planOpening(
  cluster: Cluster,
  draft: Draft,
  { address, groups, priority }: WantedAddress,
): ActionOf<'openAddress'> | undefined {
  const { wanted } = groups;
  const { port } = address;
  const former = findFormerRule(groups);
  const reason = whyRuleMustChange(address, groups, former);
  if (reason === undefined) {
    if (former !== undefined && isStarting(wanted)) draft.wait(until('targetHealthy'), address.service);
    return undefined;
  }
  const targets = chooseTargetManagers(cluster, wanted, port).map((manager) => ({ address: manager, port }));
  return { kind: 'openAddress', address, priority, seen: wanted, former, targets, reason };
}

/** The service's rule, if that rule still leads to a target group with the service's previous protocol. */
function findFormerRule({ serving, wanted }: ServiceGroups): FormerRule | undefined {
  if (serving?.rule === undefined || serving === wanted) return undefined;
  // The previous target group keeps the requests until the listener rule also names the new group and the requests can
  // move without failing. AWS checks the health of a target group only once a rule names it.
  const keepsRequests = wanted?.isSpare !== true || !canMoveRequests(wanted, serving);
  return { ruleArn: serving.rule.arn, targetGroupArn: serving.targetGroupArn, keepsRequests };
}

/** True until the first health checks of the target group have ended. */
function isStarting(route: RouteSeen | undefined): boolean {
  return route?.targets.some(({ state }) => state === 'initial' || state === 'unused') === true;
}

/**
 * Says why the service's rule or target group must change. Returns `undefined` if both are right, or if the change must
 * wait until the new target group is healthy.
 */
function whyRuleMustChange(
  address: ServiceAddress,
  { serving, wanted }: ServiceGroups,
  former: FormerRule | undefined,
): string | undefined {
  if (serving?.rule === undefined) return 'the service has a new address';
  if (!haveSameHostsAndPaths(serving.rule, buildRuleConditions(address))) return 'its host names or its path changed';
  if (!haveSameConditions(serving.rule, buildRuleConditions(address))) return 'the service now admits others';
  if (former !== undefined && wanted?.isSpare !== true) return `the service now speaks ${address.protocol}`;
  if (former?.keepsRequests === false) return `it is ready for requests over ${address.protocol}`;
  return wanted?.healthPath === chooseBalancerCheckPath(address) ? undefined : 'the path of its health check changed';
}
