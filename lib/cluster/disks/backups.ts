/** Judges the backups of disks, for the controller and the commands. */

import { DAY, HOUR, type Timestamp } from '../../base/time.ts';
import { backupIntervalHours } from '../../spec/settings/backup.ts';
import { computeBackupRetentionDays, computeCopyRetentionDays, lockDaysOf } from '../../spec/settings/disk-backup.ts';
import { diskBackupOf } from '../../spec/settings/disks.ts';
import type { BackupSpec, CommittedSpec, DiskBackupSpec } from '../../spec/spec.ts';
import type { BackupSummary } from './backup-records.ts';

export interface DiskBackup {
  readonly id: string;
  /** The volume's name in Docker. */
  readonly volume: string;
  /** The ID of the EBS volume that was backed up. In a copy from another Region, this ID is meaningless. */
  readonly volumeId: string | undefined;
  /** The Data Lifecycle Manager policy and schedule that took the backup. */
  readonly schedule: string | undefined;
  /**
   * Where the backup comes from: `daily` is the regular schedule (the setting `every`), a `copy` comes from another
   * Region, and `other` from no schedule of Everswarm.
   */
  readonly kind: 'daily' | 'hourly' | 'copy' | 'other';
  /** When the backup began. For a copy this is when the copying began, so the copy's data is older. */
  readonly takenAt: Timestamp;
  readonly state: 'pending' | 'completed' | 'error';
  readonly kmsKeyId?: string | undefined;
  /** When AWS will delete the backup. AWS only reports this for snapshots that expire by age. */
  readonly expiresAt?: Timestamp | undefined;
  /** When the backup's lock ends. @default the backup is not locked */
  readonly lockedUntil?: Timestamp;
  /** True if an administrator can remove the backup's lock. The controller never sets such a lock. */
  readonly canBeUnlocked?: true;
}

export interface RegionBackups {
  readonly region: string;
  /** The backups in the Region, the newest first, or `undefined` if the Region didn't list them. */
  readonly backups: readonly DiskBackup[] | undefined;
  /**
   * The error that kept the Region from listing its backups. If `backups` is set, only the listing of their locks has
   * failed.
   */
  readonly unknown?: string;
  /**
   * Set if the Region has refused to list its backups for lack of permission. With `account`, the whole AWS account may
   * not use the Region. With `caller`, perhaps only the calling IAM user or role lacks the permission.
   */
  readonly deniedTo?: 'account' | 'caller';
}

export interface DiskBackups {
  readonly here: RegionBackups;
  /** The copies in the Region of `copyTo`. @default the cluster copies no backups */
  readonly copies?: RegionBackups | undefined;
}

export function summarizeBackups({ here, copies }: DiskBackups, volume: string): BackupSummary {
  const listVolumeBackups = ({ backups = [] }: RegionBackups) =>
    backups.filter((backup) => backup.volume === volume && backup.state !== 'error');
  const dailies = listVolumeBackups(here).filter(({ kind }) => kind === 'daily');
  const summary = { daily: dailies[0]?.takenAt, lockedUntil: findLastLockEnd(listVolumeBackups(here)) };
  if (copies === undefined) return summary;
  const newest = listVolumeBackups(copies).find(({ state }) => state === 'completed');
  // AWS doesn't say which backup a copy was made from, so the newest backup before the copy is assumed.
  const source = newest && dailies.find(({ takenAt }) => takenAt <= newest.takenAt);
  const { region, unknown } = copies;
  const copy = {
    region,
    takenAt: (source ?? newest)?.takenAt,
    lockedUntil: findLastLockEnd(listVolumeBackups(copies)),
    unknown,
  };
  return { ...summary, copy };
}

function findLastLockEnd(backups: readonly DiskBackup[]): number | undefined {
  const ends = backups.flatMap(({ lockedUntil, canBeUnlocked }) => (canBeUnlocked ? [] : (lockedUntil ?? [])));
  return ends.length === 0 ? undefined : Math.max(...ends);
}

/** Returns when a backup schedule is due for the nth time after a moment. Schedules count from midnight UTC. */
export function computeNextBackupTime(time: number, declared: Pick<BackupSpec, 'every'>, nth = 1): number {
  const interval = backupIntervalHours(declared) * HOUR;
  return (Math.floor(time / interval) + nth) * interval;
}

/**
 * Groups backups by disk and schedule, because AWS applies its retention to each such series. The newest comes first.
 */
function groupIntoSeries(backups: readonly DiskBackup[]): readonly (readonly DiskBackup[])[] {
  const scheduled = backups.filter(({ kind }) => kind !== 'other');
  const keyOf = ({ kind, volume, volumeId, schedule }: DiskBackup) =>
    kind === 'copy' ? volume : `${volume} ${volumeId} ${schedule}`;
  return [...Map.groupBy(scheduled, keyOf).values()];
}

/** The earliest time at which AWS deletes a daily backup or a copy. */
function predictDeletion(backup: DiskBackup, series: readonly DiskBackup[], declared: BackupSpec): number {
  if (backup.kind === 'copy') return backup.expiresAt ?? backup.takenAt + computeCopyRetentionDays(declared) * DAY;
  const [newest = backup] = series;
  return computeNextBackupTime(newest.takenAt, declared, Math.max(1, declared.keep - series.indexOf(backup)));
}

