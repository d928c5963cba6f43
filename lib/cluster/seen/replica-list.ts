import type { ReplicaFacts } from '../replicas/labels.ts';
import type { NetworkUse } from '../services/network-use.ts';

/** The services whose labels ask for autoscaling, as one manager reports them through the SSM document `replicas`. */
export interface ReplicaList {
  /** The services that scale with their CPU use, the oldest first. */
  readonly services: readonly ListedAutoscaledService[];
  /**
   * How many autoscaled services the Swarm has. The list is shorter if they exceed the limit, or the report is full.
   */
  readonly total: number;
}

export const UPDATE_STATES = [
  'none',
  'updating',
  'paused',
  'completed',
  'rollback_started',
  'rollback_paused',
  'rollback_completed',
] as const;

/** A service whose replicas follow its CPU use. Its `labels` contain only those that decide about scaling. */
export interface ListedAutoscaledService extends ReplicaFacts {
  readonly id: string;
  readonly name: string;
  /** The service's version in Swarm (`Version.Index`), which grows with each change of the service. */
  readonly version: number;
  /** The service's declared replicas, or 0 unless its mode is `replicated`. */
  readonly replicas: number;
  /** Swarm's `UpdateStatus.State`. */
  readonly update: (typeof UPDATE_STATES)[number];
  /**
   * The milliseconds since the last step of an update. `undefined` if the last change created or only scaled the
   * service.
   */
  readonly deployedFor: number | undefined;
  /** The tasks that should run, at most one for each replica. */
  readonly tasks: readonly PlacedTask[];
  /** The overlay networks in which each task of the service takes an IP address. */
  readonly networks: readonly NetworkUse[];
}

export interface PlacedTask {
  readonly slot: number;
  /** The task's node, or `undefined` if the task has no node yet. */
  readonly nodeId: string | undefined;
  /** A task is `running` once its health check passes, `unplaced` if no node is suitable, and otherwise `starting`. */
  readonly state: 'running' | 'starting' | 'unplaced';
  /** The milliseconds that the task has been in its state. Reports stop counting at three minutes. */
  readonly age: number;
}
