import type { ReplicaFacts } from '../replicas/labels.ts';
import type { NetworkUse } from '../services/network-use.ts';

/** The services with a label for replicas, as one manager lists them (the document `replicas`). */
export interface ReplicaList {
  /** The oldest first. */
  readonly services: readonly FollowingService[];
  /** How many the Swarm has. More than are listed if they are over the limit, or the report had no space. */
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

/** `labels` has only those that decide about scaling. */
export interface FollowingService extends ReplicaFacts {
  readonly id: string;
  readonly name: string;
  /** Swarm's `Version.Index`. */
  readonly version: number;
  /** 0 unless the mode is `replicated`. */
  readonly replicas: number;
  /** Swarm's `UpdateStatus.State`. */
  readonly update: (typeof UPDATE_STATES)[number];
  /** Milliseconds since the last step of an update. `undefined`: its last change created it, or only scaled it. */
  readonly deployedFor: number | undefined;
  /** The tasks that should run, at most one for each slot. */
  readonly tasks: readonly PlacedTask[];
  /** The overlay networks in which each of its tasks takes an IP address. */
  readonly networks: readonly NetworkUse[];
}

export interface PlacedTask {
  readonly slot: number;
  /** `undefined`: it has no node yet. */
  readonly nodeId: string | undefined;
  /** `unplaced`: no node is suitable. `running` includes its health check. All else is `starting`. */
  readonly state: 'running' | 'starting' | 'unplaced';
  /** Milliseconds in this state. Reports count up to three minutes. */
  readonly age: number;
}