export interface MissingLock {
  readonly backup: DiskBackup;
  /** For how many days from now the backup should be locked. */
  readonly days: number;
}

/**
 * Finds the backups that should have a lock that no user can remove but lack it, the newest first. AWS locks for whole
 * days from now, so a lock ends within half a day of its declared end. Pending backups are skipped, because their locks
 * would begin at an unknown time.
 */
export function findMissingLocks(backups: readonly DiskBackup[], declared: DiskBackupSpec, now: number): MissingLock[] {
  const longest = lockDaysOf(declared);
  if (longest === undefined) return [];
  const missing = groupIntoSeries(backups).flatMap((series) =>
    series.flatMap((backup) => {
      const isLocked = backup.lockedUntil !== undefined && !backup.canBeUnlocked;
      if (isLocked || backup.state !== 'completed') return [];
      const end = Math.min(backup.takenAt + longest * DAY, predictDeletion(backup, series, declared) - DAY);
      const days = Math.min(longest, Math.round((end - now) / DAY));
      return days < 1 ? [] : [{ backup, days }];
    }),
  );
  return missing.sort((a, b) => b.backup.takenAt - a.backup.takenAt);
}

/** A snapshot that AWS will never delete, so that it costs money until a person deletes it. */
export interface AbandonedBackup extends Pick<DiskBackup, 'id' | 'volume' | 'lockedUntil'> {
  readonly region: string;
  /** Why AWS won't delete the backup, as a clause that fits after "because" for one backup or several. */
  readonly why: string;
}

interface CurrentSpec {
  readonly committed: Pick<CommittedSpec, 'spec' | 'committedAt'>;
  readonly now: number;
}

/**
 * Finds the backups that AWS will never delete. People delete what this function names, so it leaves out copies that
 * came from another Region, and each volume's newest complete backup in each Region unless that is locked.
 */
export function findAbandonedBackups({ here, copies }: DiskBackups, cluster: CurrentSpec): readonly AbandonedBackup[] {
  const originals = { ...here, backups: here.backups?.filter(({ kind }) => kind !== 'copy') };
  return [originals, ...(copies === undefined ? [] : [copies])].flatMap(({ region, backups = [] }) => {
    const complete = backups.filter(({ state }) => state === 'completed');
    return [...Map.groupBy(complete, ({ volume }) => volume).values()].flatMap((ofVolume) =>
      findAbandonedOfVolume(ofVolume, cluster).map((abandoned) => ({ ...abandoned, region })),
    );
  });
}

function findAbandonedOfVolume(
  backups: readonly DiskBackup[],
  cluster: CurrentSpec,
): Omit<AbandonedBackup, 'region'>[] {
  return groupIntoSeries(backups).flatMap((series) => {
    const isFormer = series[0] !== backups.find(({ kind }) => kind === series[0]?.kind);
    return series.flatMap((backup) => {
      const { id, volume, lockedUntil } = backup;
      const isSpared = backup === backups[0] && lockedUntil === undefined;
      const why = isSpared ? undefined : explainAbandonment(backup, { series, isFormer }, cluster);
      return why === undefined ? [] : [{ id, volume, why, ...(lockedUntil !== undefined && { lockedUntil }) }];
    });
  });
}

/**
 * Says why AWS will never delete a backup, or returns `undefined` if AWS will. `isFormer` is true if the disk or the
 * backup policy has been replaced since, so that the backup's series has ended.
 */
function explainAbandonment(
  backup: DiskBackup,
  { series, isFormer }: { readonly series: readonly DiskBackup[]; readonly isFormer: boolean },
  { committed, now }: CurrentSpec,
): string | undefined {
  const { kind, takenAt, lockedUntil = 0 } = backup;
  const declared = diskBackupOf(committed.spec);
  const kept = kind === 'hourly' ? declared?.hourly : declared?.keep;
  if (declared === undefined || kept === undefined) return 'swarm.yaml no longer has the schedule';
  if (isFormer) {
    const isExpired = now - takenAt > computeBackupRetentionDays(declared) * DAY;
    return isExpired ? 'the disk or the policy was replaced' : undefined;
  }
  const deletion = predictDeletion(backup, series, kind === 'hourly' ? { every: '1h', keep: kept } : declared);
  if (lockedUntil > deletion) return 'the lock ends after the expiry';
  // The newer backups of the same disk and schedule. Only those over an hour old count, because AWS applies a lowered
  // `keep` only with the next backup, and deletes slowly.
  const newer = series.slice(0, series.indexOf(backup)).filter((newerBackup) => now - newerBackup.takenAt > HOUR);
  const isSurplus = newer.length >= kept && newer.some((newerBackup) => newerBackup.takenAt > committed.committedAt);
  const isOverdue = kind === 'copy' ? now - deletion > DAY : isSurplus;
  return isOverdue ? 'the expiry has passed, perhaps during a lock' : undefined;
}
