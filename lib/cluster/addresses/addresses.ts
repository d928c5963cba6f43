import { ADDRESS_LABELS, PRIVATE_LABELS } from '../../base/names.ts';
import { printableLine } from '../../base/text/printable.ts';
import { compareText } from '../../base/text/text-order.ts';
import type { BalancerSeen, RouteSeen } from '../seen/balancer-seen.ts';
import type { AddressedService } from '../seen/services-seen.ts';
import { chooseHostLabel, hasPrivateLabels, listBarredPorts } from './access.ts';
import { buildRuleConditions, haveSameConditions } from './conditions.ts';
import { findGuard, isGuardId, listNeededRuleIds } from './guards.ts';
import { EVERY_HOST, type RequestedAddress, readRequestedAddress } from './labels.ts';
import { lastRuleOf, readLastAddress, routesByService } from './last-address.ts';
import { findExposedPaths } from './public-paths.ts';
import { describeUncoveredHost, isCoveredByCertificate } from './secure-hosts.ts';
import type { AddressProblem, ServiceAddress } from './service-address.ts';

export interface ServiceAddresses {
  /** Each service has at most one entry, and no two entries have the same host and path. */
  readonly addresses: readonly ServiceAddress[];
  readonly problems: readonly AddressProblem[];
}

/** The maximum number of rules of one load balancer. Source: quotas of Application Load Balancers. */
export const MAX_BALANCER_RULES = 100;

/**
 * Decides which URLs the services get, and what is wrong with their labels. If two services want the same host and
 * path, the service that has the rule keeps it, or else the older service gets it. The other service keeps its other
 * host names.
 * A public service whose labels became wrong keeps its URL, so that a mistake doesn't interrupt it. A private service
 * loses its URL instead (Safety 44).
 * @param seen the load balancer, or `undefined` if it is unknown or there is none
 * @param secureHosts the names that the certificate covers, to which services are limited. `undefined` allows all.
 */
export function assignServiceAddresses(
  services: readonly AddressedService[],
  seen: BalancerSeen | undefined,
  secureHosts: readonly string[] | undefined,
): ServiceAddresses {
  const oldestFirst = [...services].sort((a, b) => a.createdAt - b.createdAt || compareText(a.id, b.id));
  const routes = routesByService(seen);
  const labelResults = oldestFirst.map((service) => {
    const { wish: declaredAddress, problems } = readRequestedAddress(service);
    const { wish, uncovered } = dropUncoveredHosts(declaredAddress, routes, secureHosts);
    return {
      wish: wish ?? keepLastAddress(service, routes.get(service.id), services),
      problems: [...problems, ...uncovered],
    };
  });
  const requestedAddresses = labelResults.flatMap(({ wish }) => wish ?? []);
  const owners = new Map<string, RequestedAddress>();
  for (const wish of requestedAddresses) {
    for (const host of wish.hosts) {
      const owner = owners.get(joinHostAndPath(host, wish));
      if (owner === undefined || rankClaim(routes, wish, host) > rankClaim(routes, owner, host)) {
        owners.set(joinHostAndPath(host, wish), wish);
      }
    }
  }
  const conflicts = requestedAddresses.flatMap((wish) =>
    wish.hosts.flatMap((host): readonly AddressProblem[] => {
      const owner = owners.get(joinHostAndPath(host, wish));
      if (owner === undefined || owner === wish) return [];
      const { serviceId, service, path } = wish;
      const found = `belongs to the service ${printableLine(owner.service)}`;
      const remedy = `another host name, or another ${ADDRESS_LABELS.path}`;
      return [{ serviceId, service, place: chooseHostLabel(wish), value: `${host}${path}`, found, remedy }];
    }),
  );
  const uncontested = requestedAddresses.flatMap((wish): readonly ServiceAddress[] => {
    const hosts = wish.hosts.filter((host) => owners.get(joinHostAndPath(host, wish)) === wish);
    return hosts.length === 0 ? [] : [{ ...wish, hosts: dropCatchAllHost(hosts) }];
  });
  const { addresses, surplus } = fitIntoRuleQuota(uncontested, seen, routes);
  return {
    addresses,
    problems: [
      ...labelResults.flatMap(({ problems }) => problems),
      ...conflicts,
      ...surplus,
      ...findExposedPaths(addresses),
    ],
  };
}

function keepLastAddress(
  service: AddressedService,
  route: RouteSeen | undefined,
  services: readonly AddressedService[],
): RequestedAddress | undefined {
  const currentAddress = hasPrivateLabels(service.labels) ? undefined : readLastAddress(route, service);
  return currentAddress === undefined || listBarredPorts(services, service.id).includes(currentAddress.port)
    ? undefined
    : currentAddress;
}

const KEY_WITHOUT_HTTPS = {
  place: PRIVATE_LABELS.key,
  value: '',
  found: 'needs HTTPS, and the cluster has no domain',
  remedy: `\`domain\` under \`ingress\` in swarm.yaml, or only ${PRIVATE_LABELS.allow}`,
};

