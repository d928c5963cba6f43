import { backupOf, hoursOf } from '../spec/settings/backup.ts';
import { DEFAULT_RELEASE_DAYS, diskBackupOf, releaseSnapshotDays } from '../spec/settings/disks.ts';
import type { BackupSpec, ClusterSpec } from '../spec/spec.ts';
import type { Cluster } from './cluster.ts';
import { logicalIdsOf } from './groups/groups.ts';
import { LIMITS } from './limits.ts';
import type { Records } from './records.ts';
import { unreadableOf } from './unreadable.ts';

const HOUR = 3_600_000;

/** A logical ID whose newest backup is too old. */
export interface OverdueBackup {
  readonly logicalId: string;
  readonly every: string;
  /** When the newest backup began, in milliseconds since the epoch; `undefined`: there is none. */
  readonly newest: number | undefined;
}

/** True if the controller should look at the backups now. */
export function isCheckDue({ records: { backupCheck }, now }: Cluster): boolean {
  return backupCheck === undefined || now - backupCheck.at >= LIMITS.backupCheck;
}

/** When the snapshot of a release expires. Those that exist also expire after the spec has declined new ones. */
export function expiryOf(takenAt: number, spec: Pick<ClusterSpec, 'volumes'>): number {
  return takenAt + (releaseSnapshotDays(spec) ?? DEFAULT_RELEASE_DAYS) * 24 * HOUR;
}

/** True if a person's order names the snapshot. */
export function isOrdered({ diskOrders, unreadable }: Records, id: string): boolean {
  if (unreadableOf({ unreadable }, 'diskOrders').length > 0) return true;
  return [...(diskOrders?.values() ?? [])].some((order) => order.what === 'restore' && order.snapshotId === id);
}

export function overdueBackups(cluster: Cluster): readonly OverdueBackup[] {
  return cluster.groups.flatMap(({ spec }) =>
    logicalIdsOf(spec).flatMap((logicalId): OverdueBackup[] => {
      const late = lateness(cluster, logicalId, backupOf(spec));
      return late === undefined ? [] : [{ logicalId, ...late }];
    }),
  );
}

/** A service's volume whose newest backup is too old. */
export interface OverdueDiskBackup extends Omit<OverdueBackup, 'logicalId'> {
  readonly volume: string;
}

export function overdueDiskBackups(cluster: Cluster): readonly OverdueDiskBackup[] {
  const backup = diskBackupOf(cluster.committed.spec);
  return [...(cluster.records.disks?.values() ?? [])].flatMap(({ volume, diskId }): OverdueDiskBackup[] => {
    const late = diskId === undefined ? undefined : lateness(cluster, diskBackupKey(volume), backup);
    return late === undefined ? [] : [{ volume, ...late }];
  });
}

/** The key of a service's volume in `BackupCheck.volumes`. */
export function diskBackupKey(volume: string): string {
  return `volume:${volume}`;
}

/** Data Lifecycle Manager begins a backup up to an hour after its time, and the controller looks once an hour. */
function lateness(
  { records: { backupCheck }, now }: Cluster,
  key: string,
  backup: BackupSpec | undefined,
): Omit<OverdueBackup, 'logicalId'> | undefined {
  const seen = backupCheck?.volumes[key];
  if (backup === undefined || seen === undefined) return undefined;
  const isLate = now - (seen.newest ?? seen.since) > hoursOf(backup) * HOUR + LIMITS.backupLate;
  return isLate ? { every: backup.every, newest: seen.newest } : undefined;
}
