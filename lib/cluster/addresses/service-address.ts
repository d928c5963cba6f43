import { SECOND } from '../../base/time.ts';

/** A service's URL on the load balancer and the port behind it, read from the service's labels and ports. */
export interface ServiceAddress {
  readonly serviceId: string;
  /** The service's name. */
  readonly service: string;
  /** Exact host names and wildcards, in lower case. An empty list stands for every host that no other service has. */
  readonly hosts: readonly string[];
  /** The URL's path, without a slash at its end. An empty path stands for every path. */
  readonly path: string;
  /** The service's published port, which is open on every machine of the Swarm. */
  readonly port: number;
  /** The path of the label `everswarm.health`, or `/`. `chooseCheckedPath` makes the page for visits from it. */
  readonly healthPath: string;
  /** A path that only the load balancer's check requests, because it is cheap. @default `healthPath` */
  readonly balancerCheckPath?: string;
  /** What the service speaks at this port. The load balancer accepts any certificate. */
  readonly protocol: 'http' | 'https';
  /** Who may use the URL if it is private. @default everybody */
  readonly access?: PrivateAccess;
}

/** Who may use a private URL. There is a key, IP ranges or both, and a request needs to match only one of them. */
export interface PrivateAccess {
  /** The secret key that visitors present in a cookie, in lower case. */
  readonly key: string | undefined;
  /** The allowed IP ranges, such as `203.0.113.0/24`. */
  readonly ranges: readonly string[];
}

/** Why a service has no URL, or lacks one of its host names. Reads as `<place> <value> <found>. Use <remedy>.` */
export interface AddressProblem {
  readonly serviceId: string;
  /** The service's name. */
  readonly service: string;
  /** Where the mistake is: the name of a label, or `ports`. */
  readonly place: string;
  /** The wrong value as one printable line, or an empty string if there is no value. */
  readonly value: string;
  /** What is wrong, e.g. `is not a host name`. */
  readonly found: string;
  /** What to use instead, e.g. `a name such as shop.example.com`. */
  readonly remedy: string;
}

/** Cuts the query string off a URL's path. Messages show a path only in this form, because a query may have a token. */
export function withoutQuery(path: string): string {
  return path.replace(/\?.*/s, '');
}

/** The page by which a service is judged: its health path, unless a request for that would reach another service. */
export function chooseCheckedPath({ path, healthPath }: Pick<ServiceAddress, 'path' | 'healthPath'>): string {
  return withoutQuery(healthPath) === path || healthPath.startsWith(`${path}/`) ? healthPath : path;
}

/** The path for the health check of a service's target group. No visit may use it, because it can hide a dead site. */
export function chooseBalancerCheckPath(address: Pick<ServiceAddress, 'healthPath' | 'balancerCheckPath'>): string {
  return address.balancerCheckPath ?? address.healthPath;
}

/** How often each node of the load balancer checks each manager. A dead manager gets requests until two checks fail. */
export const BALANCER_CHECK_INTERVAL = 5 * SECOND;
