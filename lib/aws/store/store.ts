import { EverswarmError } from '../../base/errors.ts';
import type { DiskOrder } from '../../cluster/disks/records.ts';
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
import type { UnreadableRecord } from '../../cluster/unreadable.ts';
import type { CommittedSpec } from '../../spec/spec.ts';
import type { EventRecord, LoggedNotice } from './events.ts';
import type { FoundFolder } from './found-data.ts';
import type { InventoryRecord } from './inventory.ts';
import type { ClusterStatus } from './status.ts';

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
export type RevisedKind = 'watch' | 'scaling' | 'jobs' | 'registration';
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
  /** Reads the data without a disk that a plan has last found in a service. An unreadable record counts as none. */
  foundData(service: string): Promise<readonly FoundFolder[]>;
  /** Replaces the record of a service's data without a disk, without the controller's lock. */
  putFoundData(service: string, folders: readonly FoundFolder[]): Promise<void>;
  /** Reads at most `limit` events from the log, newest first, and none from before `since`. */
  events(limit: number, since?: number): Promise<readonly EventRecord[]>;
}
