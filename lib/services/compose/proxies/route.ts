export type ProxyName = 'Traefik' | 'nginx-proxy' | 'caddy-docker-proxy';

/** Which requests a proxy sends to a service. */
export interface ProxyRoute {
  /** The program that reads the declaration. */
  readonly proxy: ProxyName;
  /** As they are typed. None if the route is for every host, or for a pattern. */
  readonly hosts: readonly string[];
  /** None if the route is for every path. */
  readonly paths: readonly string[];
  /** In the container. `undefined`: the proxy takes one that the container exposes. */
  readonly port: number | undefined;
  /** What that port speaks, e.g. `http`, `https` or `fastcgi`. */
  readonly protocol: string;
  /** What keeps people out, or may do so, e.g. `the password of the middleware auth`. Never a value. */
  readonly guards: readonly string[];
  /** The names of what changes the path on its way. */
  readonly rewrites: readonly string[];
  /** It is declared under `deploy.labels`, where a proxy for a Swarm looks. */
  readonly isOnService: boolean;
}

export type DeclaredRoute = Omit<ProxyRoute, 'isOnService'>;

/** Values by their names, which are in lower case. */
export type ProxySettings = ReadonlyMap<string, string>;

/** Splits at commas and spaces. */
export function wordsIn(text: string | undefined): readonly string[] {
  return (text ?? '').split(/[\s,]+/).filter((word) => word !== '');
}

export function portIn(text: string | undefined): number | undefined {
  const port = /^\d{1,5}$/.test(text ?? '') ? Number(text) : 0;
  return port >= 1 && port <= 65_535 ? port : undefined;
}

const HOST = /^(\*\.)?([a-z\d-]+\.)+[a-z]+$/i;
const LOCAL = /\.(localhost|local|localdomain|test|internal|lan|home|docker|arpa)$/i;

/** Whether the name can be one in the internet. */
export function isPublicHost(host: string): boolean {
  return HOST.test(host) && !LOCAL.test(host);
}
