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
  /** The names of the middlewares or settings that change the path of a request. */
  readonly rewrites: readonly string[];
  /** Whether the route is declared under `deploy.labels`, where a proxy for a Swarm looks. */
  readonly isOnService: boolean;
}

export type DeclaredRoute = Omit<ProxyRoute, 'isOnService'>;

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
