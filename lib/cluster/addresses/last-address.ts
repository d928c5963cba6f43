import { compareText } from '../../base/text/text-order.ts';
import type { BalancerSeen, RouteSeen, RuleSeen } from '../seen/balancer-seen.ts';
import type { AddressedService } from '../seen/services-seen.ts';
import { hasGate } from './conditions.ts';
import { EVERY_HOST, isHealthPath, type RequestedAddress } from './labels.ts';

/**
 * Maps each service ID to the service's target group and load balancer rule. If a service has several target groups, a
 * group to which a rule sends requests is preferred.
 */
export function routesByService(seen: BalancerSeen | undefined): ReadonlyMap<string, RouteSeen> {
  const rank = ({ rule, strayRule }: RouteSeen) => {
    if (rule !== undefined) return 0;
    return strayRule !== undefined ? 1 : 2;
  };
  const routes = [...(seen?.routes ?? [])].sort(
    (a, b) => rank(b) - rank(a) || compareText(b.targetGroupArn, a.targetGroupArn),
  );
  return new Map(routes.map((route) => [route.serviceId, route]));
}

/**
 * The load balancer rule that sends requests to a service's target group. While the cluster is getting its first
 * domain, the HTTPS listener may have no such rule yet, and the old rule on the HTTP listener is returned.
 */
export function lastRuleOf(route: RouteSeen | undefined): RuleSeen | undefined {
  return route?.rule ?? route?.strayRule;
}

/** Reads the path of a service's URL from its rule. An empty path stands for every path. */
export function readRulePath({ paths }: RuleSeen): string {
  return paths.find((pattern) => !pattern.endsWith('*')) ?? '';
}

/** Stands for the port of a service whose targets are unknown. The controller doesn't change such a service. */
const UNKNOWN_PORT = 0;

/**
 * Reads the URL that a service currently has from its load balancer rule and target group, in the same form as a URL
 * that labels ask for. Returns `undefined` if the service has no working public URL.
 */
export function readLastAddress(
  route: RouteSeen | undefined,
  { name: service, labels }: AddressedService,
): RequestedAddress | undefined {
  const port = route?.unread === undefined ? route && findTargetPort(route) : UNKNOWN_PORT;
  const rule = lastRuleOf(route);
  if (route === undefined || rule === undefined || port === undefined || hasGate(rule)) return undefined;
  const { serviceId, protocol } = route;
  return {
    serviceId,
    service,
    hosts: rule.hosts.length === 0 ? [EVERY_HOST] : rule.hosts,
    path: readRulePath(rule),
    port,
    ...readLastCheckPaths(route, labels),
    protocol,
  };
}

/**
 * The target group keeps the path of its check. That path replaces a wrong `everswarm.health` as the page for visits,
 * unless it may be a path for the load balancer alone.
 */
function readLastCheckPaths(
  { healthPath }: RouteSeen,
  { health, balancerCheck, derivedCheck }: AddressedService['labels'],
): Pick<RequestedAddress, 'healthPath' | 'balancerCheckPath'> {
  const labelled = health.trim() || '/';
  const lastPage = balancerCheck === undefined && derivedCheck === undefined ? healthPath : '/';
  const page = isHealthPath(labelled) ? labelled : lastPage;
  return page === healthPath ? { healthPath } : { healthPath: page, balancerCheckPath: healthPath };
}

/**
 * The port at which the managers get the service's requests, or `undefined` if no manager is registered as a target.
 */
export function findTargetPort({ targets }: RouteSeen): number | undefined {
  const staying = targets.filter(({ state }) => state !== 'draining');
  const ports = (staying.length === 0 ? targets : staying).map(({ port }) => port);
  return ports.length === 0 ? undefined : Math.min(...ports);
}
