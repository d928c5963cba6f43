import { compareText } from '../../base/text/text-order.ts';
import {
  type BackupTrouble,
  diskBackupKey,
  findBackupTroubles,
  findOverdueDiskBackups,
} from '../../cluster/backups.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { type Disk, listDisks, volumeSubject } from '../../cluster/disks/disks.ts';
import { filesLeft, isAlmostFull, percentUsed } from '../../cluster/disks/fullness.ts';
import { judgeDiskOffer, lastKnownDiskOf } from '../../cluster/disks/offer.ts';
import type { DiskOrder } from '../../cluster/disks/records.ts';
import { findVolumeUse } from '../../cluster/disks/volume-use.ts';
import { isVolumePresent } from '../../cluster/seen/is-there.ts';
import type { EbsVolumeSeen } from '../../cluster/seen/observation.ts';
import { unreadableVolumes } from '../../cluster/unreadable.ts';
import type { PlanNote, PlanNotes } from '../overview/notes.ts';
import { type ProtectionOverview, recordedProtection } from './backup-protection.ts';

/** A service's volume that has a disk or gets one. */
export interface VolumeOverview {
  /** The volume's name in Docker. */
  readonly name: string;
  /**
   * The state of the volume's disk. It is `ready` if its machine offers it to Docker, `unused` if it is ready but no
   * service uses it, and `unknown` if its machine was not asked or has not answered.
   */
  readonly state: 'ready' | 'unused' | 'waiting' | 'held' | 'unknown';
  /** While the state is unknown: when the disk was last seen ready, and how full it was then. */
  readonly lastKnown?: { readonly at: number; readonly percent: number | undefined };
  readonly home: string;
  readonly zone: string | undefined;
  /** The ID of the volume's disk, or `undefined` until it has one. */
  readonly diskId: string | undefined;
  readonly sizeGiB: number;
  /** How full the disk is, as its machine reports. `undefined` while no container has mounted the disk. */
  readonly use: { readonly usedBytes: number; readonly freeBytes: number; readonly percent: number } | undefined;
  /**
   * How many more files the disk can take. Only set if its inodes are fuller than its bytes; `percent` then counts
   * inodes.
   */
  readonly filesLeft?: number;
  readonly isAlmostFull: boolean;
  /** The services that use the volume, or `undefined` if no manager could list them. */
  readonly services: readonly string[] | undefined;
  /** A service that can't start while nothing has mounted the disk. The cause may be the service or the disk. */
  readonly failingService?: string;
  /** When the volume's newest backup began, in milliseconds since the epoch (see `withLiveBackups`). */
  readonly backedUpAt: number | undefined;
  readonly isBackupOverdue: boolean;
  readonly protection: ProtectionOverview;
  readonly backupTroubles: readonly BackupTrouble[];
  readonly order: DiskOrder | undefined;
  /** What the controller does about the volume, or waits for. */
  readonly notes: readonly PlanNote[];
}

/** A disk that has a volume's tags but is not that volume's disk. It costs money until a person deletes it. */
export interface SpareDisk {
  readonly id: string;
  readonly volume: string;
  readonly zone: string;
  readonly sizeGiB: number;
  /** When the disk was created, in milliseconds since the epoch. */
  readonly createdAt: number | undefined;
  /**
   * Why no volume uses the disk:
   * - `replaced`: a restore or a move gave the volume another disk.
   * - `released`: a deletion was interrupted.
   * - `unfinished`: the user's request that created the disk was not carried out.
   * - `unrecorded`: the controller doesn't know the disk, for example after `cdk destroy`.
   */
  readonly why: 'replaced' | 'released' | 'unfinished' | 'unrecorded';
}

