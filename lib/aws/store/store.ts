import * as z from 'zod';
import { EverswarmError } from '../../base/errors.ts';
import { printableLine } from '../../base/text/printable.ts';
import { STORED_FINDING } from '../../cluster/diagnosis/stored-finding.ts';
import type { DiskOrder } from '../../cluster/disks/records.ts';
import { ACTION_FAILURE, LOADS_NOTED } from '../../cluster/input.ts';
import { LAST_KNOWN } from '../../cluster/last-known.ts';
import { MACHINES_NOTED } from '../../cluster/machine.ts';
import type {
  LaunchRetry,
  MachineOrder,
  Pause,
  RecordId,
  RecordKind,
  RecordOf,
  Records,
  Recovery,
  RolloutPause,
  RolloutRecord,
} from '../../cluster/records.ts';
import type { WatchRecord } from '../../cluster/services/records.ts';
import { count, type Stored, time } from '../../cluster/stored.ts';
import {
  type EventNotice,
  JOB_TROUBLES,
  SWARM_EVENT,
  TROUBLE_KINDS,
  WARNING_KINDS,
} from '../../cluster/swarm-events.ts';
import type { UnreadableRecord } from '../../cluster/unreadable.ts';
import type { CommittedSpec } from '../../spec/spec.ts';
import type { InventoryRecord } from './inventory.ts';

/**
 * The expiring lock in DynamoDB that lets only one run of the controller act. `fence` is a number that grows each time
 * the lock is taken. Each write that needs the lock checks this number, so that a run which has lost the lock can't
 * write.
 */
export interface Lease {
  readonly owner: string;
  readonly fence: number;
}

export type LeaseAcquisition =
  /** The controller has got the lock (lease). `wanted` counts the requests to run the controller so far. */
  | { readonly acquired: true; readonly lease: Lease; readonly wanted: number }
  | { readonly acquired: false; readonly owner: string; readonly until: number };

export type LeaseRelease =
  | 'released'
  /**
   * The lock was not released, because the controller was woken again meanwhile and must check the cluster once more.
   */
  | 'wanted-again'
  /** Another run of the controller has taken over the lock (lease). */
  | 'lost';

/** Nothing was written, because another run of the controller has taken over the lock (lease). */
export class LeaseLostError extends EverswarmError {
  readonly code = 'LeaseLost';
  constructor(lease: Lease, what: string) {
    super(
      `${lease.owner} lost the lease with fence ${lease.fence}, so ${what} was not written. ` +
        'Another run of the controller has taken over.',
    );
    this.name = 'LeaseLostError';
  }
}

/** The cluster's settings were not stored, because someone else stored another version first. */
export class SpecConflictError extends EverswarmError {
  readonly code = 'SpecConflict';
  constructor(cluster: string, based: number) {
    super(
      `someone changed the spec of cluster "${cluster}" since version ${based}. Nothing was stored. ` +
        'Read the newest version, apply your change to it, and commit again.',
    );
    this.name = 'SpecConflictError';
  }
}

/** The kinds of events in the log. `docs/runbook.md#events` explains them. */
export const EVENT_KINDS = [
  'action',
  'action-failed',
  'held',
  'warning',
  'machine',
  'service',
  'whole',
  'not-whole',
  'spec',
  'woken',
  'error',
] as const;

/** Cleans the text of events. They are kept for 30 days, and older versions stored them uncleaned. */
const cleanText = z.string().transform(printableLine);

/**
 * The schema of the notification that an event sends to EventBridge. The type `EventNotice` is declared separately and
 * not derived from this schema, because its fields are among the package's public types.
 */
