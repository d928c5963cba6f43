import { domainFor, domainsOf, redirectsOf } from '../../spec/settings/ingress.ts';
import type { IngressDeployment, IngressSpec } from '../../spec/spec.ts';
import { type AddressOverview, exampleOf } from './address-overview.ts';

interface Ingress {
  readonly spec: IngressSpec;
  readonly deployment: IngressDeployment;
}

/** The IP addresses to which a name leads. @returns none without a record; `undefined` if no DNS server answers */
export type FindHost = (host: string) => Promise<readonly string[] | undefined>;

export interface DnsHost {
  /** As in the label, e.g. `*.example.com`. */
  readonly name: string;
  /** A page there. */
  readonly url: URL;
  /** IP addresses; `undefined`: unknown. */
  readonly leadsTo: readonly string[] | undefined;
}

export interface HostsSeen {
  /** Without a record. */
  readonly missing: readonly DnsHost[];
  /** They lead to other addresses than the cluster's. */
  readonly astray: readonly DnsHost[];
}

/** Asks DNS for the hosts of these pages. @param target the load balancer's name, or the machines' addresses */
export async function seeHosts(
  urls: readonly string[],
  target: string | readonly string[],
  findHost: FindHost,
): Promise<HostsSeen> {
  const pages = new Map(urls.map((url) => [nameIn(url), exampleOf(url)]));
  if (typeof target === 'string') pages.delete(target);
  if (pages.size === 0) return { missing: [], astray: [] };
  const [own = [], ...hosts] = await Promise.all([
    typeof target === 'string' ? findHost(target) : target,
    ...[...pages].map(async ([name, url]): Promise<DnsHost> => ({ name, url, leadsTo: await findHost(url.hostname) })),
  ]);
  return {
    missing: hosts.filter(({ leadsTo }) => leadsTo?.length === 0),
    // Without the cluster's own addresses, nothing can be said.
    astray: hosts.filter(
      ({ leadsTo = [] }) => leadsTo.length > 0 && own.length > 0 && !own.some((ip) => leadsTo.includes(ip)),
    ),
  };
}

export function nameIn(url: string): string {
  return url.split('/')[2] ?? '';
}

/**
 * A page at each name whose record people create themselves: those of services and of redirects, and the wildcard of a
 * domain that has neither yet.
 */
export function pagesElsewhere(addresses: readonly AddressOverview[], spec: IngressSpec): readonly string[] {
  const elsewhere = domainsOf(spec).filter(({ zone }) => zone === undefined);
  if (elsewhere.length === 0) return [];
  const used = [
    ...addresses.flatMap(({ urls }) => urls),
    ...redirectsOf(spec).flatMap(({ from, to }) => [`https://${from}/`, `https://${to}/`]),
  ];
  const unused = elsewhere.filter(({ domain }) => !used.some((url) => domainFor(nameIn(url), spec)?.domain === domain));
  return [
    ...used.filter((url) => domainFor(nameIn(url), spec)?.zone === undefined),
    ...unused.map(({ domain }) => `https://*.${domain}/`),
  ];
}

/** The records that these names lack. One is enough for all names that a certificate's wildcard covers. */
export function recordsFor(names: readonly string[], ingress: Ingress): readonly string[] {
  const { secureHosts = [] } = ingress.deployment;
  const general = names.map((name) => {
    const wildcard = name.replace(/^[^.]+/, '*');
    return secureHosts.includes(wildcard) ? wildcard : name;
  });
  return [...new Set(general)].map((name) => recordOf(name, ingress));
}

/** A domain's own name can't have a CNAME. Source: RFC 1034, section 3.6.2 */
export function recordOf(name: string, { deployment: { dnsName }, spec }: Ingress): string {
  const isApex = name === domainFor(name, spec)?.domain || name.split('.').length === 2;
  return `${name} ${isApex && !name.startsWith('*') ? 'ALIAS' : 'CNAME'} ${dnsName}`;
}
