import { type DiskSnapshot, isCurrentBackup } from '../../aws/ec2/disk-snapshots.ts';
import { compareText } from '../../base/text/text-order.ts';
import type { DiskBackup, DiskBackups, RegionBackups } from '../../cluster/disks/backups.ts';
import { type LocalVolumeSurvey, surveyLocalData } from '../../cluster/disks/local-data.ts';
import { judgeSnapshot } from '../../cluster/disks/suspect-snapshots.ts';
import { type PriceRange, snapshotPrice } from '../../spec/cost/backup-items.ts';
import { diskPrice, estimateSnapshotChangesPrice } from '../../spec/cost/disk-items.ts';
import type { OwnPrices } from '../../spec/cost/prices.ts';
import { DEFAULT_RELEASE_DAYS, diskBackupOf, releaseSnapshotDays } from '../../spec/settings/disks.ts';
import type { DiskBackupSpec } from '../../spec/spec.ts';
import { collectPlanNotes } from '../overview/notes.ts';
import { observedProtection, unknownsInWords } from './backup-protection.ts';
import { type DiskSituation, diskRecordOf, newestBackup } from './disk-situation.ts';
import { buildVolumeOverviews, type SpareDisk, spareDisks, type VolumeOverview } from './volume-overview.ts';

/** What `everswarm volumes` shows. Prices are US dollars a month. */
export interface VolumeList {
  readonly volumes: readonly ListedVolume[];
  /** The local Docker volumes, which have no EBS disk of their own and so live on a machine's disk. */
  readonly local: LocalVolumeSurvey;
  readonly spareDisks: readonly (SpareDisk & { readonly price: number })[];
  /** Volumes of which only backups are left. */
  readonly onlyBackups: readonly BackedUpVolume[];
  /** All snapshots of these volumes, the newest first. */
  readonly backups: readonly ListedBackup[];
  /** The copies in the second Region, or `undefined` if the cluster copies no backups. */
  readonly copies: RegionBackups | undefined;
  /** A message for each Region whose backups or deletion locks could not be read from AWS, with the reason. */
  readonly unknown: readonly string[];
  /** The backup settings in `swarm.yaml`, or `undefined` if it asks for no backups. */
  readonly declared: DiskBackupSpec | undefined;
  /** For how many days the snapshots that `deploy` takes before a release are kept. */
  readonly releaseDays: number;
  /** What the disks and their backups cost. `backups` is `undefined` if EC2 doesn't say how large the backups are. */
  readonly price: { readonly disks: number; readonly backups: DiskBackupPrice | undefined };
}

export interface DiskBackupPrice extends PriceRange {
  /** What the changes between the snapshots probably add to `least`, by the assumptions of the manual's prices. */
  readonly changes: number;
}

/**
 * A snapshot of a disk as `everswarm volumes` lists it. Only a snapshot that counts as a backup has a `kind`, such as
 * `daily`.
 */
export type ListedBackup = DiskSnapshot &
  Partial<Pick<DiskBackup, 'kind' | 'lockedUntil' | 'canBeUnlocked'>> & {
    /** True if the snapshot was taken during a fault of its disk, or in the minute before. @default false */
    readonly isSuspect?: true;
  };

export interface ListedVolume extends VolumeOverview {
  /** The backup from which the volume would be restored if the user names no other. */
  readonly newestBackup: DiskSnapshot | undefined;
  /** The price of the volume's disk, in US dollars a month. */
  readonly price: number;
}

export interface BackedUpVolume {
  readonly name: string;
  readonly newestBackup: DiskSnapshot | undefined;
  readonly count: number;
  /**
   * True if a person has deleted the volume on purpose. If not, the remaining backups prevent a new volume with the
   * same name from starting empty.
   */
  readonly isDeleted: boolean;
}

/** Collects what `everswarm volumes` shows, for all volumes or for the one that `only` names. */
export function listVolumes(
  situation: DiskSituation & DiskBackups,
  ownPrices: OwnPrices,
  only?: string | { readonly stack: string },
): VolumeList {
  const { cluster, plan, here, copies } = situation;
  const isListed = (name: string) =>
    typeof only === 'object' ? name.startsWith(`${only.stack}_`) : only === undefined || name === only;
  const computeDiskPrice = (disk: { readonly sizeGiB: number }) => diskPrice(disk, undefined, ownPrices).disk;
  const volumes = buildVolumeOverviews(cluster, collectPlanNotes(plan))
    .filter(({ name }) => isListed(name))
    .map((one) => {
      const newest = newestBackup(situation, one.name);
      const price = one.diskId === undefined ? 0 : computeDiskPrice(one);
      const protection = observedProtection(cluster, one.name, situation);
      return { ...one, backedUpAt: newest?.takenAt, protection, newestBackup: newest, price };
    });
  const spare = spareDisks(cluster).flatMap((one) =>
    isListed(one.volume) ? [{ ...one, price: computeDiskPrice(one) }] : [],
  );
  const withLocks = new Map<string, Pick<ListedBackup, 'kind' | 'lockedUntil'>>(
    here.backups?.map((one) => [one.id, one]),
  );
  const backups = situation.snapshots
    .filter(({ volume }) => isListed(volume))
    .map((one): ListedBackup => {
      const isSuspect = judgeSnapshot(one, diskRecordOf(cluster, one.volume)) !== 'sound';
      return { ...withLocks.get(one.id), ...one, ...(isSuspect && { isSuspect }) };
    });
  const withDisks = new Set([...volumes.map(({ name }) => name), ...spare.map(({ volume }) => volume)]);
  const onlyBackups = [...Map.groupBy(backups, ({ volume }) => volume)]
    .filter(([name]) => !withDisks.has(name))
    .map(([name, snapshots]) => ({
      name,
      newestBackup: newestBackup(situation, name),
      count: snapshots.length,
      isDeleted: !snapshots.some(isCurrentBackup),
    }))
    .sort((a, b) => compareText(a.name, b.name));
  const local = surveyLocalData(cluster);
  return {
    volumes,
    local: { ...local, volumes: local.volumes.filter(({ volume }) => isListed(volume)) },
    spareDisks: spare,
    onlyBackups,
    backups,
    copies: copies && { ...copies, backups: copies.backups?.filter(({ volume }) => isListed(volume)) },
    unknown: unknownsInWords(situation),
    declared: diskBackupOf(cluster.committed.spec),
    releaseDays: releaseSnapshotDays(cluster.committed.spec) ?? DEFAULT_RELEASE_DAYS,
    price: {
      disks: Math.round([...volumes, ...spare].reduce((sum, { price }) => sum + price, 0) * 100) / 100,
      backups: computeBackupPrice(backups, ownPrices),
    },
  };
}

function computeBackupPrice(backups: readonly DiskSnapshot[], ownPrices: OwnPrices): DiskBackupPrice | undefined {
  if (backups.some(({ bytes, state }) => bytes === undefined && state === 'completed')) return undefined;
  // The volume's name is part of the key, because all copies from another Region have the same `volumeId`.
  const byDisk = Map.groupBy(backups, ({ volume, volumeId }) => `${volume} ${volumeId}`);
  const series = [...byDisk.values()].map((snapshots) =>
    snapshots.flatMap(({ takenAt, bytes }) => (bytes === undefined ? [] : { takenAt, bytes })),
  );
  const sizes = series.map((snapshots) => snapshots.map(({ bytes }) => bytes));
  const changes = series.reduce((sum, snapshots) => sum + estimateSnapshotChangesPrice(snapshots, ownPrices), 0);
  return { ...snapshotPrice(sizes, ownPrices), changes };
}
