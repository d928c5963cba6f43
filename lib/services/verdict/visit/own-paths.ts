import type { ServiceAddress } from '../../../cluster/addresses/service-address.ts';
import type { ExposedPortRange } from '../../../cluster/addresses/sites.ts';

/** The hosts and the path for which a service gets the requests. */
export type ServedUrls = Pick<ServiceAddress, 'hosts' | 'path'>;

/** A service's URLs, and those of the other services on the load balancer, among which it may be itself. */
export interface SiteScope {
  readonly address: ServedUrls;
  readonly neighbours: readonly ServedUrls[];
  /** The ports to which the service may redirect, besides 80 and 443. @default none */
  readonly exposedPorts?: readonly ExposedPortRange[] | undefined;
}

/** Whether the request for a URL at one of a service's hosts goes to that service, and not to a neighbour. */
export function isOwnPath({ hostname, pathname }: URL, { address, neighbours }: SiteScope): boolean {
  const contains = ({ path }: ServedUrls) => `${pathname}/`.startsWith(`${path}/`);
  const winsOverOwn = (other: ServedUrls) =>
    other.path.length > address.path.length && rankHost(other, hostname) >= rankHost(address, hostname);
  return contains(address) && !neighbours.some((other) => contains(other) && winsOverOwn(other));
}

/** Ranks a service's claim to a host: the exact name wins, and then the longest wildcard. No match gives -1. */
function rankHost({ hosts }: ServedUrls, host: string): number {
  if (hosts.length === 0) return 0;
  if (hosts.includes(host)) return Infinity;
  const wildcards = hosts.filter((name) => name.startsWith('*') && host.endsWith(name.slice(1)));
  return Math.max(-1, ...wildcards.map(({ length }) => length));
}
