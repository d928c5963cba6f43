import { compareText } from '../../../base/text/text-order.ts';
import { buildRuleConditions, haveSameConditions } from '../../../cluster/addresses/conditions.ts';
import { serviceOfGuard } from '../../../cluster/addresses/guards.ts';
import { isCoveredByCertificate } from '../../../cluster/addresses/secure-hosts.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import type { RouteSeen, RuleSeen } from '../../../cluster/seen/balancer-seen.ts';
import type { Draft } from '../draft.ts';
import { MAX_CHANGES_PER_PASS } from './in-turn.ts';
import { matchesWildcard } from './rule-order.ts';
import { canMoveRequests } from './service-groups.ts';

/**
 * Removes the rules that answer over HTTP, from the time before the cluster had a domain. The load balancer then
 * redirects those requests to HTTPS. So a rule stays until its service answers over HTTPS, and also while the service
 * has a host that the certificate doesn't cover.
 * @param routes the route of each service, by service id
 */
export function planStrayRuleRemoval(cluster: Cluster, draft: Draft, routes: ReadonlyMap<string, RouteSeen>): void {
  const { balancer } = cluster.observation;
  if (balancer?.seen !== true) return;
  const { routes: allRoutes, guards = [] } = balancer.value;
  const strays = allRoutes
    .flatMap((route) => (route.strayRule === undefined ? [] : [{ route, rule: route.strayRule }]))
    .sort((a, b) => b.rule.priority - a.rule.priority || compareText(a.rule.arn, b.rule.arn));
  const staying: RuleSeen[] = [];
  const leaving: string[] = [];
  // Go through the HTTP listener's rules from the last to the first, which is also the order of their deletion.
  // Otherwise a later rule with a wildcard would get the requests of a more exact rule that is already gone.
  for (const { route, rule } of strays) {
    const mayDelete = isReplaced(cluster, route, rule, routes) && !staying.some((other) => mayTakeFrom(rule, other));
    const accessRules = guards.filter((guard) => guard.isStray === true && serviceOfGuard(guard) === route.serviceId);
    if (mayDelete) leaving.push(...accessRules.map(({ arn }) => arn), rule.arn);
    else staying.push(rule);
  }
  if (leaving.length === 0) return;
  draft.act({
    kind: 'removeStrayRules',
    ruleArns: leaving.slice(0, MAX_CHANGES_PER_PASS.rules),
    reason: 'their services now answer over HTTPS',
  });
}

/**
 * Removes the duplicate rules that two overlapping runs of the controller have created, once the first rule is right.
 */
export function removeSurplusRules(cluster: Cluster, draft: Draft, routes: ReadonlyMap<string, RouteSeen>): void {
  const ruleArns = (cluster.serviceAddresses?.addresses ?? []).flatMap((address) => {
    const { rule, surplusRules = [] } = routes.get(address.serviceId) ?? {};
    return rule !== undefined && haveSameConditions(rule, buildRuleConditions(address))
      ? surplusRules.map(({ arn }) => arn)
      : [];
  });
  if (ruleArns.length === 0) return;
  draft.act({
    kind: 'removeStrayRules',
    ruleArns: ruleArns.slice(0, MAX_CHANGES_PER_PASS.rules),
    reason: 'their services have another rule',
  });
}

function isReplaced(
  { serviceAddresses, committed }: Cluster,
  route: RouteSeen,
  { hosts }: RuleSeen,
  routes: ReadonlyMap<string, RouteSeen>,
): boolean {
  const address = serviceAddresses?.addresses.find(({ serviceId }) => serviceId === route.serviceId);
  const next = routes.get(route.serviceId);
  if (address === undefined || next?.rule === undefined) return false;
  const secureHosts = committed.deployment.ingress?.secureHosts ?? [];
  const isSecure = hosts.every((host) => !address.hosts.includes(host) || isCoveredByCertificate(host, secureHosts));
  return isSecure && haveSameConditions(next.rule, buildRuleConditions(address)) && canMoveRequests(next, route);
}

/** True if the second rule could get requests of the first rule once the first rule is gone. */
function mayTakeFrom({ hosts }: RuleSeen, other: RuleSeen): boolean {
  if (hosts.length === 0 || other.hosts.length === 0) return true;
  return hosts.some((host) => other.hosts.some((wide) => wide === host || matchesWildcard(wide, host)));
}
