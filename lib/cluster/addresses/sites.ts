/**
 * A site is a host name of a service, behind the load balancer or a proxy in the cluster. A manager checks each site
 * with an HTTP request for that name, which is called a visit.
 * Why: docs/decisions/0052-a-manager-visits-the-sites.md
 */

import { compareText } from '../../base/text/text-order.ts';
import { formatAge } from '../../base/text/words.ts';
import { DAY } from '../../base/time.ts';
import { outsidePorts } from '../../spec/flavors/outside-ports.ts';
import type { ClusterSpec, IngressDeployment } from '../../spec/spec.ts';
import type { PlanInput } from '../input.ts';
import type { DeadEnd, ServiceList, SiteVisit } from '../seen/service-list.ts';
import type { SiteCertificate } from '../services/records.ts';
import { withoutQuery } from './service-address.ts';

/** The ports of web sites, in the order of preference. */
export const WEB_PORTS: readonly number[] = [443, 80];

/** Every browser sends these headers, so some apps fail without them. A manager's `page_requests.py` has the same. */
export const VISIT_HEADERS = { 'User-Agent': 'everswarm', Accept: '*/*', 'Accept-Language': 'en' } as const;

export interface ExposedPortRange {
  readonly from: number;
  readonly to: number;
}

/** Lists the ports of the user's own listeners. Behind a load balancer, a host doesn't lead to the machines' ports. */
export function listListenerPorts({ otherPorts = [] }: IngressDeployment): readonly ExposedPortRange[] {
  return otherPorts.map(Number).map((port) => ({ from: port, to: port }));
}

export function isExposedPort(port: number, exposed: readonly ExposedPortRange[] = []): boolean {
  return exposed.some(({ from, to }) => from <= port && port <= to);
}

function listMachinePorts(spec: ClusterSpec): readonly ExposedPortRange[] {
  return outsidePorts(spec).flatMap(({ protocol, from, to }) => (protocol === 'tcp' ? { from, to } : []));
}

/** The web ports at which visitors reach the machines directly. A cluster with a load balancer has none. */
export function listSitePorts(spec: ClusterSpec): readonly number[] {
  if (spec.ingress !== undefined) return [];
  return WEB_PORTS.filter((port) => isExposedPort(port, listMachinePorts(spec)));
}

export interface SiteQuestion {
  /** The ports of the cluster's own proxy. */
  readonly ports: readonly number[];
  /** The ports to which a site may redirect, besides 80 and 443. @default none */
  readonly exposedPorts?: readonly ExposedPortRange[];
  /** The host names that have had a TLS certificate before, so that a missing certificate now counts as lost. */
  readonly certified: readonly string[];
  /** The load balancer's scheme, and the hosts that it redirects and so sends to no service. @default there is none */
  readonly balancer?: { readonly scheme: 'http' | 'https'; readonly redirected: readonly string[] };
}

/** Builds what a manager needs to visit the sites. Returns `undefined` if no visitor can reach the cluster. */
export function buildSiteQuestion({
  committed,
  records,
}: Pick<PlanInput, 'committed' | 'records'>): SiteQuestion | undefined {
  const { ingress } = committed.deployment;
  if (ingress !== undefined) {
    const scheme = ingress.secureHosts === undefined ? 'http' : 'https';
    const redirected = (ingress.redirects ?? []).map(({ from }) => from);
    return { ports: [], exposedPorts: listListenerPorts(ingress), certified: [], balancer: { scheme, redirected } };
  }
  const ports = listSitePorts(committed.spec);
  if (ports.length === 0) return undefined;
  const certified = (records.watch?.certificates ?? []).map(({ host }) => host);
  return { ports, exposedPorts: listMachinePorts(committed.spec), certified };
}

/** Describes a redirect's target in fixed words, because a container has chosen the target. */
export function describeDeadEnd({ kind }: DeadEnd): string {
  return kind === 'loopback' ? "an address on the visitor's own computer" : "a port that the cluster doesn't expose";
}

/** Describes the result of a manager's HTTP request to a site, in a clause that contains no text from containers. */
export function describeVisit(visit: Omit<SiteVisit, 'url'>): string {
  const { host, path, answer, isLoop, deadEnd, isRedirected, unfinished, isBehindBalancer } = visit;
  const request = `GET ${withoutQuery(path)}`;
  if (isLoop) return `${host} answers ${request} with a redirect loop`;
  if (deadEnd) return `${host} answers ${request} with a redirect to ${describeDeadEnd(deadEnd)}`;
  if (unfinished === 'redirects') return `${host} answers ${request} with more redirects than a check follows`;
  if (unfinished !== undefined) return `the time ran out before ${host} gave its last answer to ${request}`;
  switch (answer) {
    case 'unknown':
      return `no manager could ask ${host}`;
    case 'refused':
      return isBehindBalancer
        ? `the service refuses the requests for ${host}`
        : `no proxy takes the requests for ${host}`;
    case 'silent':
      return `${host} doesn't answer ${request} within 4 s`;
    case 'uncertified':
      return `${host} has no certificate yet`;
    case 'lost':
      return `the proxy no longer has a certificate for ${host}`;
    case 'expired':
      return `the certificate of ${host} has expired`;
    default:
      return `${host} answers ${request} with ${isRedirected ? 'a redirect that ends in ' : ''}status ${answer}`;
  }
}

/** The most TLS certificates to remember. They share one DynamoDB item, of limited size, with the failing services. */
const MAX_CERTIFICATES = 100;

/** Returns the last known certificate of each host that a service still has. A missing answer changes nothing. */
export function updateCertificates(before: readonly SiteCertificate[], list: ServiceList): readonly SiteCertificate[] {
  const visits = list.services.flatMap((service) => service.visits ?? []);
  const kept = before.filter(({ host }) => !list.hasAllSuspects || visits.some((visit) => visit.host === host));
  const seen = visits.flatMap(({ host, certificate }) => (certificate === undefined ? [] : [{ host, ...certificate }]));
  const byHost = new Map([...kept, ...seen].map((entry) => [entry.host, entry]));
  return [...byHost.values()].sort((a, b) => compareText(a.host, b.host)).slice(0, MAX_CERTIFICATES);
}

/**
 * How little of its lifetime a TLS certificate may have left before it is reported: a fifth, and at most 21 days.
 * Proxies renew a certificate when a third is left, so by then the renewal keeps failing.
 * Source: https://caddyserver.com/docs/json/apps/tls/automation/policies/renewal_window_ratio/
 */
const RENEWAL_OVERDUE = { share: 1 / 5, longest: 21 * DAY };

/**
 * Finds the hosts whose certificates expire soon. An expired certificate is reported as a service that is down instead.
 */
export function findExpiringCertificates({ records, now }: Pick<PlanInput, 'records' | 'now'>) {
  return (records.watch?.certificates ?? []).flatMap(({ host, startsAt, endsAt }) => {
    const left = endsAt - now;
    const isEnding = left > 0 && left < Math.min(RENEWAL_OVERDUE.longest, (endsAt - startsAt) * RENEWAL_OVERDUE.share);
    return isEnding
      ? [{ host, why: `its certificate expires in ${formatAge(left)}, and the proxy has not renewed it` }]
      : [];
  });
}