const NOTICE: z.ZodType<EventNotice> = z.object({
  type: z.enum(SWARM_EVENT),
  id: z.string(),
  group: z.string().optional(),
  instanceId: z.string().optional(),
  rule: z.string().optional(),
  services: z
    .array(z.object({ name: cleanText, kind: z.enum(TROUBLE_KINDS), why: cleanText, since: z.string() }))
    .optional(),
  job: z
    .object({
      name: cleanText,
      outcome: z.enum(JOB_TROUBLES),
      why: cleanText,
      due: z.string().optional(),
      exitCode: count.optional(),
    })
    .optional(),
  warning: z.object({ kind: z.enum(WARNING_KINDS), service: cleanText, why: cleanText, remedy: cleanText }).optional(),
  count: count.optional(),
  next: cleanText.optional(),
});

/** Where a stack has its disks: for each service, the volume at each path. */
export type StackMounts = Stored<typeof STACK_MOUNTS>;
const STACK_MOUNTS = z.record(z.string(), z.record(z.string(), z.string()));

/** What a restore of the Swarm does to a stack that has changed since the backup (decision 50). */
export type StackSetback = Stored<typeof STACK_SETBACK>;
const STACK_SETBACK = z.object({
  /**
   * The release that the stack ran when the backup was taken, and to which the restore returns it. @default the backup
   * has no release of the stack, or the event log doesn't know it
   */
  returnsTo: z.object({ number: count, commit: cleanText.optional(), at: time.optional() }).optional(),
  /**
   * Which volume each service mounted at which path in the stack's last release. @default unknown, because an earlier
   * version of Everswarm made that release
   */
  mounts: STACK_MOUNTS.optional(),
  wasRemoved: z.boolean(),
  /**
   * The IDs of the EBS snapshots that the Swarm is restored from. The restore is done once a manager has an EBS volume
   * that was made from one of these snapshots, and that isn't among the earlier volumes in `formerVolumes`.
   */
  snapshots: z.array(z.string()),
  formerVolumes: z.array(z.string()),
});

/** An event for people. Kept for 30 days. */
export type EventRecord = Stored<typeof EVENT>;
export const EVENT = z.object({
  /** When the event happened, in milliseconds since the epoch. */
  at: time,
  kind: z.enum(EVENT_KINDS),
  /** What the event is about within its kind, such as the kind of an action or the name of a rule. */
  name: cleanText,
  subject: cleanText,
  reason: cleanText,
  fence: count.optional(),
  /** The id of the invocation's event or request. Finds the function's log lines. For `deploy`: the release's id. */
  correlationId: z.string().optional(),
  /** The release of a `deploy` event that has not failed. `isByHand` means that it is a `restart` or a `scale`. */
  release: z.object({ number: count, commit: cleanText.optional(), isByHand: z.boolean().optional() }).optional(),
  /** Where the stack has its disks, in the event of a `deploy` that has written its services. */
  mounts: STACK_MOUNTS.optional(),
  /** For a failed `deploy` that has left services down: the command that is most likely to bring them back. */
  next: cleanText.optional(),
  /** In an `outage` event, the full names of the services that are down. */
  down: z.array(cleanText).readonly().optional(),
  /**
   * In a `restore-stack` event: how a restore of the Swarm sets the stack back to an older state. A later event with
   * the same `correlationId` and without this field ends that state.
   */
  setback: STACK_SETBACK.optional(),
  /** The notification to send to EventBridge for this event. Absent if the event is only logged. */
  notice: NOTICE.optional(),
});

/** An event of the log that is also sent to EventBridge as a notification. */
export interface LoggedNotice extends EventRecord {
  readonly notice: EventNotice;
}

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
  /** Actions whose last attempt has failed. @default none */
  failures: z.array(ACTION_FAILURE).optional(),
  /**
   * The controller's background work that was slow, each with the time until which it is skipped during repairs.
   * @default none
   */
  slow: z.array(z.object({ work: z.string(), until: time })).optional(),
});

/** What is wrong with the newest stored `swarm.yaml`, and the parts of its DynamoDB item that are readable. */
export interface UnreadableSpec {
  readonly found: string;
  readonly version?: number | undefined;
  readonly deployment?: CommittedSpec['deployment'] | undefined;
}

