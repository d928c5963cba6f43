import { type DiskSnapshot, isCurrentBackup } from '../../aws/ec2/disk-snapshots.ts';
import { compareText } from '../../base/text/text-order.ts';
import { type LocalVolumeSurvey, localDataOf } from '../../cluster/disks/local-data.ts';
import { type PriceRange, snapshotPrice } from '../../spec/cost/backup-items.ts';
import { diskPrice } from '../../spec/cost/disk-items.ts';
import type { OwnPrices } from '../../spec/cost/prices.ts';
import { DEFAULT_RELEASE_DAYS, diskBackupOf, releaseSnapshotDays } from '../../spec/settings/disks.ts';
import type { BackupSpec } from '../../spec/spec.ts';
import { notesOf } from '../overview/notes.ts';
import { type DiskSituation, newestBackup } from './disk-situation.ts';
import { type SpareDisk, spareDisks, type VolumeOverview, volumeOverviews } from './volume-overview.ts';

/** What `everswarm volumes` shows. Prices are US dollars a month. */
export interface VolumeList {
  readonly volumes: readonly ListedVolume[];
  /** Volumes on the machines' own disks. */
  readonly local: LocalVolumeSurvey;
  readonly spareDisks: readonly (SpareDisk & { readonly price: number })[];
  /** Volumes of which only backups are left. */
  readonly onlyBackups: readonly BackedUpVolume[];
  /** All snapshots of these volumes, the newest first. */
  readonly backups: readonly DiskSnapshot[];
  /** What the spec declares; `undefined`: no backups. */
  readonly declared: BackupSpec | undefined;
  /** For how many days the snapshots of releases stay. */
  readonly releaseDays: number;
  /** `backups` is `undefined` if EC2 doesn't say how large they are. */
  readonly price: { readonly disks: number; readonly backups: PriceRange | undefined };
}

export interface ListedVolume extends VolumeOverview {
  /** The backup that a restore would take. */
  readonly newestBackup: DiskSnapshot | undefined;
  /** Of its disk. */
  readonly price: number;
}

export interface BackedUpVolume {
  readonly name: string;
  readonly newestBackup: DiskSnapshot | undefined;
  readonly count: number;
  /** True if a person has deleted it. If not, its backups keep a new volume with its name from beginning empty. */
  readonly isDeleted: boolean;
}

/** @param only the name of a volume. @default all */
export function listVolumes(situation: DiskSituation, own: OwnPrices, only?: string): VolumeList {
  const { cluster, plan } = situation;
  const isWanted = (name: string) => only === undefined || name === only;
  const priceOf = (disk: { readonly sizeGiB: number }) => diskPrice(disk, undefined, own).disk;
  const volumes = volumeOverviews(cluster, notesOf(plan))
    .filter(({ name }) => isWanted(name))
    .map((one) => {
      const newest = newestBackup(situation, one.name);
      const price = one.diskId === undefined ? 0 : priceOf(one);
      return { ...one, backedUpAt: newest?.takenAt, newestBackup: newest, price };
    });
  const spare = spareDisks(cluster).flatMap((one) => (isWanted(one.volume) ? [{ ...one, price: priceOf(one) }] : []));
  const backups = situation.snapshots.filter(({ volume }) => isWanted(volume));
  const withDisks = new Set([...volumes.map(({ name }) => name), ...spare.map(({ volume }) => volume)]);
  const onlyBackups = [...Map.groupBy(backups, ({ volume }) => volume)]
    .filter(([name]) => !withDisks.has(name))
    .map(([name, some]) => ({
      name,
      newestBackup: newestBackup(situation, name),
      count: some.length,
      isDeleted: !some.some(isCurrentBackup),
    }))
    .sort((a, b) => compareText(a.name, b.name));
  const local = localDataOf(cluster);
  return {
    volumes,
    local: { ...local, volumes: local.volumes.filter(({ volume }) => isWanted(volume)) },
    spareDisks: spare,
    onlyBackups,
    backups,
    declared: diskBackupOf(cluster.committed.spec),
    releaseDays: releaseSnapshotDays(cluster.committed.spec) ?? DEFAULT_RELEASE_DAYS,
    price: {
      disks: Math.round([...volumes, ...spare].reduce((sum, { price }) => sum + price, 0) * 100) / 100,
      backups: priceOfBackups(backups, own),
    },
  };
}

function priceOfBackups(backups: readonly DiskSnapshot[], own: OwnPrices): PriceRange | undefined {
  if (backups.some(({ bytes, state }) => bytes === undefined && state === 'completed')) return undefined;
  const byDisk = Map.groupBy(backups, ({ volumeId }) => volumeId);
  return snapshotPrice(
    [...byDisk.values()].map((some) => some.flatMap(({ bytes }) => bytes ?? [])),
    own,
  );
}
