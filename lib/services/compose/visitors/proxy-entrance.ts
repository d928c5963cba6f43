import type { ServiceFacts } from './service-facts.ts';
import { findWebPorts, onlyRedirects } from './web-port.ts';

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
  const { proxy, files, ports } = service;
  const tlsPort = findTlsPort(service);
  if (tlsPort !== undefined) return { kind: 'balancer', port: tlsPort, protocol: 'https' };
  if (!onlyRedirects(service)) return { kind: 'balancer', port: findWebPorts(service)[0] ?? 80, protocol: 'http' };
  const isCaddy = proxy?.server === 'Caddy' && (files?.missingTlsFiles ?? []).length === 0;
  return { kind: isCaddy && ports.some(({ outside }) => outside === 443) ? 'direct' : 'none' };
}

/** Finds the container's published port at which nginx or Traefik speaks HTTPS. */
export function findTlsPort({ proxy, settings, ports }: ServiceFacts): number | undefined {
  const published = ports.filter(({ protocol, reach }) => protocol === 'tcp' && reach !== 'exposed');
  const usual = published.find(({ outside }) => outside === 443);
  if (proxy?.server === 'Traefik') return usual?.target;
  const listens = [...settings.matchAll(/(?<![\w$])listen\s+(?:[^\s;]*:)?(\d+)\s[^;]*(?<![\w=])ssl\b/g)];
  const candidates = usual === undefined ? published : [usual];
  return candidates.find(({ target }) => listens.some(([, port]) => Number(port) === target))?.target;
}
