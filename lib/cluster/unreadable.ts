import type { RecordKind, Records } from './records.ts';

/**
 * A DynamoDB item that this version of Everswarm can't parse. Its record is left out of `Records`, but code must not
 * conclude that the record doesn't exist.
 */
export interface UnreadableRecord {
  readonly kind: RecordKind;
  /** The record's ID, or `undefined` if there is only one record of this kind. */
  readonly id: string | undefined;
  /** The item's sort key. */
  readonly key: string;
  /** Why the DynamoDB item can't be parsed, in words for an error message. */
  readonly found: string;
}

/** The parts of the planner that can be skipped while repairs continue. Messages show these names to people. */
export type SkippableWork =
  /** `rollouts` is all work that drains, removes or replaces a working machine. */
  | 'rollouts'
  | 'rollbacks of the only manager'
  | 'new AMIs'
  | 'withdrawn AMIs'
  | 'sizes of groups'
  /** `votes` is the initialisation of the Swarm, and all work that adds or removes a manager. */
  | 'votes'
  | 'disks'
  | 'backups'
  | 'addresses'
  | 'node labels'
  | 'join tokens'
  | 'placement'
  | 'overlay networks';

/** The work that the controller postpones (holds) while a record that the work depends on is unreadable. */
export interface HeldWork {
  /**
   * Which machines, volume or group the controller leaves alone while the record is unreadable, in addition to skipping
   * `work`:
   * - `its slot`: nothing is launched for the IP address, or the group and zone, that the record's ID names.
   * - `its volume`, `its paused group`: no work is done on the volume or the paused group that the ID names.
   * - `all logical IDs`: no work is done on any machine with a fixed IP address.
   * @default nothing
   */
  readonly subject?: 'its slot' | 'its volume' | 'its paused group' | 'all logical IDs';
  readonly work: readonly SkippableWork[];
}

/** Postpones all work except the repair of machines without a fixed IP address (logical ID). */
export const ALL_BUT_WORKERS: HeldWork = {
  subject: 'all logical IDs',
  work: ['rollouts', 'rollbacks of the only manager', 'votes', 'disks', 'backups', 'addresses', 'join tokens'],
};

/**
 * What the controller does while a record is unreadable. `discard` deletes the record, so such a record must protect no
 * vote and no data. `stop` postpones all work.
 * Why: docs/decisions/0036-side-work-fails-alone.md
 */
export const IF_UNREADABLE: { readonly [K in RecordKind]: 'discard' | HeldWork | 'stop' } = {
  watch: 'discard',
  scaling: 'discard',
  registration: 'discard',
  // An unreadable record of the cron jobs can safely be deleted, because the controller doesn't start runs again that
  // were due before (Safety 26).
  jobs: 'discard',
  backupCheck: 'discard',
  rotation: 'discard',
  retry: 'discard',
  suspicions: 'discard',
  startRepairs: 'discard',
  // The record of a group's checks for newer AMIs remembers an AMI that failed its test. While it is unreadable, only
  // updates to newer AMIs wait. An AMI that AWS has withdrawn is still replaced, because even a failed AMI is better
  // than none.
  imageChecks: { work: ['new AMIs'] },
  sizes: { work: ['sizes of groups'] },
  orders: { work: ['rollouts'] },
  operations: { work: ['rollouts'] },
  outage: { work: ['rollouts', 'rollbacks of the only manager'] },
  rollouts: { subject: 'its paused group', work: ['rollouts', 'rollbacks of the only manager'] },
  // While the record of a volume's disk is unreadable, rollouts wait, because they must know which machines hold disks.
  disks: { subject: 'its volume', work: ['rollouts'] },
  diskOrders: { subject: 'its volume', work: ['rollouts'] },
  // The records `launches` and `missingVolumes` prove which EBS volume belongs to a machine's fixed IP address, and a
  // launch record also keeps a used volume from being formatted. So while one is unreadable, no machine is launched at
  // that address.
  launches: { subject: 'its slot', work: ['rollouts', 'backups'] },
  missingVolumes: { subject: 'its slot', work: ['rollouts', 'backups'] },
  genesis: { work: ['votes', 'rollouts'] },
  recovery: ALL_BUT_WORKERS,
  mode: 'stop',
  pause: 'stop',
};

type UnreadableRecords = Pick<Records, 'unreadable'>;

/** The unreadable records of these kinds. */
export function filterUnreadable(
  { unreadable = [] }: UnreadableRecords,
  ...kinds: readonly RecordKind[]
): readonly UnreadableRecord[] {
  return unreadable.filter(({ kind }) => kinds.includes(kind));
}

export const VOLUME_RECORD_KINDS = ['disks', 'diskOrders'] as const satisfies readonly RecordKind[];

/** The kinds of records that a recovery or a restore of the Swarm needs. */
export const RECOVERY_RECORD_KINDS = [
  'recovery',
  'genesis',
  'launches',
  'missingVolumes',
  ...VOLUME_RECORD_KINDS,
] as const;

/** The volumes for which the record of the disk, or of an operator's request, is unreadable. */
export function unreadableVolumes(records: UnreadableRecords): readonly string[] {
  return [...new Set(filterUnreadable(records, ...VOLUME_RECORD_KINDS).flatMap(({ id }) => id ?? []))];
}

/** True if an unreadable record may say that the controller is paused, or that the cluster is being deleted. */
export function mustStop({ unreadable = [] }: UnreadableRecords): boolean {
  return unreadable.some(({ kind }) => IF_UNREADABLE[kind] === 'stop');
}

export function describeUnreadable({ key, found }: Pick<UnreadableRecord, 'key' | 'found'>): string {
  return `the item ${key} in the cluster's table is unreadable (${found})`;
}
