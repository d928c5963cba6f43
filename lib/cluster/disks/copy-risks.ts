// What can keep the backups of disks from reaching the Region of `copyTo`. `cdk deploy` and `doctor` use the same words.
import { copyRegionOf } from '../../spec/settings/disk-backup.ts';
import type { DiskBackupSpec } from '../../spec/spec.ts';

export interface CopyRisk {
  readonly what: string;
  readonly remedy: string;
}

/**
 * How many snapshots AWS copies to one Region at a time.
 * Source: https://docs.aws.amazon.com/ebs/latest/userguide/ebs-copy-snapshot.html
 */
export const MAX_CONCURRENT_COPIES = 20;

/**
 * Warns that backups can't be copied, because the AWS account is denied access to the Region that should get the copies
 * (`copyTo`). `reason` is the error in AWS's own words.
 */
export function describeDeniedRegion(region: string, reason: string): CopyRisk {
  return {
    what:
      `this account may not use EC2 in ${region}, the Region of volumes.backup.copyTo (${reason}). No copy can arrive ` +
      'there, and a refused copy can make AWS stop all backups of disks',
    remedy:
      "Enable that Region, or have your organisation allow it. Accounts from AWS's new sign-up can use only one " +
      'Region. Otherwise change or remove `copyTo` in swarm.yaml, and run `npx cdk deploy`.',
  };
}

/** Warns if there are more disks than AWS copies at once, because all disks are due at the same time. */
export function findTooManyCopies(
  backup: DiskBackupSpec | undefined,
  ownRegion: string,
  diskCount: number,
): CopyRisk | undefined {
  const region = copyRegionOf(backup, ownRegion);
  if (region === undefined || diskCount <= MAX_CONCURRENT_COPIES) return undefined;
  return {
    what:
      `${diskCount} disks are copied to ${region} at the same time, but AWS accepts only ${MAX_CONCURRENT_COPIES} ` +
      'copies at a time in a Region, so some disks may get no copy',
    remedy: 'Check the copies with `everswarm volumes`. Use fewer disks, or ask AWS Support for a higher limit.',
  };
}
