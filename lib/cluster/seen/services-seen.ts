import type { AddressLabel, PrivateLabel } from '../../base/names.ts';

/** The replicated services with one of `SERVICE_LABELS`, and facts of all services. */
export interface ServicesSeen {
  /** Milliseconds since a service last changed, with or without a label. */
  readonly quietFor: number;
  /** How many services are being updated, with or without a label. */
  readonly updating: number;
  readonly services: readonly SwarmService[];
  /** True if the report had no space for all of `services`. @default false */
  readonly lacksSome?: boolean | undefined;
  /** The services with one of `HOST_LABELS`. @default none */
  readonly addressed?: readonly AddressedService[] | undefined;
  /** True if `addressed` may lack some: the leader could not list them all, or the report had no space. @default false */
  readonly isCut?: boolean | undefined;
}

/** A service that wants an address on the load balancer. All texts are as the service's owner typed them. */
export interface AddressedService {
  readonly id: string;
  readonly name: string;
  /** Milliseconds since the epoch. */
  readonly createdAt: number;
  /**
   * The labels of `ADDRESS_LABELS`; `''` for one that is missing. `host` is also `''` if only the containers have the label
   * (in Compose, `labels` instead of `deploy.labels`). One that is too long is replaced by its length, which is invalid.
   * Those of `PRIVATE_LABELS` are absent if they are missing, because an empty one closes the address.
   */
  readonly labels: { readonly [K in AddressLabel]: string } & { readonly [K in PrivateLabel]?: string | undefined };
  /** Its published TCP ports. With the mode `host`, only machines with a task answer. */
  readonly ports: readonly {
    /** In the container. */
    readonly target: number;
    /** On every machine. */
    readonly published: number;
    readonly mode: 'ingress' | 'host';
  }[];
}

export interface SwarmService {
  readonly id: string;
  readonly name: string;
  readonly replicas: number;
  /** Label `everswarm.drain=start-first`. */
  readonly startsFirst: boolean;
  /** Label `everswarm.rebalance=true`. */
  readonly spreads: boolean;
  /** A restart interrupts nothing: Docker starts new tasks first, and returns to the old ones if the new ones fail. */
  readonly isMovable: boolean;
  /** The state of its last update, by a person or by the controller. `done`: over, or there was none. */
  readonly update: 'running' | 'paused' | 'rolled back' | 'done';
  /** Milliseconds since it last changed. */
  readonly changedFor: number;
  readonly constraints: readonly string[];
  /** The tasks that should run. */
  readonly tasks: readonly ServiceTasks[];
}

/** Equal tasks of a service on one node. */
export interface ServiceTasks {
  /** `undefined`: no node can run them now. */
  readonly nodeId: string | undefined;
  /** True if they run, and are healthy if the service has a health check. */
  readonly isRunning: boolean;
  readonly count: number;
}
