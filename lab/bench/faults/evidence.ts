/** What the benchmark knows about the app in `project/`, and what it sees of that app from outside. */
import type { Timestamp } from '../../../lib/base/time.ts';

export const STACK = 'shop';
export const SERVERS = ['web', 'db', 'api', 'slow'] as const;
export type Server = (typeof SERVERS)[number];
export const SERVICES = [...SERVERS, 'worker'] as const;
export type Service = (typeof SERVICES)[number];
export const REPLICAS: Readonly<Record<Service, number>> = { web: 2, db: 1, api: 1, slow: 1, worker: 1 };

/** The versions of the servers that get releases. The version `bad` answers every request with 500. */
export type Versions = Readonly<Record<'web' | 'api', string>>;

/** One request through the load balancer. The requests for `db` and `api` pass through `web`. */
export interface Visit {
  readonly server: Server;
  readonly at: Timestamp;
  /** The ID of the task that has answered, or `undefined` if the request has failed. */
  readonly answer: string | undefined;
}

/** A container that runs, according to its own machine. */
export interface Replica {
  readonly service: Service;
  /** A server's ID begins with its version. */
  readonly id: string;
}

/** Several requests to one server, either by its name from a task, or through a manager's published port. */
export interface Route {
  readonly from: string;
  readonly server: Server;
  /** The IDs of the tasks that have answered. Empty if a request has failed. */
  readonly answers: readonly string[];
}

/** What the database has stored. */
export interface Ledger {
  readonly lostWrites: number;
  readonly workerTimes: readonly Timestamp[];
  readonly jobTimes: readonly Timestamp[];
}

/** One look at the app, and at what Everswarm says about the app. */
export interface Evidence {
  readonly at: Timestamp;
  readonly visits: readonly Visit[];
  readonly replicas: readonly Replica[];
  /** The versions of the last good release. */
  readonly versions: Readonly<Partial<Record<Service, string>>>;
  readonly routes: readonly Route[];
  /** `undefined` if the database doesn't run. */
  readonly ledger: Ledger | undefined;
  /** The services that messages have called down during the round. */
  readonly alarms: readonly { readonly service: string; readonly at: Timestamp }[];
  /** The condition of each service in `everswarm status`. */
  readonly conditions: ReadonlyMap<string, string>;
  /** What the cluster still lacks. */
  readonly shortfalls: readonly string[];
}
