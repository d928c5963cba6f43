import * as z from 'zod';
import { count, type Stored, time } from '../stored.ts';

/** A machine on which tasks have failed before their program started. The check of the services records it. */
export type WatchedMachine = Stored<typeof WATCHED_MACHINE>;
export const WATCHED_MACHINE = z.object({
  instanceId: z.string(),
  /** Some of the services whose tasks have failed there. */
  services: z.array(z.string()),
  /** The VXLAN ids of their networks that a leftover interface blocks. */
  vxlans: z.array(count),
  /**
   * Two findings prove a fault. `container`: the trial's container doesn't start. `vxlan`: a leftover interface blocks
   * a network of these tasks. Two only name the machine. `elsewhere`: it passes its trial, but the same tasks run on
   * other machines. `unknown`: its trial has no result. `none`: nothing points to the machine.
   */
  finding: z.enum(['container', 'vxlan', 'elsewhere', 'unknown', 'none']),
  /** Since when it has this finding. */
  since: time,
  /** When the last trial with a result began. @default never */
  triedAt: time.optional(),
  /** How many tasks ran on the machine then, by its own claim. */
  runningTasks: count.optional(),
  /** When a trial last showed that a proven fault is over. Earlier failures don't count. */
  curedAt: time.optional(),
});

/** How far the repair of a machine that starts no tasks has come. It outlasts the fault and the machine for a while. */
export type StartRepair = Stored<typeof START_REPAIR>;
export const START_REPAIR = z.object({
  instanceId: z.string(),
  group: z.string(),
  /** The last remedy. @default none yet */
  tried: z.object({ remedy: z.enum(['restart', 'reboot', 'replace']), at: time }).optional(),
  /** Since when the controller drains the machine for the next remedy. @default it doesn't */
  drainsSince: time.optional(),
});
