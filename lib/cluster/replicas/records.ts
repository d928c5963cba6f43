import * as z from 'zod';
import { count, type Stored, time } from '../stored.ts';

/** Why a service has its number of replicas. */
export type ReplicaReason = Stored<typeof REPLICA_REASON>;
const REPLICA_REASON = z.discriminatedUnion('kind', [
  /**
   * `steady`: the number of replicas fits the CPU use. `least` and `most`: the CPU use calls for fewer or more replicas
   * than the service's label allows, so the service stays at its minimum or maximum.
   */
  z.object({ kind: z.enum(['steady', 'least', 'most']) }),
  /**
   * The controller is changing the number of replicas now, or has just done so. The service's fields `asked` and `last`
   * have the details.
   */
  z.object({ kind: z.literal('scaling') }),
  /**
   * The CPU use is so low that fewer replicas would do. If it stays low, the controller scales the service down to
   * about `to` replicas at its first check after `shrinksAt`.
   */
  z.object({ kind: z.literal('quiet'), to: count, shrinksAt: time }),
  /**
   * The machines of `tasks` running tasks reported no CPU use, so the service may grow but doesn't shrink. `machine`
   * names one of these machines, because a worker whose Docker hangs looks healthy everywhere else.
   */
  z.object({ kind: z.literal('silent'), tasks: count, machine: z.string().optional() }),
  /** No machine has room for `tasks` of the service's tasks. The service doesn't grow until they are placed. */
  z.object({ kind: z.literal('unplaced'), tasks: count }),
  /** No task has run long enough for its CPU use to be measured. */
  z.object({ kind: z.literal('starting') }),
  /** Swarm is updating the service or rolling it back, has paused that, or has only just finished. */
  z.object({ kind: z.enum(['updating', 'paused', 'deployed']) }),
  /** Somebody has scaled the service to 0, which turns automatic scaling off. */
  z.object({ kind: z.literal('off') }),
  /** The service can't scale as its labels ask. `problem` names the wrong value and what to do. */
  z.object({ kind: z.literal('refused'), problem: z.string() }),
]);

export type QuietPeriod = Stored<typeof QUIET>;
const QUIET = z.object({
  /** Since this time, every measurement of the CPU use has called for fewer replicas, and no measurement is missing. */
  since: time,
  /**
   * How many replicas each CPU measurement after `since` called for, within the last five minutes, the oldest first.
   */
  results: z.array(z.object({ at: time, wanted: count })),
});

const REPLICA_CHANGE = z.object({
  at: time,
  from: count,
  to: count,
  /**
   * The CPU use that caused this change of the replicas, in percent of the reservation. `undefined` if the change only
   * brought the number of replicas back into the range of the service's label.
   */
  used: count.optional(),
  target: count,
});

export type ScaledService = Stored<typeof SCALED_SERVICE>;
const SCALED_SERVICE = z.object({
  id: z.string(),
  name: z.string(),
  /** When this entry last changed. The controller checks each minute, but only stores changes. */
  at: time,
  /** The replicas that the service had when this entry last changed. */
  replicas: count,
  /** What the service's labels ask for, or `undefined` if the labels are invalid. */
  wish: z.object({ min: count, max: count, target: count, reserved: count }).optional(),
  /**
   * The mean CPU use of the service's tasks when this entry last changed, in percent of their reservation. `undefined`
   * if no task was measured.
   */
  used: count.optional(),
  why: REPLICA_REASON,
  /** Set while every CPU measurement calls for fewer replicas, so that the service shrinks if that lasts. */
  quiet: QUIET.optional(),
  /** A change of the number of replicas that the controller has decided on, and that Swarm doesn't show yet. */
  asked: REPLICA_CHANGE.optional(),
  /** The last change of the number of replicas that has taken effect. */
  last: REPLICA_CHANGE.optional(),
});

/**
 * What the controller remembers about services that scale with their CPU use. The record is not written while all these
 * services are steady.
 */
export type ScalingRecord = Stored<typeof SCALING>;
export const SCALING = z.object({
  /** Counts the writes from 1, so that only one of two concurrent controller runs stores its decision. */
  revision: count,
  /** The scaled services, sorted by name. */
  services: z.array(SCALED_SERVICE),
  /**
   * How many services ask for autoscaling but don't get it, because the cluster already has the maximum number of
   * autoscaled services. Their replicas stay unchanged. @default 0
   */
  unlisted: count.optional(),
});
