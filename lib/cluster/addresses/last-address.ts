import { compareText } from '../../base/text/text-order.ts';
import type { BalancerSeen, RouteSeen, RuleSeen } from '../seen/balancer-seen.ts';
import { hasGate } from './conditions.ts';
import { type AddressWish, EVERY_HOST } from './labels.ts';

/** What the load balancer has for each service, by its id. Of several target groups, the one with requests counts. */
export function routesByService(seen: BalancerSeen | undefined): ReadonlyMap<string, RouteSeen> {
  const rank = ({ rule, strayRule }: RouteSeen) => (rule !== undefined ? 0 : strayRule !== undefined ? 1 : 2);
  const routes = [...(seen?.routes ?? [])].sort(
    (a, b) => rank(b) - rank(a) || compareText(b.targetGroupArn, a.targetGroupArn),
  );
  return new Map(routes.map((route) => [route.serviceId, route]));
}

/** The rule that sends the group requests. While the cluster gets a domain, this is the one for HTTP. */
export function lastRuleOf(route: RouteSeen | undefined): RuleSeen | undefined {
  return route?.rule ?? route?.strayRule;
}

/** Stands for the port of targets that are unknown. The controller doesn't change such a service. */
const UNKNOWN_PORT = 0;

/** What a service has on the load balancer, as if its labels asked for that; `undefined`: nothing public that works. */
export function lastWishOf(route: RouteSeen | undefined, service: string): AddressWish | undefined {
  const port = route?.unread === undefined ? route && portOf(route) : UNKNOWN_PORT;
  const rule = lastRuleOf(route);
  if (route === undefined || rule === undefined || port === undefined || hasGate(rule)) return undefined;
  const { serviceId, healthPath, protocol } = route;
  const path = rule.paths.find((one) => !one.endsWith('*')) ?? '';
  return {
    serviceId,
    service,
    hosts: rule.hosts.length === 0 ? [EVERY_HOST] : rule.hosts,
    path,
    port,
    healthPath,
    protocol,
  };
}

/** The port at which the managers get the service's requests; `undefined`: no manager is registered. */
export function portOf({ targets }: RouteSeen): number | undefined {
  const staying = targets.filter(({ state }) => state !== 'draining');
  const ports = (staying.length === 0 ? targets : staying).map(({ port }) => port);
  return ports.length === 0 ? undefined : Math.min(...ports);
}
