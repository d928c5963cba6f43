/**
 * Recognises a `volumes restore` that repeats an earlier one, for example after that command was killed. A second
 * restore would take away what the services have written since the first.
 */

import { DAY } from '../../../base/time.ts';
import { diskById, volumeSubject } from '../../../cluster/disks/disks.ts';
import type { DiskOrder, DiskRecord } from '../../../cluster/disks/records.ts';
import type { EbsVolumeSeen } from '../../../cluster/seen/observation.ts';
import { openOrder } from '../../../operate/disks/disk-orders.ts';
import { type DiskSituation, diskRecordOf, newestBackup } from '../../../operate/disks/disk-situation.ts';
import { logDecision, type Operator } from '../../../operate/operator.ts';
import type { EarlierOrders } from './proposal.ts';
import type { RestoreRequest } from './propose-restore.ts';

export interface RepeatableRestore extends Pick<RestoreRequest, 'volume' | 'backup' | 'disk' | 'to'> {
  /** The other volume whose data is copied. @default none */
  readonly from?: string | undefined;
  /** The person wants the backup's data even if the volume's disk was made from that backup. */
  readonly again: boolean;
  /** The result of `hasUnseenEnd`. @default false */
  readonly hasUnseenEnd?: boolean;
}

/** The name of the event which records that a `volumes restore` has ended normally, and was not interrupted. */
const SEEN_END = 'restore-reported';
/** After this time, a command is a new request even if nobody has seen the previous restore end. */
const MAX_RETRY_DELAY = DAY;
const MAX_EVENTS = 10_000;

/**
 * Whether the volume's last restore has asked for the newest data of `newestOf` too, and its command has ended early.
 * The disk can't show that a request repeats such a restore, because there may be a newer backup by now.
 */
export async function hasUnseenEnd(
  { store }: Pick<Operator, 'store'>,
  { cluster }: DiskSituation,
  { volume, newestOf }: { readonly volume: string; readonly newestOf: string },
): Promise<boolean> {
  const record = diskRecordOf(cluster, volume);
  const { doneOrder = 0 } = record ?? {};
  if (record?.newestOf !== newestOf || cluster.now - doneOrder >= MAX_RETRY_DELAY) return false;
  const events = await store.events(MAX_EVENTS, doneOrder);
  return !events.some(({ name, subject }) => name === SEEN_END && subject === volumeSubject(volume));
}

/** Records that the person has got the result of a restore, so that the same command is a new request from now on. */
export function recordSeenEnd(operator: Operator, volume: string): Promise<void> {
  const reason = `the command that restores ${volume} has ended without an error`;
  return logDecision(operator, { name: SEEN_END, subject: volumeSubject(volume), reason });
}

/** @returns the open order that does what the request asks for, no order if that is done, or `undefined` if it is new */
export function findEarlierRestore(situation: DiskSituation, request: RepeatableRestore): EarlierOrders | undefined {
  const { volume, to } = request;
  const order = openOrder(situation.cluster.records, volume);
  if (order === undefined) {
    const result = describeFinishedRestore(situation, request);
    return result === undefined ? undefined : { joined: [], result };
  }
  if (order.what !== 'restore' && order.what !== 'adopt') return undefined;
  if ((to ?? order.home) !== order.home || !hasSameSource(situation, request, order)) return undefined;
  const source = order.what === 'restore' ? order.snapshotId : order.diskId;
  return { joined: [order], result: `${volume} has the data of ${source}, at ${order.home}.` };
}

function hasSameSource(
  situation: DiskSituation,
  { volume, backup, disk, from }: RepeatableRestore,
  order: Extract<DiskOrder, { readonly what: 'restore' | 'adopt' }>,
): boolean {
  if (order.what === 'restore') {
    if (disk !== undefined || order.copyOf !== from) return false;
    // A copy without `--backup` takes a new snapshot each time, so any copy of that volume is the same request.
    if (from !== undefined && backup === undefined) return true;
    return order.snapshotId === (backup ?? newestBackup(situation, volume)?.id);
  }
  if (disk !== undefined) return order.diskId === disk;
  // The backup of another cluster becomes a disk before the order is given.
  if (backup !== undefined) return diskById(situation.cluster, order.diskId)?.snapshotId === backup;
  // Without options, a volume that has no disk gets the disk that an earlier deployment has left.
  return from === undefined && (diskRecordOf(situation.cluster, volume)?.diskId ?? order.diskId) === order.diskId;
}

function describeFinishedRestore(situation: DiskSituation, request: RepeatableRestore): string | undefined {
  const { volume, disk, to, again } = request;
  const record = diskRecordOf(situation.cluster, volume);
  const present = diskById(situation.cluster, record?.diskId);
  if (record === undefined || present === undefined || (to ?? record.home) !== record.home) return undefined;
  if (present.state === 'error' || present.mark !== undefined) return undefined;
  if (disk !== undefined) return disk === present.id ? `${volume} has the disk ${disk} already.` : undefined;

  // A fault since the last restore is a reason of its own to restore the same backup.
  const hasFailed = record.suspectPeriods?.some(({ diskId }) => diskId === present.id);
  if (again || hasFailed) return undefined;
  const restored = describeRestoredBackup(situation, request, { record, present });
  if (restored !== undefined || !request.hasUnseenEnd) return restored;
  return (
    `an interrupted run of this command has restored ${volume} already, from ${present.snapshotId ?? present.id}. ` +
    'To restore it once more and lose what was written since, add --again.'
  );
}

function describeRestoredBackup(
  situation: DiskSituation,
  { volume, backup, from }: RepeatableRestore,
  { record, present }: { readonly record: DiskRecord; readonly present: EbsVolumeSeen },
): string | undefined {
  const newest = backup === undefined && from === undefined ? newestBackup(situation, volume) : undefined;
  const id = backup ?? newest?.id;
  if (id === undefined) return undefined;
  const remedy = `To return to ${id} and lose what was written since, add --again.`;
  if (present.snapshotId === id) return `${volume} has been restored from ${id} already. ${remedy}`;
  const isDiskNewer = newest !== undefined && record.isAdopted === true && newest.takenAt < (record.doneOrder ?? 0);
  return isDiskNewer ? `${volume} has been restored from the disk ${present.id} already. ${remedy}` : undefined;
}
