import * as z from 'zod';
import { count, type Stored, time } from '../stored.ts';

/** Why a service has its number of replicas. */
export type ReplicaReason = Stored<typeof WHY>;
const WHY = z.discriminatedUnion('kind', [
  /** `steady`: this number fits the use. `least`, `most`: the use asks for a number beyond the range. */
  z.object({ kind: z.enum(['steady', 'least', 'most']) }),
  /** The controller changes the number now (`asked`), or has just done so (`last`). */
  z.object({ kind: z.literal('scaling') }),
  /** Fewer would do. If that stays so, the service shrinks to about `to` at the first check after `shrinksAt`. */
  z.object({ kind: z.literal('quiet'), to: count, shrinksAt: time }),
  /**
   * The machines of so many running tasks gave no figures. The service may grow, but doesn't shrink. `machine` is the
   * instance id of one of them: a worker whose engine hangs looks healthy everywhere else.
   */
  z.object({ kind: z.literal('silent'), tasks: count, machine: z.string().optional() }),
  /** No machine has room for so many tasks. The service doesn't grow until they are placed. */
  z.object({ kind: z.literal('unplaced'), tasks: count }),
  /** No task has run long enough for a figure. */
  z.object({ kind: z.literal('starting') }),
  /** Swarm updates it or rolls it back, has paused that, or has only just finished. */
  z.object({ kind: z.enum(['updating', 'paused', 'deployed']) }),
  /** Somebody has scaled it to 0. That turns scaling off. */
  z.object({ kind: z.literal('off') }),
  /** It can't follow its labels. `problem` has the value and the remedy. */
  z.object({ kind: z.literal('refused'), problem: z.string() }),
]);

export type QuietPeriod = Stored<typeof QUIET>;
const QUIET = z.object({
  /** No reading after this time has asked for the present number or more, and none is missing. */
  since: time,
  /** The readings after `since`, of the last five minutes, the oldest first. */
  results: z.array(z.object({ at: time, wanted: count })),
});

export type ScalingStep = Stored<typeof STEP>;
const STEP = z.object({
  at: time,
  from: count,
  to: count,
  /** In percent of the reservation. `undefined`: the number was outside the range. */
  used: count.optional(),
  target: count,
});

export type ScaledService = Stored<typeof SCALED_SERVICE>;
const SCALED_SERVICE = z.object({
  id: z.string(),
  name: z.string(),
  /** When this entry last changed. The controller checks each minute, but stores only news. */
  at: time,
  /** The replicas that the service had then. */
  replicas: count,
  /** `undefined` if its labels are refused. */
  wish: z.object({ min: count, max: count, target: count, reserved: count }).optional(),
  /** The mean use of the measured tasks at `at`, in percent of their reservation. `undefined`: none was measured. */
  used: count.optional(),
  why: WHY,
  /** Set while every reading asks for fewer replicas. */
  quiet: QUIET.optional(),
  /** A scaling that the controller has decided, and whose result it has not seen yet. */
  asked: STEP.optional(),
  /** The last scaling that has happened. */
  last: STEP.optional(),
});

/**
 * What the controller remembers of services whose replicas follow their CPU. It is not written while all of them are
 * steady. Times are milliseconds since the epoch.
 */
export type ScalingRecord = Stored<typeof SCALING>;
export const SCALING = z.object({
  /** Counts the writes from 1, so that only one of two runs stores its decision. */
  revision: count,
  /** Sorted by name. */
  services: z.array(SCALED_SERVICE),
  /** How many further services have the labels. They are over the limit, and keep their replicas. @default 0 */
  unlisted: count.optional(),
});
