import { ADDRESS_LABELS } from '../../base/names.ts';
import { compareText } from '../../base/text/text-order.ts';
import type { ServiceAddresses } from '../../cluster/addresses/addresses.ts';
import { routesByService } from '../../cluster/addresses/last-address.ts';
import { findRedirectedHosts } from '../../cluster/addresses/redirected.ts';
import type { AddressProblem } from '../../cluster/addresses/service-address.ts';
import { failsEveryCheck, hasVisitFailed, isCutOffByBalancer } from '../../cluster/addresses/site-verdict.ts';
import { describeVisit } from '../../cluster/addresses/sites.ts';
import type { BalancerSeen, RouteSeen } from '../../cluster/seen/balancer-seen.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import type { ServiceList, SiteVisit } from '../../cluster/seen/service-list.ts';
import { listScaledToZero } from '../../cluster/services/scaled-to-zero.ts';
import type { IngressDeployment } from '../../spec/spec.ts';
import { type AddressOverview, buildAddressOverview } from './address-overview.ts';
import { withBalancerFailure } from './refused-changes.ts';

/** The URLs of the services, and the load balancer that serves them. */
export interface IngressOverview {
  /** The load balancer, or `undefined` if the cluster has none. */
  readonly balancer: BalancerOverview | undefined;
  /** The services' URLs, sorted. `undefined` if they are unknown because no leader has listed the services. */
  readonly addresses: readonly AddressOverview[] | undefined;
  /** The labels that can't give their service a URL. */
  readonly problems: readonly AddressProblem[];
}

export interface BalancerOverview {
  /** The load balancer's DNS name. */
  readonly name: string;
  /** True if only the VPC can reach the load balancer. */
  readonly isInternal: boolean;
  /** Why AWS didn't describe the load balancer, or `undefined` if it did. */
  readonly unseen: string | undefined;
}

/**
 * The problem that is reported for a service with the label `everswarm.host` if nothing can serve that host, because
 * the cluster has neither a load balancer nor open web ports.
 */
export const NO_BALANCER = {
  place: ADDRESS_LABELS.host,
  value: '',
  found: 'needs a load balancer, and the cluster has none',
  remedy:
    '`ingress: {}` in swarm.yaml, then run `npx cdk deploy`. For a proxy of your own, see `everswarm docs one-machine`',
} as const;

interface ServiceReports {
  /** The services with a manager's visits to their sites. */
  readonly list?: Sighting<ServiceList> | undefined;
  /** Why the controller can't change the load balancer. */
  readonly failure?: string | undefined;
}

/**
 * Compares the URLs that the services' labels ask for with the rules and targets that the load balancer has.
 * @param balancer what AWS reports, or `undefined` if the cluster has no load balancer
 * @param requested the URLs that the services' labels ask for, or `undefined` if they are unknown
 * @returns `undefined` if there is no load balancer and no service needs one
 */
export function buildIngressOverview(
  ingress: IngressDeployment | undefined,
  balancer: Sighting<BalancerSeen> | undefined,
  requested: ServiceAddresses | undefined,
  { list, failure }: ServiceReports = {},
): IngressOverview | undefined {
  if (ingress === undefined || balancer === undefined) {
    const problems =
      requested?.addresses.map(({ serviceId, service }) => ({ serviceId, service, ...NO_BALANCER })) ?? [];
    return problems.length === 0 ? undefined : { balancer: undefined, addresses: [], problems };
  }
  const { dnsName: name, isInternal } = ingress;
  const routes = balancer.seen ? routesByService(balancer.value) : undefined;
  const visits = new Map((list?.seen ? list.value.services : []).map((service) => [service.name, service.visits]));
  const scaledToZero = listScaledToZero(list?.seen ? list.value : undefined);
  const addresses = requested?.addresses
    .map((address) => {
      const route = routes?.get(address.serviceId);
      const seen = asVisitorsSeeIt(
        buildAddressOverview(address, ingress, balancer),
        route,
        visits.get(address.service),
      );
      return withBalancerFailure(seen, failure);
    })
    .map((address) => (scaledToZero.includes(address.service) ? markAsScaledToZero(address) : address));
  return {
    balancer: { name, isInternal, unseen: balancer.seen ? undefined : balancer.reason },
    addresses: addresses?.toSorted((a, b) => compareText(a.urls[0] ?? '', b.urls[0] ?? '')),
    problems: [...(requested?.problems ?? []), ...findRedirectedHosts(requested?.addresses ?? [], ingress.redirects)],
  };
}

function markAsScaledToZero(address: AddressOverview): AddressOverview {
  return address.hasLeak ? address : { ...address, isScaledToZero: true, reason: 'the service is scaled to 0' };
}

const REFUSES_CHECK =
  "visitors get answers, but the load balancer's last checks have failed. If that lasts, see " +
  '`everswarm docs addresses`';

/** Corrects the result of the load balancer's checks where a request with the real host has had another result. */
export function asVisitorsSeeIt(
  overview: AddressOverview,
  route: RouteSeen | undefined,
  visits: readonly SiteVisit[] | undefined,
): AddressOverview {
  if (overview.targets === undefined || route === undefined) return overview;
  const { all } = overview.targets;
  const failed = visits?.find(hasVisitFailed);
  if (failed !== undefined) return { ...overview, targets: { healthy: 0, all }, reason: describeVisit(failed) };
  const onlyFailsChecks = failsEveryCheck(route) && isCutOffByBalancer(route, visits) === false;
  return onlyFailsChecks ? { ...overview, targets: { healthy: all, all }, reason: REFUSES_CHECK } : overview;
}
