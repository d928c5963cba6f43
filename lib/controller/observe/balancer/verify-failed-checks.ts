import type { AskBalancer } from '../../../aws/calls/ask-balancer.ts';
import { readRulePath } from '../../../cluster/addresses/last-address.ts';
import { chooseCheckedPath, type ServiceAddress } from '../../../cluster/addresses/service-address.ts';
import { failsEveryCheck, hasVisitFailed, isBalancerAnswer } from '../../../cluster/addresses/site-verdict.ts';
import type { BalancerSeen, RouteSeen } from '../../../cluster/seen/balancer-seen.ts';
import type { IngressDeployment } from '../../../spec/spec.ts';

export interface SitesToVerify {
  readonly ingress: IngressDeployment;
  /** The services' URLs. Only they tell the page of a site, because a target group may check a cheaper path. */
  readonly addresses: readonly ServiceAddress[] | undefined;
}

/**
 * For each service that fails all checks of the load balancer, finds out whether a request with the real host still
 * gets through (`RouteSeen.servesVisitors`). A healthy cluster needs no request.
 */
export async function verifyFailedChecks(
  seen: BalancerSeen,
  sites: SitesToVerify,
  ask: AskBalancer | undefined,
): Promise<BalancerSeen> {
  if (ask === undefined) return seen;
  const verify = async (route: RouteSeen): Promise<RouteSeen> => {
    const request = failsEveryCheck(route) ? createVisitorRequest(route, sites) : undefined;
    const reply = request && (await ask(request));
    if (reply === undefined || reply.answer === 'unknown') return route;
    if (hasVisitFailed(reply)) return { ...route, servesVisitors: false };
    // The load balancer's own 404, as for a private host, says nothing about the service.
    return isBalancerAnswer(reply) ? route : { ...route, servesVisitors: true };
  };
  return { ...seen, routes: await Promise.all(seen.routes.map(verify)) };
}

function createVisitorRequest(route: RouteSeen, { ingress, addresses }: SitesToVerify) {
  const { dnsName, secureHosts, redirects = [] } = ingress;
  const { serviceId, rule } = route;
  // No manager visits a service with the host `*`, so nothing else would notice a broken page behind a redirect. Such a
  // service must pass the load balancer's own check again, which shows that the failed checks are out of date.
  const takesAnyHost = rule?.hosts.length === 0;
  const healthPath = (takesAnyHost ? route : addresses?.find((address) => address.serviceId === serviceId))?.healthPath;
  const host = takesAnyHost ? dnsName : rule?.hosts.find((one) => !redirects.some(({ from }) => from === one));
  if (rule === undefined || host === undefined || healthPath === undefined) return undefined;
  const path = chooseCheckedPath({ path: readRulePath(rule), healthPath });
  // No request reaches a health path outside the service's own path, and another page's 404 would hide the outage.
  if (takesAnyHost && healthPath !== '/' && path !== healthPath) return undefined;
  const scheme = secureHosts === undefined ? 'http' : 'https';
  return { url: `${scheme}://${dnsName}${path}`, host: host.replace('*', 'any') };
}
