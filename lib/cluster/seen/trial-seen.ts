import type { SiteQuestion } from '../addresses/sites.ts';
import type { ListedService } from './service-list.ts';

/** What the controller asks the machines while it tests a new AMI (a trial). */
export interface TrialQuestion {
  /** The machines that test their overlay networks, and report which of their tasks have opened a port. */
  readonly instanceIds: readonly string[];
  /** The node with the new AMI that is being tested, and the age of its machine. @default there is none yet */
  readonly candidate?: { readonly nodeId: string; readonly seconds: number };
  /**
   * If set, a manager also sends HTTP requests to the sites of the cluster's own proxy. @default there can be no sites
   */
  readonly sites?: SiteQuestion | undefined;
  /**
   * The instance ID of the manager that lists the services and sends the HTTP requests to their sites. @default the
   * manager that gets the controller's other commands
   */
  readonly visitor?: string | undefined;
}

export interface TrialSeen {
  /** The services and where their tasks run, or `undefined` if the manager didn't list them. */
  readonly services: readonly PlacedService[] | undefined;
  /** By instance ID: which overlay networks work on the machine. Machines that didn't answer are missing. */
  readonly reach: ReadonlyMap<string, OverlayReach>;
  /**
   * By instance ID: which services listen on a port on the machine. Machines that didn't answer are missing. @default
   * none
   */
  readonly listeners?: ReadonlyMap<string, ServiceListeners>;
}

/** For each service with a container on a machine: whether any of those containers listens on a TCP port. */
export type ServiceListeners = ReadonlyMap<string, boolean>;

/** For each overlay network that a machine shares with other machines: whether it reaches any of those machines. */
export type OverlayReach = ReadonlyMap<string, boolean>;

/** The name of the routing mesh's network in an `OverlayReach`. Every machine has it, also without tasks. */
export const MESH_NETWORK = 'ingress';

/** Where the tasks of a service run and fail. "Here" is the machine on which a new AMI is being tested. */
export interface TaskPlaces {
  /** A hash of the service's id and of its tasks' settings. A release changes it, but a restart and scaling don't. */
  readonly version: string;
  readonly runningHere: number;
  readonly failedHere: number;
  /**
   * Up to two nodes on which the service's tasks have failed or don't run yet. The node with the new AMI comes first.
   */
  readonly troubledNodes: readonly string[];
}

export type PlacedService = ListedService & TaskPlaces;
