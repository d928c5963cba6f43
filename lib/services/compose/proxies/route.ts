import type { ProxyFeature } from './features.ts';

export type ProxyName = 'Traefik' | 'nginx-proxy' | 'caddy-docker-proxy';

/** Which requests a proxy sends to a service. */
export interface ProxyRoute {
  /** The proxy that reads the route's labels or variables. */
  readonly proxy: ProxyName;
  /** The hosts as the files spell them. The list is empty if the route is for every host, or for a pattern. */
  readonly hosts: readonly string[];
  /** The route's paths. The list is empty if the route is for every path. */
  readonly paths: readonly string[];
  /** The port in the container. With `undefined`, the proxy takes a port that the container exposes. */
  readonly port: number | undefined;
  /** The protocol of the container's port, e.g. `http`, `https` or `fastcgi`. */
  readonly protocol: string;
  /**
   * Descriptions of what restricts access, or may do so, e.g. `the password of the middleware auth`. They contain no
   * secret values.
   */
  readonly guards: readonly string[];
  /**
   * Descriptions of other things that may keep requests from the service, e.g. a rate limit, or settings that were not
   * read. They keep `init` from giving the service a URL that bypasses the proxy. But unlike `guards`, they cause no
   * warning if the service already has a URL. @default none
   */
  readonly limits?: readonly string[];
  /** Descriptions of what the proxy adds without restricting access, e.g. headers. @default nothing */
  readonly extras?: readonly string[];
  /** What else the proxy does for the route, e.g. compression. @default nothing */
  readonly features?: readonly ProxyFeature[];
  /** The names of the entry points of Traefik that accept the route. @default all entry points */
  readonly entryPoints?: readonly string[];
  /** The names of the middlewares or settings that change the path of a request. */
  readonly rewrites: readonly string[];
  /** Whether the route is declared under `deploy.labels`, where a proxy for a Swarm looks. */
  readonly isOnService: boolean;
}

export type DeclaredRoute = Omit<ProxyRoute, 'isOnService'>;

/** A route without the name of its proxy, for code that treats the routes of all proxies alike. */
export type ServedRoute = Omit<DeclaredRoute, 'proxy'>;

/**
 * Returns only those of the given lists that have entries, so that a route's optional fields stay unset instead of
 * empty.
 */
export function withoutEmptyLists<Name extends string>(
  lists: Readonly<Record<Name, readonly string[]>>,
): Partial<Record<Name, readonly string[]>> {
  const filled: Partial<Record<Name, readonly string[]>> = {};
  for (const name in lists) if (lists[name].length > 0) filled[name] = lists[name];
  return filled;
}

/** A proxy's labels or settings, by their names in lower case. */
export type ProxySettings = ReadonlyMap<string, string>;

/** Splits a text at commas and spaces. */
export function splitProxyList(text: string | undefined): readonly string[] {
  return (text ?? '').split(/[\s,]+/).filter((word) => word !== '');
}

export function parseProxyPort(text: string | undefined): number | undefined {
  const port = /^\d{1,5}$/.test(text ?? '') ? Number(text) : 0;
  return port >= 1 && port <= 65_535 ? port : undefined;
}

const HOST = /^(\*\.)?([a-z\d-]+\.)+[a-z]+$/i;
const LOCAL = /\.(localhost|local|localdomain|test|internal|lan|home|docker|arpa)$/i;

/** Whether a host name can exist on the public internet. */
export function isPublicHost(host: string): boolean {
  return HOST.test(host) && !LOCAL.test(host);
}

export const withoutComments = (text: string): string => text.replace(/(^|\s)#.*/g, '$1');
