/**
 * Lists the backups of services' disks, without reading which snapshots are locked against deletion. So the functions
 * here need no IAM permission but `ec2:DescribeSnapshots`.
 */

import type { EC2Client } from '@aws-sdk/client-ec2';
import { BACKUP_SCHEDULES } from '../../base/names.ts';
import type { DiskBackup, RegionBackups } from '../../cluster/disks/backups.ts';
import { classifyRegionDenial, errorCode, errorMessage, isAwsError } from '../errors.ts';
import { type DiskSnapshot, isCurrentBackup, readDiskSnapshots } from './disk-snapshots.ts';

/**
 * Selects the snapshots of a Region that are backups of existing volumes, and classifies each as daily, hourly, a copy
 * or other. The result doesn't say which snapshots are locked.
 */
export function selectRegionBackups(region: string, snapshots: readonly DiskSnapshot[]): RegionBackups {
  return {
    region,
    backups: snapshots
      .filter(isCurrentBackup)
      .map((snapshot) => ({ ...snapshot, kind: classifyBackup(snapshot, region) })),
  };
}

function classifyBackup({ takenIn, schedule }: DiskSnapshot, region: string): DiskBackup['kind'] {
  if (takenIn !== undefined && takenIn !== region) return 'copy';
  if (schedule?.endsWith(`/${BACKUP_SCHEDULES.daily}`)) return 'daily';
  return schedule?.endsWith(`/${BACKUP_SCHEDULES.hourly}`) ? 'hourly' : 'other';
}

/**
 * Reads the backups that were copied from `sourceRegion` to the client's Region, without their locks. A cluster with
 * the same name in the client's Region has its own backups, which are left out.
 */
export async function readBackupCopies(ec2: EC2Client, cluster: string, sourceRegion: string): Promise<RegionBackups> {
  const region = await ec2.config.region();
  try {
    const copies = (await readDiskSnapshots(ec2, cluster)).filter(({ takenIn }) => takenIn === sourceRegion);
    return selectRegionBackups(region, copies);
  } catch (error) {
    const deniedTo = classifyRegionDenial(error);
    return { region, backups: undefined, unknown: describeAwsError(error), ...(deniedTo && { deniedTo }) };
  }
}

/** Describes an error of AWS by its code and message. Any other error is thrown again. */
export function describeAwsError(error: unknown): string {
  if (!isAwsError(error)) throw error;
  return `${errorCode(error)}: ${errorMessage(error)}`;
}
