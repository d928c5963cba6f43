import { compareText } from '../../base/text/text-order.ts';
import { hasFailed, visitInWords } from '../../cluster/addresses/sites.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import type { ServiceList, SiteVisit } from '../../cluster/seen/service-list.ts';
import type { AddressOverview } from './address-overview.ts';
import type { IngressOverview } from './ingress-overview.ts';

/** The addresses of a cluster without a load balancer. @returns `undefined` if the list shows none */
export function sitesOverview(list: Sighting<ServiceList> | undefined): IngressOverview | undefined {
  const addresses = (list?.seen === true ? list.value.services : [])
    .flatMap(({ name, wanted, visits }) => (visits === undefined || wanted === 0 ? [] : [siteOverview(name, visits)]))
    .sort((a, b) => compareText(a.urls[0] ?? '', b.urls[0] ?? ''));
  return addresses.length === 0 ? undefined : { balancer: undefined, addresses, problems: [] };
}

/** The worst of its hosts decides. The proxy counts as its one target. */
export function siteOverview(service: string, visits: readonly SiteVisit[]): AddressOverview {
  const common = { service, urls: visits.map(({ url }) => url) };
  const failed = visits.find(hasFailed);
  if (failed !== undefined)
    return { ...common, state: 'open', targets: { healthy: 0, all: 1 }, reason: visitInWords(failed) };
  const doubt = visits.find(({ answer }) => typeof answer !== 'number');
  if (doubt === undefined) return { ...common, state: 'open', targets: { healthy: 1, all: 1 }, reason: undefined };
  const state = doubt.answer === 'uncertified' ? 'opening' : 'unknown';
  return { ...common, state, targets: undefined, reason: visitInWords(doubt) };
}