export interface StoredState {
  readonly committed: CommittedSpec | undefined;
  readonly records: Records;
}

/**
 * The kinds of records that both operators and the controller write. Each has its own methods, so that the controller
 * can't overwrite an operator's decision.
 */
type SharedKind = 'rollouts' | 'orders' | 'diskOrders' | 'recovery' | 'pause' | 'retry';
/**
 * The kinds of DynamoDB records that are written without the controller's lock. Each has a revision number instead, and
 * a write succeeds only if it raises the stored number by one.
 */
export type RevisedKind = 'watch' | 'scaling' | 'jobs';
/** The kinds of the controller's DynamoDB records that are only ever overwritten, and never deleted. */
type LastingKind =
  | 'launches'
  | 'genesis'
  | 'mode'
  | 'rollouts'
  | 'rotation'
  | 'pause'
  | 'retry'
  | 'imageChecks'
  | 'sizes'
  | 'backupCheck'
  | RevisedKind;

/** The kinds of DynamoDB records that only the controller writes, under its lock, with `Store.put`. */
export type PutKind = Exclude<RecordKind, SharedKind | RevisedKind>;
/** The kinds of DynamoDB records that the controller may delete with `Store.remove`. */
export type RemovedKind = Exclude<RecordKind, LastingKind>;

/** One DynamoDB table with a cluster's settings and their history, and the controller's lock, records and events. */
export interface Store {
  /** Counts a request to run the controller, so that a running controller checks the cluster again. Needs no lock. */
  wake(): Promise<void>;
  acquire(owner: string): Promise<LeaseAcquisition>;
  /** Extends the controller's lock (lease), and returns the count of requests to run it. @throws LeaseLostError */
  renew(lease: Lease): Promise<{ readonly wanted: number }>;
  release(lease: Lease, seen: number): Promise<LeaseRelease>;

  /**
   * Reads the newest stored `swarm.yaml` (`committed`, which is `undefined` if none is stored yet) and the controller's
   * records in one strongly consistent read. A record that seems absent may only be invalid, so check
   * `records.unreadable`.
   * @throws GarbledItemError if the stored `swarm.yaml` is invalid. If `onUnreadableSpec` is given, it is called
   * instead, and `committed` is `undefined`
   */
  load(onUnreadableSpec?: (spec: UnreadableSpec) => void): Promise<StoredState>;
  version(version: number): Promise<CommittedSpec | undefined>;
  /**
   * Stores the cluster's settings as version `based + 1`, if `based` is still the newest stored version. `based` is 0
   * for the first version.
   * @throws SpecConflictError if somebody else has stored a newer version
   */
  commit(based: number, next: Omit<CommittedSpec, 'version'>): Promise<CommittedSpec>;

