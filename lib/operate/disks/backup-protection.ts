import { shortList } from '../../base/text/few.ts';
import { dateInWords, formatAge } from '../../base/text/words.ts';
import { diskBackupKey } from '../../cluster/backups.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { BackupSummary } from '../../cluster/disks/backup-records.ts';
import { type DiskBackups, summarizeBackups } from '../../cluster/disks/backups.ts';
import { diskBackupOf } from '../../spec/settings/disks.ts';

/** Whether a volume has a backup that no user can delete, in one Region. */
interface LockOverview {
  /**
   * Whether a backup is locked against deletion. The value is `off` if `swarm.yaml` asks for no lock, and `missing` if
   * it asks for one but no backup is locked.
   */
  readonly lock: 'locked' | 'missing' | 'off' | 'unknown';
  /** When the last deletion lock on the volume's backups ends. */
  readonly lockedUntil?: number;
}

/** Whether a volume's backups are locked against deletion, and whether another Region has a copy. */
export interface ProtectionOverview extends LockOverview {
  /** The state of the volume's copy in another Region. @default the cluster copies no backups */
  readonly copy?: CopyOverview;
}

type CopyOverview = LockOverview & Omit<NonNullable<BackupSummary['copy']>, 'lockedUntil'>;

/**
 * Whether a volume's backups are locked and copied to another Region, as the controller recorded it within the last
 * hour. This needs no answer from the other Region.
 */
export function recordedProtection(cluster: Cluster, volume: string): ProtectionOverview {
  const recordedSummary = cluster.records.backupCheck?.volumes[diskBackupKey(volume)];
  return describeProtection(cluster, recordedSummary ?? {}, recordedSummary?.watched !== undefined);
}

/** Whether a volume's backups are locked and copied to another Region, as AWS reports it now. */
export function observedProtection(cluster: Cluster, volume: string, backups: DiskBackups): ProtectionOverview {
  return describeProtection(cluster, summarizeBackups(backups, volume), backups.here.unknown === undefined);
}

function describeProtection(cluster: Cluster, summary: BackupSummary, areLocksKnown: boolean): ProtectionOverview {
  const here = judgeLock(cluster, summary.lockedUntil, areLocksKnown);
  if (summary.copy === undefined) return here;
  const { lockedUntil, ...copy } = summary.copy;
  return { ...here, copy: { ...copy, ...judgeLock(cluster, lockedUntil, copy.unknown === undefined) } };
}

function judgeLock({ committed, now }: Cluster, lockedUntil: number | undefined, isKnown: boolean): LockOverview {
  if (lockedUntil !== undefined && lockedUntil > now) return { lock: 'locked', lockedUntil };
  if (diskBackupOf(committed.spec)?.lock === undefined) return { lock: 'off' };
  return { lock: isKnown ? 'missing' : 'unknown' };
}

/**
 * Describes the deletion lock on a volume's backups, such as `a backup is locked until 2027-01-03`. The locked backup
 * need not be the newest, because hourly backups get no lock.
 */
export function lockInWords({ lock, lockedUntil }: LockOverview): string {
  if (lockedUntil !== undefined) return `a backup is locked until ${dateInWords(lockedUntil)}`;
  return lock === 'unknown' ? 'locks unknown' : 'no backup is locked';
}

const COPY_LOCKS = { locked: ', locked', missing: ', not locked', unknown: ', lock unknown', off: '' } as const;

/** Describes a volume's copy, such as `copy in eu-west-1 from 14 h ago, locked`. */
export function copyInWords({ copy }: ProtectionOverview, now: number): string {
  if (copy === undefined) return 'no copy in another Region';
  const { region, takenAt, lock, unknown } = copy;
  if (takenAt === undefined) return unknown === undefined ? `no copy in ${region}` : `copy in ${region} unknown`;
  const newest = `copy in ${region} from ${formatAge(now - takenAt)} ago${COPY_LOCKS[lock]}`;
  return unknown === undefined ? newest : `last known ${newest}`;
}

/** Describes a volume's lock and copy, or returns `undefined` if it neither has nor should have either. */
export function protectionInWords(protection: ProtectionOverview, now: number): string | undefined {
  if (protection.lock === 'off' && protection.copy === undefined) return undefined;
  return `${lockInWords(protection)}; ${copyInWords(protection, now)}`;
}

interface ProtectedVolume {
  readonly name: string;
  readonly backedUpAt: number | undefined;
  readonly protection: ProtectionOverview;
}

/**
 * Makes one line for all volumes whose backups are locked and copied alike. The line shows the age of the last backup
 * of the volume that was backed up longest ago.
 */
export function protectionsInWords(volumes: readonly ProtectedVolume[], now: number): readonly string[] {
  return [...Map.groupBy(volumes, ({ protection }) => protectionInWords(protection, now))].flatMap(([text, alike]) => {
    if (text === undefined) return [];
    const times = alike.flatMap(({ backedUpAt }) => backedUpAt ?? []);
    const newest = times.length < alike.length ? '' : `last backup ${formatAge(now - Math.min(...times))} ago; `;
    return `${shortList(alike.map(({ name }) => name))}: ${newest}${text}`;
  });
}

/** Makes a message for each Region whose backups or deletion locks could not be read, with the reason. */
export function unknownsInWords({ here, copies }: DiskBackups): readonly string[] {
  return [here, copies].flatMap((regionBackups) => {
    if (regionBackups?.unknown === undefined) return [];
    return `the ${regionBackups.backups === undefined ? 'backups' : 'locks'} in ${regionBackups.region} are unknown (${regionBackups.unknown})`;
  });
}
