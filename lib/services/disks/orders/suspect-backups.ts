import type { DiskSnapshot } from '../../../aws/ec2/disk-snapshots.ts';
import { shortList } from '../../../base/text/few.ts';
import { judgeSnapshot } from '../../../cluster/disks/suspect-snapshots.ts';
import { type DiskSituation, diskRecordOf } from '../../../operate/disks/disk-situation.ts';
import { OperateError } from '../../../operate/errors.ts';

/** The complete snapshots of a volume that may hold the damage of a failed disk, the newest first. */
function findPossiblyDamagedSnapshots({ cluster, snapshots }: DiskSituation, volume: string): readonly DiskSnapshot[] {
  const record = diskRecordOf(cluster, volume);
  const complete = snapshots.filter((snapshot) => snapshot.volume === volume && snapshot.state === 'completed');
  return complete.filter((snapshot) => snapshot.isOfFailedDisk || judgeSnapshot(snapshot, record) !== 'sound');
}

/** Warns if the chosen backup may be damaged, and names the newer snapshots that were passed over for that reason. */
export function warnOfDamagedSnapshots(situation: DiskSituation, chosen: DiskSnapshot): readonly string[] {
  const suspects = findPossiblyDamagedSnapshots(situation, chosen.volume);
  if (suspects.some(({ id }) => id === chosen.id)) {
    return [
      `${chosen.id} was taken around a fault of its disk, so it may hold the damage. ` +
        'The file system check before the first mount may then discard files.',
    ];
  }
  const newer = suspects.filter(({ takenAt }) => takenAt > chosen.takenAt).map(({ id }) => id);
  if (newer.length === 0) return [];
  return [
    `These snapshots are newer, but may be damaged, because they were taken around a fault of the disk: ` +
      `${shortList(newer)}. To restore one anyway, name it with --backup.`,
  ];
}

/**
 * Throws an error that explains why a volume has no backup to restore, if its snapshots were taken around a fault of
 * its disk and so may be damaged (suspect).
 * @throws OperateError `NoBackup` if the volume has such snapshots
 */
export function refuseOnlyDamagedSnapshots(situation: DiskSituation, volume: string): void {
  const suspects = findPossiblyDamagedSnapshots(situation, volume).map(({ id }) => id);
  if (suspects.length === 0) return;
  throw new OperateError(
    'NoBackup',
    `${volume} has no complete backup from before the fault of its disk`,
    `These snapshots may hold the damage: ${shortList(suspects)}. To restore one anyway, name it with --backup.`,
  );
}
