import type { DiskSnapshot } from '../../aws/ec2/disk-snapshots.ts';

type BackupOrigin = Pick<DiskSnapshot, 'takenAt' | 'takenIn'>;

/** Whether another Region than that of this zone took a backup. Its time is then that of the copying. */
export function isFromElsewhere({ takenIn }: BackupOrigin, zone: string): boolean {
  return takenIn !== undefined && !zone.startsWith(takenIn);
}

/** A copy that came after a disk was made. The disk may then be left from a rehearsal, and have older data. */
export function laterCopy<T extends BackupOrigin>(
  backups: readonly T[],
  { zone, createdAt = 0 }: { readonly zone: string; readonly createdAt?: number | undefined },
): T | undefined {
  return backups.find((one) => isFromElsewhere(one, zone) && one.takenAt > createdAt);
}