  /** Replaces the record with the same id. @throws LeaseLostError */
  put<K extends PutKind>(lease: Lease, kind: K, record: RecordOf<K>): Promise<void>;
  /** Deletes a record. It also succeeds if there is no such record. @throws LeaseLostError */
  remove<K extends RemovedKind>(lease: Lease, kind: K, id: RecordId<K>): Promise<void>;
  /** Deletes the item of an unreadable record. @throws LeaseLostError */
  discard(lease: Lease, record: UnreadableRecord): Promise<void>;
  /**
   * Stores the record of a group's rollout. If an operator has paused or resumed the rollout since the last `load()`,
   * that decision must stay in force. Then only the field `good` is stored, which names the group's last working
   * configuration.
   * @throws LeaseLostError
   */
  putRollout(lease: Lease, record: RolloutRecord): Promise<void>;
  /**
   * Stores an operator's pause of a rollout, without the controller's lock. `undefined` removes the pause and sets
   * `resumedAt` to now. Keeps the rest of the record. The newest decision always wins.
   */
  setRolloutPause(group: string, pause: RolloutPause | undefined): Promise<void>;
  /**
   * Stores an operator's pause of the controller, without the controller's lock. `undefined` resumes it. The newest
   * decision always wins. A pause is stored separately, so it neither starts nor ends the removal of the cluster.
   */
  setPause(pause: Pause | undefined): Promise<void>;
  /**
   * Stores an operator's request (order) for one machine, such as to replace it, without the controller's lock.
   * `undefined` withdraws the request. The newest decision always wins.
   */
  setOrder(instanceId: string, order: MachineOrder | undefined): Promise<void>;
  /** Stores an operator's request (order) for one volume, without the controller's lock. `undefined` withdraws it. */
  setDiskOrder(volume: string, order: DiskOrder | undefined): Promise<void>;
  /**
   * Stores an operator's request to repeat failed launches, without the controller's lock. It replaces an earlier one.
   */
  setRetry(retry: LaunchRetry): Promise<void>;
  /**
   * Stores an operator's request to start a new Swarm from one manager's state (a recovery), without the controller's
   * lock. `undefined` withdraws the request. Once the controller has begun a recovery, the request can't be changed.
   * @returns the request that is stored afterwards
   */
  setRecovery(recovery: Recovery | undefined): Promise<Recovery | undefined>;
  /**
   * Records that the controller begins the recovery of the Swarm that an operator has requested. From then on, the
   * request can't be withdrawn.
   * @returns false if the operator has withdrawn or replaced the request meanwhile
   * @throws LeaseLostError
   */
  beginRecovery(lease: Lease, recovery: Recovery): Promise<boolean>;

  /**
   * Reads the status that the controller stored last. An unreadable status counts as none, as it is soon overwritten.
   */
  status(onUnreadable?: (item: Pick<UnreadableRecord, 'key' | 'found'>) => void): Promise<ClusterStatus | undefined>;
  /** Stores the cluster's status, and cuts lists that are too long for one DynamoDB item. @throws LeaseLostError */
  putStatus(lease: Lease, status: ClusterStatus): Promise<void>;
  /**
   * Adds events to the log. An event with a notice is also kept for `unsent`, so that it isn't lost if the controller
   * ends before it has sent the event to EventBridge.
   */
  log(events: readonly EventRecord[]): Promise<void>;
  /**
   * Stores a record that has a revision number, and adds the given events to the log in the same transaction. It
   * doesn't need the controller's lock.
   * @returns false, with nothing written, if the stored record's revision is not `record.revision - 1`
   */
  putRevised<K extends RevisedKind>(
    kind: K,
    record: RecordOf<K> & { readonly revision: number },
    events: readonly EventRecord[],
  ): Promise<boolean>;
  /**
   * Stores the record of which services are down or in other trouble, and adds the given events to the log in the same
   * transaction. This is a shorthand for `putRevised('watch', …)`.
   */
  putWatch(record: WatchRecord & { readonly revision: number }, events: readonly EventRecord[]): Promise<boolean>;
  /** Lists the events that EventBridge has not got yet, oldest first. An event is given up after a day. */
  unsent(): Promise<readonly LoggedNotice[]>;
  /** Removes events from `unsent` after EventBridge has got them. @param ids the IDs of their notices */
  removeUnsent(ids: readonly string[]): Promise<void>;
  /**
   * Reads each stack's last event about its deployment or removal, and its events about restores of the Swarm. These
   * events expire unless they have the field `release` or `setback`.
   */
  stackEvents(): Promise<readonly EventRecord[]>;
  /**
   * Reads what DynamoDB remembers about a stack's services and disks. An unreadable record counts as none, so that a
   * deployment replaces it.
   */
  inventory(stack: string): Promise<InventoryRecord | undefined>;
  /**
   * Stores what to remember about a stack's services and disks, without the controller's lock. The record never
   * expires, just like the disks.
   */
  putInventory(stack: string, record: InventoryRecord): Promise<void>;
  /** Reads at most `limit` events from the log, newest first, and none from before `since`. */
  events(limit: number, since?: number): Promise<readonly EventRecord[]>;
}
