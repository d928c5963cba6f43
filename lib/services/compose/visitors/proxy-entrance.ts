import { listPublicPorts } from '../ports.ts';
import type { ServiceFacts } from './service-facts.ts';
import { findWebPorts, onlyRedirects, redirectsToHttps } from './web-port.ts';

/** How visitors reach a proxy that stays in front of the other services, while its settings stay as they are. */
export type ProxyEntrance =
  | { readonly kind: 'balancer'; readonly port: number; readonly protocol: 'http' | 'https' }
  /** The proxy takes the ports 80 and 443 of a cluster with one machine, and keeps its own certificates. */
  | { readonly kind: 'direct' }
  /** The proxy may answer the load balancer only with a redirect to HTTPS. */
  | { readonly kind: 'none' };

/**
 * Prefers the port for HTTPS, at which a proxy redirects nobody and tells the app the right scheme. The load balancer
 * accepts any certificate there, but names no host in its handshake (SNI), which Caddy and Apache refuse.
 */
export function chooseProxyEntrance(service: ServiceFacts): ProxyEntrance {
  const { proxy, files } = service;
  const tlsPort = findTlsPort(service);
  if (tlsPort !== undefined) return { kind: 'balancer', port: tlsPort, protocol: 'https' };
  if (!onlyRedirects(service)) return { kind: 'balancer', port: findWebPorts(service)[0] ?? 80, protocol: 'http' };
  const isCaddy = proxy?.server === 'Caddy' && (files?.missingTlsFiles ?? []).length === 0;
  return { kind: isCaddy && hasOpenHttps(service) ? 'direct' : 'none' };
}

function hasOpenHttps({ tree }: ServiceFacts): boolean {
  return listPublicPorts(tree).some(({ published, protocol }) => published === 443 && protocol === 'tcp');
}

/**
 * Finds the container's published port at which nginx or Traefik speaks HTTPS to visitors. Beside a site with plain
 * HTTP, only an open port 443 counts, because another port for HTTPS may lead to the administration.
 */
export function findTlsPort(service: ServiceFacts): number | undefined {
  const { proxy, settings, ports, tree } = service;
  const published = ports.filter(({ protocol, reach }) => protocol === 'tcp' && reach !== 'exposed');
  const usual = published.find(({ outside }) => outside === 443);
  if (proxy?.server === 'Traefik') return usual?.target;
  const listens = [...settings.matchAll(/(?<![\w$])listen\s+(?:[^\s;]*:)?(\d+)\s[^;]*(?<![\w=])ssl\b/g)];
  const isTls = ({ target }: { readonly target: number }) => listens.some(([, port]) => Number(port) === target);
  const hasPlainSite = !redirectsToHttps(service) && !listPublicPorts(tree).every(isTls);
  if (hasPlainSite && !hasOpenHttps(service)) return undefined;
  return (usual === undefined ? [...listPublicPorts(tree), ...published] : [usual]).find(isTls)?.target;
}