/** Describes the volumes that have a disk or get one, sorted by name. */
export function buildVolumeOverviews(cluster: Cluster, notes: PlanNotes): readonly VolumeOverview[] {
  const overdue = new Set(findOverdueDiskBackups(cluster).map(({ volume }) => volume));
  const troubles = findBackupTroubles(cluster);
  return listDisks(cluster)
    .filter(({ record, order }) => record.state !== 'ended' || order !== undefined)
    .map((disk) => {
      const { volume, record, seen, home, link, order } = disk;
      const volumeNotes = notes.about([volumeSubject(volume)]);
      const services = listServicesUsingVolume(cluster, volume);
      const failingService = findFailingService(cluster, disk, services);
      const files = filesLeft(disk);
      const percent = percentUsed(disk);
      const lastKnownDisk = judgeDiskOffer(cluster, disk) === 'unknown' ? lastKnownDiskOf(cluster, disk) : undefined;
      return {
        name: volume,
        state: judgeState(cluster, disk, { notes: volumeNotes, services }),
        ...(lastKnownDisk && { lastKnown: { at: lastKnownDisk.at, percent: lastKnownDisk.percentUsed } }),
        home: record.home,
        zone: seen?.zone ?? home?.zone,
        diskId: record.diskId,
        sizeGiB: seen?.disk?.sizeGiB ?? record.sizeGiB,
        use: link?.use === undefined || percent === undefined ? undefined : { ...link.use, percent },
        ...(files !== undefined && { filesLeft: files }),
        isAlmostFull: isAlmostFull(disk),
        services,
        ...(failingService !== undefined && { failingService }),
        backedUpAt: cluster.records.backupCheck?.volumes[diskBackupKey(volume)]?.newest,
        isBackupOverdue: overdue.has(volume),
        protection: recordedProtection(cluster, volume),
        backupTroubles: troubles.filter((trouble) => trouble.volume === volume),
        order,
        notes: volumeNotes,
      };
    });
}

function judgeState(
  cluster: Cluster,
  disk: Disk,
  { notes, services }: Pick<VolumeOverview, 'notes' | 'services'>,
): VolumeOverview['state'] {
  const { record } = disk;
  const offer = judgeDiskOffer(cluster, disk);
  if (notes.some(({ kind }) => kind === 'held')) return 'held';
  if (cluster.observation.probes === undefined || offer === 'unknown') return 'unknown';
  if (offer === 'missing' || record.state !== 'used' || record.change?.isStopping === true) return 'waiting';
  if (findFailingService(cluster, disk, services) !== undefined) return 'waiting';
  return services?.length === 0 ? 'unused' : 'ready';
}

/**
 * Finds a service that fails to start on the machine of an offered disk which no container has mounted. That is the only
 * sign of a disk that Docker can't mount, because the machine reports no fault for such a disk (Safety 41).
 */
function findFailingService(cluster: Cluster, disk: Disk, services: readonly string[] = []): string | undefined {
  if (disk.link?.use !== undefined || judgeDiskOffer(cluster, disk) === 'missing') return undefined;
  const failing = cluster.records.watch?.machines?.find(({ instanceId }) => instanceId === disk.machine?.id)?.services;
  return services.find((service) => failing?.includes(service));
}

/**
 * Lists the names of the services that use a volume, either with its EBS disk or as a local Docker volume.
 * @returns `undefined` if that is unknown: no manager has listed the services, or the list is truncated and has no
 * service with this volume
 */
export function listServicesUsingVolume(cluster: Cluster, volume: string): readonly string[] | undefined {
  const use = findVolumeUse(cluster);
  const names = (use?.services ?? [])
    .filter(
      ({ wishes, local }) => wishes.some((diskRequest) => diskRequest.volume === volume) || local.includes(volume),
    )
    .map(({ name }) => name);
  // A manager's list of services may be truncated, but it has the services with disks first. So if the list includes a
  // service without a disk, no service with a disk is missing.
  const isComplete = use !== undefined && (!use.isCut || use.services.some(({ wishes }) => wishes.length === 0));
  return isComplete || names.length > 0 ? names.sort(compareText) : undefined;
}

const REASON_BY_MARK = { stale: 'replaced', retired: 'released', restoring: 'unfinished' } as const;

/** Lists the disks that no volume uses, sorted by volume and then with the newest first. */
export function spareDisks({ diskVolumes, records }: Cluster): readonly SpareDisk[] {
  return diskVolumes
    .filter(isVolumePresent)
    .flatMap(({ id, disk, zone, createdAt, mark }: EbsVolumeSeen): SpareDisk[] => {
      if (disk === undefined || unreadableVolumes(records).includes(disk.volume)) return [];
      const record = records.disks?.get(disk.volume);
      if (id === record?.diskId || id === record?.change?.diskId) return [];
      const unmarked = record?.former?.includes(id) === true ? 'replaced' : 'unrecorded';
      return [{ id, ...disk, zone, createdAt, why: mark === undefined ? unmarked : REASON_BY_MARK[mark] }];
    })
    .sort((a, b) => compareText(a.volume, b.volume) || (b.createdAt ?? 0) - (a.createdAt ?? 0));
}
