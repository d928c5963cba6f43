import { deleteDisk, retireSnapshots } from '../../../aws/ec2/disk-deletion.ts';
import { isCurrentBackup, readDiskSnapshots } from '../../../aws/ec2/disk-snapshots.ts';
import { takeDiskSnapshot } from '../../../aws/ec2/take-disk-snapshot.ts';
import { errorCode, isNotFound, isUnauthorized } from '../../../aws/errors.ts';
import { volumeSubject } from '../../../cluster/disks/disks.ts';
import { VOLUME_RECORD_KINDS } from '../../../cluster/unreadable.ts';
import { wakeController } from '../../../operate/change/proposal.ts';
import { openOrder } from '../../../operate/disks/disk-orders.ts';
import { diskRecordOf } from '../../../operate/disks/disk-situation.ts';
import { OperateError, refuseUnreadable } from '../../../operate/errors.ts';
import { logDecision, type Operator } from '../../../operate/operator.ts';
import { loadSpecAndRecords } from '../../../operate/situation.ts';
import { chooseBackupsToRetire, type VolumeDeletion } from './propose-deletion.ts';
import { awaitSnapshots, type SnapshotWatcher, takeSnapshot } from './take-snapshots.ts';

/** How many snapshots are tagged in one request. AWS recommends fewer than the 1,000 IDs that CreateTags takes. */
const IDS_PER_CALL = 200;

const LAST = { kind: 'last' } as const;

/**
 * Asks EC2 with dry runs whether this person may take each step of a deletion. It changes nothing.
 * @throws OperateError `MayNotDelete`; AWS's errors
 */
export async function checkDeletionRights(
  { aws: { ec2 }, cluster }: Operator,
  { volume, disks, backups }: VolumeDeletion,
): Promise<void> {
  const dryRun = { DryRun: true } as const;
  const [backup] = backups;
  const denied = new Set<string>();
  const attempt = async (action: string, request: Promise<unknown>) => {
    try {
      await request;
    } catch (error) {
      if (isUnauthorized(error)) denied.add(action);
      else if (errorCode(error) !== 'DryRunOperation') throw error;
    }
  };
  for (const { id } of disks) {
    await attempt('ec2:DeleteVolume', deleteDisk(ec2, id, dryRun));
    await attempt('ec2:CreateSnapshot with tags', takeDiskSnapshot(ec2, { cluster, volume, id }, LAST, dryRun));
  }
  if (backup !== undefined) await attempt('ec2:CreateTags', retireSnapshots(ec2, [backup.id], dryRun));
  if (denied.size === 0) return;
  throw new OperateError(
    'MayNotDelete',
    `permission denied: your AWS credentials don't allow ${[...denied].join(', ')}. Nothing changed`,
    "Only a person deletes a disk. Use an administrator's credentials, or those with `swarm.grantDeleteVolumes()`.",
  );
}

/**
 * Takes a last snapshot of each disk that the controller has detached, frees the volume's name, and deletes the disks.
 * A pending snapshot can still fail, so no disk is deleted before all are complete. A second run takes new snapshots,
 * because a service may have used a disk in between. They store only what has changed.
 * @returns ids of the last snapshots, in the order of the disks; `undefined` if the watcher gave up before a disk was
 * deleted
 * @throws OperateError `UnfitDisk`, `VolumeInUse`; AWS's errors
 */
export async function deleteDisks(
  operator: Operator,
  deletion: VolumeDeletion,
  watcher: SnapshotWatcher,
): Promise<readonly string[] | undefined> {
  const { volume, disks, backups, isWhole, isLost } = deletion;
  // A volume whose disk is lost may have neither disks nor backups left, and then there is nothing to delete.
  // `refuseReusedVolume` must not run in that case: an interrupted `volumes delete` may have left a request for the
  // controller, which that check would mistake for a new use of the volume.
  if (isLost && disks.length + backups.length === 0) return [];
  const lastSnapshots: string[] = [];
  for (const { id } of disks) {
    await refuseReusedVolume(operator, deletion);
    const snapshotId = await takeSnapshot(operator, { volume, id, kind: 'last' }, watcher);
    if (snapshotId === undefined) return undefined;
    watcher.tell(`taking ${snapshotId}, the last snapshot of ${id}`);
    lastSnapshots.push(snapshotId);
  }
  if (!(await awaitSnapshots(operator, { volume, ids: lastSnapshots, ifFailed: 'no disk was deleted' }, watcher)))
    return undefined;
  await refuseReusedVolume(operator, deletion);
  if (isWhole) await retireBackups(operator, deletion);
  for (const [index, { id }] of disks.entries()) {
    try {
      await deleteDisk(operator.aws.ec2, id);
    } catch (error) {
      // "Not found" counts as deleted, because the AWS SDK repeats a request whose answer was lost, and the first
      // request may have deleted the disk.
      if (!isNotFound(error)) throw error;
    }
    const reason = `deleted ${id}; its last snapshot is ${lastSnapshots[index]}`;
    await logDecision(operator, { name: 'delete-disk', subject: volumeSubject(volume), reason });
    watcher.tell(`deleted ${id}`);
  }
  if (deletion.isAwaited) await wakeController(operator);
  return lastSnapshots;
}

/**
 * Refuses to continue if the volume is in use again. A snapshot can take hours, and meanwhile somebody may restore the
 * volume, or deploy a service with it.
 */
async function refuseReusedVolume(
  operator: Operator,
  { volume, disks, isWhole, isAwaited }: VolumeDeletion,
): Promise<void> {
  const stored = await loadSpecAndRecords(operator);
  refuseUnreadable(stored.records, VOLUME_RECORD_KINDS, volume);
  const record = diskRecordOf(stored, volume);
  const order = openOrder(stored.records, volume);
  const diskIdsInUse = [record?.diskId, record?.change?.diskId, order?.what === 'adopt' ? order.diskId : undefined];
  const isVolumeUsedAgain = order !== undefined || (record !== undefined && !(isAwaited && record.state === 'wanted'));
  if (!(isWhole && isVolumeUsedAgain) && disks.every(({ id }) => !diskIdsInUse.includes(id))) return;
  const problem = `somebody has begun to use ${volume} again, so no disk was deleted`;
  throw new OperateError('VolumeInUse', problem, `See \`everswarm volumes ${volume}\`.`);
}

/**
 * Tags a deleted volume's backups as retired, so that they no longer count for a new volume with its name. It lists the
 * backups again, because Data Lifecycle Manager may have taken another one.
 */
async function retireBackups({ aws: { ec2 }, cluster }: Operator, deletion: VolumeDeletion): Promise<void> {
  const currentBackups = (await readDiskSnapshots(ec2, cluster, deletion.volume)).filter(isCurrentBackup);
  const ids = chooseBackupsToRetire(currentBackups, deletion).map(({ id }) => id);
  for (let from = 0; from < ids.length; from += IDS_PER_CALL) {
    await retireSnapshots(ec2, ids.slice(from, from + IDS_PER_CALL));
  }
}
