import { ADDRESS_LABELS } from '../../base/names.ts';
import { buildRuleConditions, haveSameConditions } from '../../cluster/addresses/conditions.ts';
import { findLeakingRules, isGuarded } from '../../cluster/addresses/guards.ts';
import { routesByService } from '../../cluster/addresses/last-address.ts';
import { type PrivateAccess, type ServiceAddress, withoutQuery } from '../../cluster/addresses/service-address.ts';
import type { BalancerSeen, RouteSeen, TargetSeen } from '../../cluster/seen/balancer-seen.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import type { IngressDeployment } from '../../spec/spec.ts';

/** The URLs of a service, and whether the service answers there. */
export interface AddressOverview {
  readonly service: string;
  /**
   * The service's URLs, such as `https://shop.example.com/api`. A service without a host name of its own gets all
   * requests that match no other service. Its URL then shows the TLS certificate's first wildcard name or, without
   * HTTPS, the load balancer's DNS name.
   */
  readonly urls: readonly string[];
  /** Whom a private URL admits: the word `key` if it has a key, and its IP ranges. @default everybody */
  readonly admits?: readonly string[];
  /**
   * True if a load balancer rule still lets in visitors whom the service's labels exclude from its private URL.
   * @default false
   */
  readonly hasLeak?: true;
  /** The controller's last failure at the load balancer, while the URL waits for the controller. @default none */
  readonly balancerFailure?: string;
  /** True if a person has scaled the service to 0, so that no answer is expected. @default false */
  readonly isScaledToZero?: true;
  /**
   * A URL is `open` if requests reach its service, and `opening` while it still lacks its load balancer rule or its
   * first TLS certificate. It is `unknown` if that could not be checked.
   */
  readonly state: 'open' | 'opening' | 'unknown';
  /**
   * How many machines are the load balancer's targets for this URL, and how many of those are healthy. Targets that are
   * being deregistered don't count. It is `undefined` unless `state` is `open`.
   */
  readonly targets: { readonly healthy: number; readonly all: number } | undefined;
  /** Why some of the machines that get the URL's requests fail the health check, or `undefined` if all are healthy. */
  readonly reason: string | undefined;
}

/** Works out whether a service's URL answers, from the load balancer's rules and the health of its targets. */
export function buildAddressOverview(
  address: ServiceAddress,
  ingress: BalancerNames,
  balancer: Sighting<BalancerSeen>,
): AddressOverview {
  const { service, access } = address;
  const common = { service, urls: formatServiceUrls(address, ingress), ...(access && { admits: admittedBy(access) }) };
  if (!balancer.seen) return { ...common, state: 'unknown', targets: undefined, reason: balancer.reason };
  const route = routesByService(balancer.value).get(address.serviceId);
  if (access !== undefined && findLeakingRules(balancer.value, address.serviceId, access).length > 0) {
    return {
      ...common,
      state: 'opening',
      targets: undefined,
      reason: 'the load balancer still lets in visitors that the labels exclude',
      hasLeak: true,
    };
  }
  if (route?.unread) return { ...common, state: 'unknown', targets: undefined, reason: route.unread.reason };
  const targets = route === undefined ? [] : listStayingTargets(route, address);
  if (
    route === undefined ||
    !hasCurrentRule(route, address) ||
    !isGuarded(address, balancer.value) ||
    targets.length === 0
  ) {
    return { ...common, state: 'opening', targets: undefined, reason: explainOpening(address, balancer.value) };
  }
  const healthy = targets.filter(({ state }) => state === 'healthy').length;
  const reason = explainUnhealthyTargets(route, address);
  return { ...common, state: 'open', targets: { healthy, all: targets.length }, reason };
}

export const BY_KEY = 'key';

export function admittedBy({ key, ranges }: PrivateAccess): readonly string[] {
  return key === undefined ? ranges : [BY_KEY, ...ranges];
}

/** Describes whom a private URL admits, such as `requests with the key or from 203.0.113.0/24`. */
export function admittedInWords(admits: readonly string[]): string {
  return `requests ${admits.map((admitted) => (admitted === BY_KEY ? 'with the key' : `from ${admitted}`)).join(' or ')}`;
}

