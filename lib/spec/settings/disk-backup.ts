import type * as z from 'zod';
import { patternSchema, wholeNumberSchema } from '../read/fields.ts';
import type { SpecPath, SpecProblems } from '../read/problems.ts';
import { readFields } from '../read/read-fields.ts';
import type { BackupSpec, DiskBackupSpec } from '../spec.ts';
import { type BACKUP, BACKUP_FIELDS, backupIntervalHours, DEFAULT_BACKUP } from './backup.ts';

/**
 * The minimum days for which a backup is locked against deletion, or its copy in another Region is kept. With only one
 * day, the protection could end before the next backup exists.
 */
const MIN_DAYS = 2;

export const DISK_BACKUP_FIELDS = {
  ...BACKUP_FIELDS,
  hourly: wholeNumberSchema(1, 1000, ' (how many hourly backups stay, such as 24), or no `hourly`'),
  lock: patternSchema(
    /^([2-9]|[1-9]\d)d$/,
    'the days for which no user can delete a backup, from 2d to 99d, or no `lock`',
  ),
  copyTo: patternSchema(
    /^[a-z]{2,4}(-[a-z]+)?-(central|east|west|(north|south)(east|west)?)-[1-9]\d?$/,
    'the name of one AWS Region, such as eu-west-1, or no `copyTo`',
  ),
};
const PATH: SpecPath = ['volumes', 'backup'];

export function readDiskBackup(value: z.output<typeof BACKUP>, problems: SpecProblems): DiskBackupSpec | 'none' {
  if (value === 'none') return value;
  const problemsBefore = problems.all.length;
  const backup = { ...DEFAULT_BACKUP, ...readFields(DISK_BACKUP_FIELDS, [], value, PATH, problems) };
  // Skip the checks that compare the backup settings with each other if one of the settings is invalid. That setting
  // has been replaced by its default, so the advice would be about a value that the user didn't write.
  if (problems.all.length > problemsBefore) return backup;
  if (backup.hourly !== undefined && backupIntervalHours(backup) === 1) {
    problems.add([...PATH, 'hourly'], backup.hourly, 'adds nothing to `every: 1h`', '`every: 24h`, or no `hourly`');
  }
  checkLock(backup, problems);
  return backup;
}

/**
 * Refuses a deletion lock that lasts longer than the backup is kept. Data Lifecycle Manager never deletes a snapshot
 * that is still locked when it expires.
 */
function checkLock(backup: DiskBackupSpec, problems: SpecProblems): void {
  const days = lockDaysOf(backup);
  const longest = Math.floor(computeBackupRetentionDays(backup)) - 1;
  if (days === undefined || days <= longest) return;
  const { every, keep, lock } = backup;
  const enough = ((days + 1) * 24) / backupIntervalHours(backup);
  const keepLonger = BACKUP_FIELDS.keep.safeParse(enough).success ? `\`keep: ${enough}\`` : 'a longer `every`';
  problems.add(
    [...PATH, 'lock'],
    lock,
    `must end a day before its backup expires (every: ${every}, keep: ${keep}), or AWS never deletes that backup`,
    longest < MIN_DAYS ? keepLonger : `\`lock: ${longest}d\`, or ${keepLonger}`,
  );
}

/** The number of days for which a backup is kept while its disk gets new backups. The result may be a fraction. */
export function computeBackupRetentionDays(backup: BackupSpec): number {
  return (backup.keep * backupIntervalHours(backup)) / 24;
}

/** The number of days for which backups are locked, or `undefined` if they are not locked. */
export function lockDaysOf(backup: DiskBackupSpec | undefined): number | undefined {
  return backup?.lock === undefined ? undefined : Number.parseInt(backup.lock, 10);
}

/**
 * The number of days for which backups' copies in another Region are kept: as long as the backups themselves. It is
 * given in days, because AWS expires copies only by age.
 */
export function computeCopyRetentionDays(backup: BackupSpec): number {
  return Math.max(MIN_DAYS, Math.ceil(computeBackupRetentionDays(backup)));
}

/**
 * The Region that gets copies of backups. Returns `undefined` if `copyTo` is the cluster's own Region, as it is after
 * the cluster was rebuilt there from the copies.
 */
export function copyRegionOf(backup: DiskBackupSpec | undefined, ownRegion: string): string | undefined {
  return backup?.copyTo === ownRegion ? undefined : backup?.copyTo;
}

/**
 * Warns if `copyTo`, the Region for copies of backups, is the cluster's own Region. This is no error, because an error
 * would prevent rebuilding the cluster in that Region after a disaster.
 */
export function describeOwnRegionRisk(
  backup: DiskBackupSpec | undefined,
  ownRegion: string | undefined,
): string | undefined {
  if (ownRegion === undefined || backup?.copyTo !== ownRegion) return undefined;
  return (
    `volumes.backup.copyTo is ${ownRegion}, the cluster's own Region, so nothing is copied. ` +
    'That is expected while you rescue a cluster into this Region. Afterwards, name another Region.'
  );
}
