import * as z from 'zod';
import { count, type Stored, time } from './stored.ts';

/** The state of the Swarm when a quorum was last proven. */
export type KnownSwarm = Stored<typeof KNOWN_SWARM>;
const KNOWN_SWARM = z.object({
  at: time,
  /** The members of the Raft group, each named by its instance ID or else by its node ID. */
  voters: z.array(z.string()),
  groups: z.array(z.object({ name: z.string(), healthy: count })),
  /**
   * How many disks of managers were almost full. Version 0.2.0 reads this field, and `machineDisks` has the details.
   */
  fullDisks: count,
});

/** The state of a volume's disk when the disk's machine last answered. */
export type KnownDisk = Stored<typeof KNOWN_DISK>;
const KNOWN_DISK = z.object({
  at: time,
  volume: z.string(),
  /** The disk that the machine made available to Docker, or `undefined` if there was none. */
  offered: z.object({ diskId: z.string(), instanceId: z.string() }).optional(),
  percentUsed: count.optional(),
});

/** The trouble with a machine's own disks when the machine last answered. */
export type KnownMachineDisks = Stored<typeof KNOWN_MACHINE_DISKS>;
const KNOWN_MACHINE_DISKS = z.object({
  instanceId: z.string(),
  /**
   * How many of the machine's own disks were almost full. A manager's root disk and its EBS volume with Docker's data
   * count separately, while a worker counts at most once.
   */
  full: count,
  /** A clause that says which disk of the machine is running out of inodes. */
  inodeShortage: z.string().optional(),
  /** Since when the machine's SSM agent has failed to run the script that reports on the disks. */
  agentFailsSince: time.optional(),
  /** True if the SSM agent has failed for so long that the root disk must be full or read-only. */
  isRootUnwritable: z.boolean().optional(),
});

/** A fixed IP address (logical ID) where disks belong, and which has had no working machine since the given time. */
export type AbsentHome = Stored<typeof ABSENT_HOME>;
const ABSENT_HOME = z.object({ logicalId: z.string(), since: time });

/**
 * What the machines have last reported, kept for the time in which they don't answer. Only views and alarms use this
 * record, and no repair depends on it.
 */
export type LastKnown = Stored<typeof LAST_KNOWN>;
export const LAST_KNOWN = z.object({
  swarm: KNOWN_SWARM.optional(),
  disks: z.array(KNOWN_DISK),
  absentHomes: z.array(ABSENT_HOME).optional(),
  machineDisks: z.array(KNOWN_MACHINE_DISKS).optional(),
});
