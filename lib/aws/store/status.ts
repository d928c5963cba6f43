/** The cluster's status that the controller stores in DynamoDB after each check, and its schema. */
import * as z from 'zod';
import { STORED_FINDING } from '../../cluster/diagnosis/stored-finding.ts';
import { ACTION_FAILURE, LOADS_NOTED } from '../../cluster/input.ts';
import { LAST_KNOWN } from '../../cluster/last-known.ts';
import { MACHINES_NOTED } from '../../cluster/machine.ts';
import { count, type Stored, time } from '../../cluster/stored.ts';
import { EVENT } from './events.ts';

/** An action that the controller postpones (holds) because it is unsafe. Only older versions omit `since`. */
export type HeldNoted = Stored<typeof HELD_NOTED>;
const HELD_NOTED = z.object({
  rule: z.string(),
  subject: z.string(),
  reason: z.string(),
  /** When the controller first postponed the action, in milliseconds since the epoch. */
  since: time.optional(),
  /**
   * The kind of wait, if this entry is no postponed action but only reports that the controller has waited too long for
   * a volume's disk. Absent in all other entries.
   */
  waitKind: z.string().optional(),
  /** Set if nothing but the data in these local volumes keeps the machine. */
  localVolumes: z.array(z.string()).optional(),
  /** Set if the hold keeps a machine from its security update, and so raises the alarm `refresh-held`. */
  isRefresh: z.boolean().optional(),
});

/** Something that the controller waits for. The optional fields are missing in the statuses of older versions. */
const WAIT_NOTED = z.object({
  what: z.string(),
  subject: z.string(),
  kind: z.string().optional(),
  details: z.array(z.string()).optional(),
  since: time.optional(),
});

/** Swarm nodes on no machine of the cluster, as last seen with a quorum. Times are milliseconds since the epoch. */
export type StrangersNoted = Stored<typeof STRANGERS_NOTED>;
const STRANGERS_NOTED = z.object({ nodes: z.array(z.object({ id: z.string(), what: z.string(), since: time })) });

/** The cluster's status, as the controller stored it after its last check. */
export type ClusterStatus = Stored<typeof STATUS>;
export const STATUS = z.object({
  whole: z.boolean(),
  at: time,
  /** Since when a machine is missing or unhealthy. `undefined` while all is well, and in statuses of older versions. */
  notWholeSince: time.optional(),
  fence: count,
  specVersion: count,
  /** The version of Everswarm that the controller runs. Controllers before 0.2.0 don't store it. */
  version: z.string().optional(),
  held: z.array(HELD_NOTED),
  waiting: z.array(WAIT_NOTED),
  /** The Swarm's nodes that are on no machine of the cluster; `undefined` if there are none. */
  strangers: STRANGERS_NOTED.optional(),
  /** The machines that are in service or lost; `undefined` only in statuses of older versions. */
  machines: MACHINES_NOTED.optional(),
  /**
   * The last known state of the managers, the groups and the disks. It stands in for the current state while the
   * machines don't answer. @default nothing is known
   */
  known: LAST_KNOWN.optional(),
  /** The problems that the controller has found, for alert mails. @default none, or the status of an older version */
  findings: z.array(STORED_FINDING).optional(),
  /** The time of the last request for a check that the controller has answered. @default nobody has made one */
  requestedAt: time.optional(),
  /** Since when the quorum is unknown. @default it is known */
  silentSince: time.optional(),
  /** For how many milliseconds of the current incident (since `notWholeSince`) the quorum was unknown. @default 0 */
  silentFor: count.optional(),
  /**
   * What the controller last found out about the load of the groups of machines that grow and shrink automatically,
   * such as tasks that fit on no machine. `undefined` if all groups have fixed sizes.
   */
  loads: LOADS_NOTED.optional(),
  /** Events for EventBridge that could not be written to the event log yet. @default none */
  unlogged: z.array(EVENT).optional(),
  /** Why new machines were terminated in the current incident, by fixed IP address or group. @default none was */
  failedBoots: z.array(z.object({ subject: z.string(), reason: z.string() })).optional(),
  /** Actions whose last attempt has failed. @default none */
  failures: z.array(ACTION_FAILURE).optional(),
  /**
   * The controller's background work that was slow, each with the time until which it is skipped during repairs.
   * @default none
   */
  slow: z.array(z.object({ work: z.string(), until: time })).optional(),
});
