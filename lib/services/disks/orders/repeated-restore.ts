/**
 * Recognises a `volumes restore` that repeats an earlier one, for example after that command was killed. A second
 * restore would take away what the services have written since the first.
 */

import { diskById } from '../../../cluster/disks/disks.ts';
import type { DiskOrder, DiskRecord } from '../../../cluster/disks/records.ts';
import type { EbsVolumeSeen } from '../../../cluster/seen/observation.ts';
import { openOrder } from '../../../operate/disks/disk-orders.ts';
import { type DiskSituation, diskRecordOf, newestBackup } from '../../../operate/disks/disk-situation.ts';
import type { EarlierOrders } from './proposal.ts';
import type { RestoreRequest } from './propose-restore.ts';

export interface RepeatableRestore extends Pick<RestoreRequest, 'volume' | 'backup' | 'disk' | 'to'> {
  /** The other volume whose data is copied. @default none */
  readonly from?: string | undefined;
  /** The person wants the backup's data even if the volume's disk was made from that backup. */
  readonly again: boolean;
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
  return again || hasFailed ? undefined : describeRestoredBackup(situation, request, { record, present });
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
