import { formatAge } from '../base/text/words.ts';
import { DAY, HOUR, type Timestamp } from '../base/time.ts';
import { backupIntervalHours, backupOf } from '../spec/settings/backup.ts';
import { DEFAULT_RELEASE_DAYS, diskBackupOf, releaseSnapshotDays } from '../spec/settings/disks.ts';
import type { BackupSpec, ClusterSpec, DiskBackupSpec } from '../spec/spec.ts';
import type { Cluster } from './cluster.ts';
import type { CheckedBackups } from './disks/backup-records.ts';
import { computeNextBackupTime } from './disks/backups.ts';
import { sortedLogicalIdsOf } from './groups/groups.ts';
import { LIMITS } from './limits.ts';
import type { Records } from './records.ts';
import { filterUnreadable } from './unreadable.ts';

/** A machine with a fixed IP address (logical ID) whose EBS volume has no recent enough backup. */
export interface OverdueBackup {
  readonly logicalId: string;
  readonly every: string;
  /** When the newest backup began, or `undefined` if there is no backup. */
  readonly newest: Timestamp | undefined;
}

/** True if the controller should check the backups now. */
export function isBackupCheckDue({ records: { backupCheck }, now }: Cluster): boolean {
  return backupCheck === undefined || now - backupCheck.at >= LIMITS.backupCheck;
}

/** Returns when a snapshot from before a release expires. It also expires if `swarm.yaml` has turned new ones off. */
export function releaseSnapshotExpiry(takenAt: number, spec: Pick<ClusterSpec, 'volumes'>): number {
  return takenAt + (releaseSnapshotDays(spec) ?? DEFAULT_RELEASE_DAYS) * DAY;
}

/** True if a pending request to restore a disk names the snapshot, or may name it because a request is unreadable. */
export function isSnapshotOrdered({ diskOrders, unreadable }: Records, id: string): boolean {
  if (filterUnreadable({ unreadable }, 'diskOrders').length > 0) return true;
  return [...(diskOrders?.values() ?? [])].some((order) => order.what === 'restore' && order.snapshotId === id);
}

export function findOverdueStateBackups(cluster: Cluster): readonly OverdueBackup[] {
  return cluster.groups.flatMap(({ spec }) =>
    sortedLogicalIdsOf(spec).flatMap((logicalId): OverdueBackup[] => {
      const late = findLateBackup(cluster, logicalId, backupOf(spec));
      return late === undefined ? [] : [{ logicalId, ...late }];
    }),
  );
}

/** A service's volume whose newest backup is too old. */
export interface OverdueDiskBackup extends Omit<OverdueBackup, 'logicalId'> {
  readonly volume: string;
}

export function findOverdueDiskBackups(cluster: Cluster): readonly OverdueDiskBackup[] {
  const backup = diskBackupOf(cluster.committed.spec);
  return [...(cluster.records.disks?.values() ?? [])].flatMap(({ volume, diskId }): OverdueDiskBackup[] => {
    const late = diskId === undefined ? undefined : findLateBackup(cluster, diskBackupKey(volume), backup);
    return late === undefined ? [] : [{ volume, ...late }];
  });
}

/** The key of a service's volume in `BackupCheck.volumes`. */
export function diskBackupKey(volume: string): string {
  return `volume:${volume}`;
}

/**
 * Says whether a volume's newest backup is overdue. Some delay is allowed, because Data Lifecycle Manager begins up to
 * an hour late and the controller checks once an hour.
 */
function findLateBackup(
  { records: { backupCheck }, now }: Cluster,
  key: string,
  backup: BackupSpec | undefined,
): Omit<OverdueBackup, 'logicalId'> | undefined {
  const checkedBackups = backupCheck?.volumes[key];
  if (backup === undefined || checkedBackups === undefined) return undefined;
  const isLate =
    now - (checkedBackups.newest ?? checkedBackups.since) > backupIntervalHours(backup) * HOUR + LIMITS.backupLate;
  return isLate ? { every: backup.every, newest: checkedBackups.newest } : undefined;
}