/**
 * Leaves out the host names that the load balancer's certificate doesn't cover, and reports them as problems. A host
 * name stays if the load balancer already sends its requests to the service.
 */
function dropUncoveredHosts(
  wish: RequestedAddress | undefined,
  routes: ReadonlyMap<string, RouteSeen>,
  secureHosts: readonly string[] | undefined,
): { readonly wish: RequestedAddress | undefined; readonly uncovered: readonly AddressProblem[] } {
  if (wish?.access?.key !== undefined && secureHosts === undefined) {
    return { wish: undefined, uncovered: [{ serviceId: wish.serviceId, service: wish.service, ...KEY_WITHOUT_HTTPS }] };
  }
  if (wish === undefined || secureHosts === undefined) return { wish, uncovered: [] };
  const uncoveredHosts = wish.hosts.filter((host) => host !== EVERY_HOST && !isCoveredByCertificate(host, secureHosts));
  const uncovered = uncoveredHosts.map((host) => describeUncoveredHost(wish, host, secureHosts));
  const hosts = wish.hosts.filter((host) => !uncoveredHosts.includes(host) || hasRule(routes, wish, host));
  return { wish: hosts.length === 0 ? undefined : { ...wish, hosts }, uncovered };
}

/**
 * Keeps the URLs that fit into the load balancer's quota of rules, and reports the others as problems. Services that
 * have a rule already come first, and then the oldest services.
 */
function fitIntoRuleQuota(
  candidates: readonly ServiceAddress[],
  seen: BalancerSeen | undefined,
  routes: ReadonlyMap<string, RouteSeen>,
) {
  const ruleQuota = Math.max(0, MAX_BALANCER_RULES - (seen?.foreignPriorities.length ?? 0));
  const hasRuleAlready = ({ serviceId }: ServiceAddress) => lastRuleOf(routes.get(serviceId)) !== undefined;
  // True if the service's URL needs access rules that the load balancer doesn't have yet, as when the service becomes
  // private. Such a service comes after the others that have a URL, so that it can't take their rules.
  const needsNewAccessRules = (candidate: ServiceAddress) =>
    listNeededRuleIds([candidate]).some((id) => isGuardId(id) && !findGuard(seen, id));
  const rank = (candidate: ServiceAddress) => (hasRuleAlready(candidate) ? Number(needsNewAccessRules(candidate)) : 2);
  const addresses: ServiceAddress[] = [];
  const leftOut: ServiceAddress[] = [];
  const usedRuleIds = new Set<string>();
  for (const address of candidates.toSorted((a, b) => rank(a) - rank(b))) {
    const newRuleIds = listNeededRuleIds([address]).filter((id) => !usedRuleIds.has(id));
    const fits = usedRuleIds.size + newRuleIds.length <= ruleQuota;
    (fits ? addresses : leftOut).push(address);
    if (fits) for (const id of newRuleIds) usedRuleIds.add(id);
  }
  const surplus = leftOut.map((address): AddressProblem => {
    const { serviceId, service, hosts, path } = address;
    const value = `${hosts.join(', ') || EVERY_HOST}${path}`;
    const found = `comes after the ${MAX_BALANCER_RULES} rules that a load balancer can have`;
    const remedy = 'the label on fewer services';
    return { serviceId, service, place: chooseHostLabel(address), value, found, remedy };
  });
  return { addresses, surplus };
}

function joinHostAndPath(host: string, { path }: RequestedAddress): string {
  return `${host}${path}`;
}

/**
 * Ranks how strong a service's claim to a host and path is when several services want them. The higher number wins:
 * - 2: the load balancer already sends these requests to the service.
 * - 1: the service has a target group but no rule. It had a URL before the cluster lost its domain, which deletes all
 * rules with their listener.
 * - 0: any other service.
 */
function rankClaim(routes: ReadonlyMap<string, RouteSeen>, requested: RequestedAddress, host: string): 0 | 1 | 2 {
  if (hasRule(routes, requested, host)) return 2;
  const route = routes.get(requested.serviceId);
  return route !== undefined && lastRuleOf(route) === undefined ? 1 : 0;
}

/** True if the load balancer already sends the service the requests for this host and the service's path. */
function hasRule(routes: ReadonlyMap<string, RouteSeen>, { serviceId, path }: RequestedAddress, host: string): boolean {
  const rule = lastRuleOf(routes.get(serviceId));
  if (rule === undefined) return false;
  const hosts = rule.hosts.filter((ruleHost) => host === EVERY_HOST || ruleHost === host);
  return haveSameConditions(
    { hosts, paths: rule.paths },
    buildRuleConditions({ hosts: dropCatchAllHost([host]), path }),
  );
}

function dropCatchAllHost(hosts: readonly string[]): readonly string[] {
  return hosts.filter((host) => host !== EVERY_HOST);
}
