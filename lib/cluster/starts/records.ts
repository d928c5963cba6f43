import * as z from 'zod';
import { count, type Stored, time } from '../stored.ts';

/**
 * What the controller stores about a machine on which tasks have failed before their program started, whose Docker
 * is silent, or whose service doesn't answer. It updates this record when it checks the services.
 */
export type WatchedMachine = Stored<typeof WATCHED_MACHINE>;
export const WATCHED_MACHINE = z.object({
  instanceId: z.string(),
  /** The names of some services whose tasks have failed on the machine. */
  services: z.array(z.string()),
  /** The VXLAN IDs of the overlay networks that a leftover interface blocks on the machine. */
  vxlans: z.array(count),
  /**
   * The result of testing whether the machine can start tasks. Only `container`, `vxlan` and `hang` prove a fault.
   * - `container`: the test container doesn't start.
   * - `vxlan`: a leftover interface blocks a network of the failed tasks.
   * - `hang`: Docker or containerd gives no answer, although both are idle.
   * - `slow`: Docker answers too late, and the test has no result.
   * - `elsewhere`: the machine passes the test, but the same tasks do run on other machines.
   * - `unknown`: the test has no result.
   * - `none`: nothing points to the machine.
   */
  finding: z.enum(['container', 'vxlan', 'hang', 'slow', 'elsewhere', 'unknown', 'none']),
  /** Since when the tests of the machine have had their current result (`finding`). */
  since: time,
  /** When the last test whether the machine can start containers began, if it had a result. @default never */
  triedAt: time.optional(),
  /** How many tasks the machine reported as running when it last started a test container. */
  runningTasks: count.optional(),
  /** When a test container last showed that the machine can start tasks again. Earlier failures don't count. */
  curedAt: time.optional(),
  /** True if Docker didn't answer the machine's monitor at the last check, so that the next check tests the machine. */
  isEngineSilent: z.boolean().optional(),
});

/**
 * The progress of repairing a machine that can't start tasks. The record outlives the fault and the machine for a
 * while.
 */
export type StartRepair = Stored<typeof START_REPAIR>;
export const START_REPAIR = z.object({
  instanceId: z.string(),
  group: z.string(),
  /** The last repair step that the controller has tried. @default none yet */
  tried: z.object({ remedy: z.enum(['restart', 'reboot', 'replace']), at: time }).optional(),
  /** Since when the controller has been draining the machine for the next repair step. @default no drain */
  drainsSince: time.optional(),
});
