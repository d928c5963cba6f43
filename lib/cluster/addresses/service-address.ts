/** Where the load balancer finds a service, read from the service's labels and ports. */
export interface ServiceAddress {
  readonly serviceId: string;
  /** The service's name. */
  readonly service: string;
  /** Exact names and wildcards, in lower case. Empty: every host that no other service has. */
  readonly hosts: readonly string[];
  /** Without a slash at its end; empty: every path. */
  readonly path: string;
  /** On every machine of the Swarm. */
  readonly port: number;
  readonly healthPath: string;
  /** What the service speaks at this port. The load balancer accepts any certificate. */
  readonly protocol: 'http' | 'https';
  /** @default everybody may use the address */
  readonly access?: PrivateAccess;
}

/** Who may use a private address. It has a key or a range, and a request needs only one of them. */
export interface PrivateAccess {
  /** A secret, in lower case. */
  readonly key: string | undefined;
  /** E.g. `203.0.113.0/24`. */
  readonly ranges: readonly string[];
}

/** Why a service has no address, or lacks one of its host names. Reads as `<place> <value> <found>. Use <remedy>.` */
export interface AddressProblem {
  readonly serviceId: string;
  /** The service's name. */
  readonly service: string;
  /** The label, or `ports`. */
  readonly place: string;
  /** What is there, as one printable line; empty if nothing is. */
  readonly value: string;
  /** What is wrong, e.g. `is not a host name`. */
  readonly found: string;
  /** What to use instead, e.g. `a name such as shop.example.com`. */
  readonly remedy: string;
}
