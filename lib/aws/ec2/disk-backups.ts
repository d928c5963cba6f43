/** Reads the backups of disks with their locks and copies. `cluster/disks/backups.ts` judges them. */

import type { EC2Client } from '@aws-sdk/client-ec2';
import type { DiskBackup, DiskBackups, RegionBackups } from '../../cluster/disks/backups.ts';
import { copyRegionOf } from '../../spec/settings/disk-backup.ts';
import { diskBackupOf } from '../../spec/settings/disks.ts';
import type { ClusterSpec } from '../../spec/spec.ts';
import type { AwsClients } from '../clients.ts';
import type { DiskSnapshot } from './disk-snapshots.ts';
import { describeAwsError, readBackupCopies, selectRegionBackups } from './list-backups.ts';
import { readLocks } from './snapshot-locks.ts';

/**
 * Reads the backups of a cluster's disks, with their locks and their copies in another Region. Whatever AWS refuses or
 * doesn't answer is reported as unknown, and not thrown.
 * @param snapshots the snapshots in the cluster's own Region, from `readDiskSnapshots`
 */
export async function readDiskBackups(
  aws: Pick<AwsClients, 'ec2' | 'ec2In'>,
  spec: ClusterSpec,
  snapshots: readonly DiskSnapshot[],
): Promise<DiskBackups> {
  const region = await aws.ec2.config.region();
  const copyRegion = copyRegionOf(diskBackupOf(spec), region);
  const readCopiesIn = async (other: string) => {
    const ec2 = aws.ec2In(other);
    return await withLocks(ec2, await readBackupCopies(ec2, spec.cluster, region), spec);
  };
  const [here, copies] = await Promise.all([
    withLocks(aws.ec2, selectRegionBackups(region, snapshots), spec),
    copyRegion === undefined ? undefined : readCopiesIn(copyRegion),
  ]);
  return { here, copies };
}

/**
 * Adds to each backup until when its EBS snapshot is locked. Locks are read even if `swarm.yaml` doesn't set `lock`,
 * because they can outlast that setting. In that case a failed read is ignored, because the caller may lack the right
 * to read locks.
 */
export async function withLocks(
  ec2: EC2Client,
  regionBackups: RegionBackups,
  spec: ClusterSpec,
): Promise<RegionBackups> {
  if (regionBackups.backups === undefined || regionBackups.backups.length === 0) return regionBackups;
  try {
    const locks = await readLocks(ec2);
    const backups = regionBackups.backups.map((backup): DiskBackup => {
      const lock = locks.get(backup.id);
      if (lock === undefined) return backup;
      return { ...backup, lockedUntil: lock.until, ...(!lock.isCompliance && { canBeUnlocked: true }) };
    });
    return { ...regionBackups, backups };
  } catch (error) {
    const unknown = describeAwsError(error);
    return diskBackupOf(spec)?.lock === undefined ? regionBackups : { ...regionBackups, unknown };
  }
}
