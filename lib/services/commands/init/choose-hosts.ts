import { isCoveredByCertificate, PUBLIC_SUFFIX } from '../../../cluster/addresses/secure-hosts.ts';
import { isPublicHost } from '../../compose/proxies/route.ts';
import type { ProposedAddress } from '../../compose/visitors/proposed-address.ts';

/** What the user has answered about the project's URL. */
export interface HostAnswers {
  readonly domain: string | undefined;
  /** The host of the main service, unless that service keeps its own hosts. */
  readonly host: string;
  /** Whether the user has chosen `host` with `--host`. */
  readonly isHostTyped: boolean;
}

/** The domains that are reserved for examples, so that no user can point them to a cluster. */
const EXAMPLE_DOMAIN = /(^|\.)(example(\.(com|org|net))?|invalid)$/;

export function isCoveredByDomain(host: string, domain: string): boolean {
  return isCoveredByCertificate(host, [domain, `*.${domain}`]);
}

/** Proposes the domain whose certificate covers the most hosts of these URLs, and the first URL's host among them. */
export function proposeDomain(addresses: readonly ProposedAddress[]): string | undefined {
  const hosts = addresses.flatMap((address) => address.hosts.filter(isPublicHost));
  const own = addresses[0]?.hosts.find(isPublicHost)?.replace(/^\*\./, '');
  if (own === undefined || EXAMPLE_DOMAIN.test(own)) return undefined;
  const parent = own.replace(/^[^.]+\./, '');
  const countCovered = (domain: string): number => hosts.filter((host) => isCoveredByDomain(host, domain)).length;
  return !PUBLIC_SUFFIX.test(parent) && countCovered(parent) > countCovered(own) ? parent : own;
}

/**
 * Chooses the hosts for a URL that takes over a proxy's routes. If the user's domain fits the main service's hosts, all
 * hosts stay. Otherwise the main site moves to the user's host, and a host such as `api.localhost` moves along.
 * @returns an empty list if no host follows from the files and the answers
 */
export function chooseHosts(address: ProposedAddress, main: ProposedAddress, answers: HostAnswers): readonly string[] {
  const { domain, host, isHostTyped } = answers;
  const ownHosts = address.hosts.filter(isPublicHost);
  const fitsDomain = (name: string): boolean =>
    domain !== undefined && isPublicHost(name) && isCoveredByDomain(name, domain);
  if (!isHostTyped && main.hosts.some(fitsDomain)) return ownHosts;
  const hasMainHosts =
    address.hosts.join() === main.hosts.join() || address.hosts.some((name) => main.hosts.includes(name));
  if (address === main || (hasMainHosts && address.path !== main.path)) return [host];
  if (domain === undefined) return ownHosts;
  const moved = address.hosts.map((name) => {
    const [label, ...parent] = name.split('.');
    return main.hosts.includes(parent.join('.')) ? `${label}.${domain}` : name;
  });
  return [...new Set(moved)].filter((name) => fitsDomain(name) && name !== host);
}
