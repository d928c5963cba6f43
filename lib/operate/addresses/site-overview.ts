import { compareText } from '../../base/text/text-order.ts';
import { hadTurn, hasVisitFailed } from '../../cluster/addresses/site-verdict.ts';
import { describeVisit } from '../../cluster/addresses/sites.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import type { ServiceList, SiteVisit } from '../../cluster/seen/service-list.ts';
import type { AddressOverview } from './address-overview.ts';
import type { IngressOverview } from './ingress-overview.ts';

/** Describes the URLs of a cluster without a load balancer, or returns `undefined` if no service has one. */
export function buildSitesOverview(list: Sighting<ServiceList> | undefined): IngressOverview | undefined {
  const addresses = (list?.seen === true ? list.value.services : [])
    .flatMap(({ name, wanted, visits }) =>
      visits === undefined || visits.some(({ isBehindBalancer }) => isBehindBalancer) || wanted === 0
        ? []
        : [buildSiteOverview(name, visits)],
    )
    .sort((a, b) => compareText(a.urls[0] ?? '', b.urls[0] ?? ''));
  return addresses.length === 0 ? undefined : { balancer: undefined, addresses, problems: [] };
}

/**
 * Describes the URLs of a service behind the user's own reverse proxy, by the worst result of the test requests
 * (visits) to those URLs. The proxy is counted like a load balancer's only target.
 */
export function buildSiteOverview(service: string, visits: readonly SiteVisit[]): AddressOverview {
  const common = { service, urls: visits.map(({ url }) => url) };
  const failedVisit = visits.find(hasVisitFailed);
  if (failedVisit !== undefined)
    return { ...common, state: 'open', targets: { healthy: 0, all: 1 }, reason: describeVisit(failedVisit) };
  const inconclusiveVisit = visits.filter(hadTurn).find(({ answer }) => typeof answer !== 'number');
  if (inconclusiveVisit === undefined)
    return { ...common, state: 'open', targets: { healthy: 1, all: 1 }, reason: undefined };
  const state = inconclusiveVisit.answer === 'uncertified' ? 'opening' : 'unknown';
  return { ...common, state, targets: undefined, reason: describeVisit(inconclusiveVisit) };
}