/** Lists the targets at the service's current port that aren't being deregistered. */
function listStayingTargets({ targets }: RouteSeen, address: ServiceAddress): readonly TargetSeen[] {
  return targets.filter(({ state, port }) => state !== 'draining' && port === address.port);
}

/**
 * Says why the load balancer doesn't send requests to a service's URL yet. Usually the controller has not changed the
 * load balancer yet. But a service that changes its protocol gets a second target group, which AWS health-checks before
 * it gets requests. If that check fails, its failure is the reason.
 */
function explainOpening(address: ServiceAddress, { routes }: BalancerSeen): string {
  const spareRoute = routes.find(({ serviceId, isSpare }) => isSpare && serviceId === address.serviceId);
  const reason = spareRoute && explainUnhealthyTargets(spareRoute, address);
  return reason ?? 'the controller has not changed the load balancer yet';
}

/** Says why a target is not healthy, or returns `undefined` if all targets are healthy. */
function explainUnhealthyTargets(route: RouteSeen, address: ServiceAddress): string | undefined {
  const targets = listStayingTargets(route, address);
  const target = targets.find(({ state }) => state === 'unhealthy') ?? targets.find(({ state }) => state !== 'healthy');
  return target && describeTargetReason(target, route, address);
}

type BalancerNames = Pick<IngressDeployment, 'dnsName' | 'secureHosts'>;

/** Formats a service's hosts and path as the URLs that a person opens in a browser. A wildcard stays as it is. */
export function formatServiceUrls(
  { hosts, path }: Pick<ServiceAddress, 'hosts' | 'path'>,
  ingress: BalancerNames,
): readonly string[] {
  const scheme = ingress.secureHosts === undefined ? 'http' : 'https';
  const shownHosts = hosts.length === 0 ? [chooseDefaultHost(ingress)] : hosts;
  return shownHosts.map((host) => `${scheme}://${host}${path === '' ? '/' : path}`);
}

/**
 * The host name to show for a service that names no host, and so gets all remaining requests. A name from the TLS
 * certificate is preferred, because no certificate covers the load balancer's own name.
 */
function chooseDefaultHost({ dnsName, secureHosts = [] }: BalancerNames): string {
  return secureHosts.find((host) => host.startsWith('*.')) ?? secureHosts[0] ?? dnsName;
}

/**
 * Turns a URL with a wildcard into one that can be resolved and requested: `https://*.example.com/` becomes
 * `https://any.example.com/`.
 */
export function makeExampleUrl(url: string): URL {
  return new URL(url.replace('*', 'any'));
}

/**
 * Puts AWS's reason for an unhealthy target into words.
 * Source: https://docs.aws.amazon.com/elasticloadbalancing/latest/application/target-group-health-checks.html
 */
function describeTargetReason(
  { state, reason = '', address: machine }: TargetSeen,
  { healthPath }: RouteSeen,
  { port, protocol }: ServiceAddress,
): string {
  const check = `GET ${withoutQuery(healthPath)}`;
  switch (reason) {
    case 'Target.Timeout':
      return `${machine} doesn't answer ${check} within 4 s`;
    case 'Target.ResponseCodeMismatch':
      return `the service answers ${check} with an error of its own (500 or more)`;
    case 'Target.FailedHealthChecks':
      if (protocol === 'https') {
        const remedy = `If the service speaks plain HTTP, delete its label ${ADDRESS_LABELS.protocol}`;
        return `${machine} doesn't speak TLS on port ${port}, or refuses connections. ${remedy}`;
      }
      return `${machine} refuses connections to port ${port}`;
    default:
      if (state === 'initial') return `waiting for the first answers to ${check}`;
      return `${machine} is ${state}${reason === '' ? '' : ` (${reason})`}`;
  }
}

/**
 * Whether the load balancer has a rule for the service, with the hosts, the path and the protocol that the service's
 * labels ask for now.
 */
function hasCurrentRule({ rule, protocol }: RouteSeen, address: ServiceAddress): boolean {
  return rule !== undefined && haveSameConditions(rule, buildRuleConditions(address)) && protocol === address.protocol;
}