/** A backup setting (`hourly`, `lock` or `copyTo`) that is not met. It raises the same alarm as an overdue backup. */
export interface BackupTrouble {
  readonly volume: string;
  readonly kind: 'hourly' | 'daily' | 'lock' | 'copy';
  /** The trouble as a sentence without a full stop. */
  readonly what: string;
}

/** Returns a text that changes whenever the settings change that decide when backups and copies are due. */
export function fingerprintSchedules({ every, hourly, copyTo }: DiskBackupSpec): string {
  return [every, hourly && 'hourly', copyTo].filter(Boolean).join(' ');
}

/**
 * Finds the volumes whose backups don't meet a setting in `swarm.yaml` (`every`, `hourly`, `lock` or `copyTo`). A
 * volume without any recent backup is left out, because `findOverdueDiskBackups` reports it, and its locks and copies
 * are late for the same reason.
 */
export function findBackupTroubles(cluster: Cluster): readonly BackupTrouble[] {
  const { committed, records, now } = cluster;
  const declared = diskBackupOf(committed.spec);
  const check = records.backupCheck;
  if (declared === undefined || check === undefined) return [];
  return [...(records.disks?.values() ?? [])].flatMap(({ volume, diskId }) => {
    const key = diskBackupKey(volume);
    const checkedBackups = check.volumes[key];
    if (diskId === undefined || checkedBackups === undefined || findLateBackup(cluster, key, declared) !== undefined)
      return [];
    const troubles = [
      ...findLateSchedules(checkedBackups, declared, now),
      ...findLateLocks(checkedBackups, declared, now),
    ];
    return troubles.map(([kind, predicate]) => ({ volume, kind, what: `${volume} ${predicate}` }));
  });
}

type TroubleInWords = [kind: BackupTrouble['kind'], predicate: string];

function* findLateLocks(
  { watched, daily, unlocked }: CheckedBackups,
  declared: DiskBackupSpec,
  now: number,
): Iterable<TroubleInWords> {
  if (declared.lock === undefined || watched === undefined) return;
  if (unlocked !== undefined && watched.until - unlocked.since >= LIMITS.lockLate) {
    yield ['lock', `has a backup in ${unlocked.region} that the controller fails to lock (${unlocked.why})`];
  } else if (
    now - Math.max(watched.until, computeNextBackupTime(daily ?? watched.since, declared)) >
    LIMITS.backupLate
  ) {
    yield ['lock', `gets no new locks: the controller last checked its backups ${formatAge(now - watched.until)} ago`];
  }
}

/**
 * Yields each schedule of a volume (hourly, regular, or copies to another Region) whose newest backup is late. Lateness
 * is measured at the controller's last check of the backups and not now, because AWS continues to take backups while
 * the controller is paused.
 */
function* findLateSchedules(
  { watched, newest, daily, copy }: CheckedBackups,
  declared: DiskBackupSpec,
  now: number,
): Iterable<TroubleInWords> {
  if (watched?.schedules !== fingerprintSchedules(declared)) return;
  const { every } = declared;
  const measureDelay = (last: number | undefined, interval: BackupSpec['every']) =>
    watched.until - computeNextBackupTime(Math.max(last ?? 0, watched.since), { every: interval });
  const describeNewest = (last: number | undefined) =>
    last === undefined ? 'there is none' : `the newest is ${formatAge(now - last)} old`;
  if (declared.hourly !== undefined && measureDelay(newest, '1h') > LIMITS.scheduleLate) {
    yield ['hourly', `should get a backup every hour, but ${describeNewest(newest)}`];
  } else if (measureDelay(daily, every) > LIMITS.scheduleLate) {
    yield ['daily', `should get a backup from the schedule \`every: ${every}\`, but ${describeNewest(daily)}`];
  }
  if (copy !== undefined && measureDelay(copy.takenAt, every) > LIMITS.copyLate) {
    const why =
      copy.unknown === undefined ? describeNewest(copy.takenAt) : `the controller can't check that (${copy.unknown})`;
    yield ['copy', `should get a copy in ${copy.region} every ${every}, but ${why}`];
  }
}
