import * as z from 'zod';
import { count, type Stored, time } from './stored.ts';

/**
 * An operator's decision to start a new Swarm from one manager's state, because the quorum is lost for good or a backup
 * is being restored. The state of all other managers is lost.
 */
export type Recovery = Stored<typeof RECOVERY>;
export const RECOVERY = z.object({
  /** The fixed IP address (logical ID) of the manager whose copy of the Swarm's state survives. */
  survivor: z.string(),
  /** The Swarm's cluster id that the operator confirmed, or `ANY_SWARM`. */
  clusterId: z.string(),
  /**
   * The snapshots to restore first, keyed by the fixed IP address of the manager that gets an EBS volume from each.
   * @default none, because the surviving manager's own volume has the state
   */
  snapshots: z.record(z.string(), z.string()).optional(),
  by: z.string(),
  requestedAt: time,
  /**
   * When the controller began the recovery by discarding the Swarm state of all managers except the `survivor`. From
   * then on, the operator can't change the recovery.
   */
  begunAt: time.optional(),
});

/** An operator's decision that the controller only observes until it is resumed. */
export type Pause = Stored<typeof PAUSE>;
export const PAUSE = z.object({
  by: z.string(),
  reason: z.string(),
  at: time,
});

/** An operator's request to check the cluster and repeat failed launches at once, as after a raised quota. */
export type LaunchRetry = Stored<typeof LAUNCH_RETRY>;
export const LAUNCH_RETRY = z.object({
  /** When the person asked. The controller answers each request once, with an event. Older versions omit the time. */
  at: time.optional(),
  by: z.string(),
  /**
   * The number (generation) of each failed launch to repeat, keyed by its fixed IP address or its group and zone. Later
   * launches wait for their backoff as usual.
   */
  generations: z.record(z.string(), count),
});

/**
 * An operator's pending request (order) about one machine. With `replace`, the controller replaces the machine as in a
 * rollout. With `drain`, the machine's node runs no tasks while the request lasts.
 */
export type MachineOrder = Stored<typeof MACHINE_ORDER>;
export const MACHINE_ORDER = z.object({
  instanceId: z.string(),
  what: z.enum(['replace', 'drain']),
  /**
   * Set if the person accepts an outage while the only manager is replaced: the hash of the new machine's
   * configuration, for which alone that consent is valid. @default no outage
   */
  outageFor: z.string().optional(),
  /**
   * True if the person accepts that a service may not come back, because its image is missing or no new machine can be
   * launched (`--force`). @default false
   */
  isForced: z.boolean().optional(),
  /**
   * True if the person has made this request without seeing which services it would stop and which data it would lose,
   * as in the dashboard. The controller then treats no such loss as accepted. @default false
   */
  isUnreviewed: z.boolean().optional(),
  by: z.string(),
  reason: z.string(),
  at: time,
});
