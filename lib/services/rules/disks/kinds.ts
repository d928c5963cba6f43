import { formatAge } from '../../../base/text/words.ts';
import { type DiskWish, isVolumeName } from '../../../cluster/disks/labels.ts';
import { findLaterCopy } from '../../model/copied-backups.ts';
import { type DiskFound, findNewestSnapshot, findRecordedDisk, type VolumeFacts } from '../../model/volume-facts.ts';
import { diskWishOf, isDisposableMount, isTemplate, volumeMountOf } from '../../swarm/specs/mounts.ts';
import { findServicesMounting, type SwarmServices, type WrittenService } from './services.ts';

/** Why a volume can't get a disk (`found`), and what a person can do (`remedy`). Both are parts of a sentence. */
export interface VolumeTrouble {
  readonly found: string;
  readonly remedy: string;
}

/** How a deployment treats a volume, before machines have been chosen for new disks. */
export type VolumeKind =
  /**
   * The volume has a disk, or a service has asked for one. `home` is the fixed IP address of the disk's machine.
   * `sizeGiB` is `undefined` until a restore has created the disk.
   */
  | { readonly kind: 'disk'; readonly home: string; readonly sizeGiB: number | undefined }
  /** The volume has a disk in EC2 of which the controller has no record. */
  | { readonly kind: 'found'; readonly disk: DiskFound }
  /** The volume gets a new disk if a machine can take it. */
  | { readonly kind: 'new' }
  /**
   * The volume stays local, so its data can be lost. `surplus` lists all volumes for which the machine has no room.
   * `firstStep` takes the place of `remedy` while the volume doesn't exist yet.
   */
  | ({ readonly kind: 'local'; readonly surplus?: readonly string[]; readonly firstStep?: string } & VolumeTrouble)
  /** The volume needs no disk, because its data is disposable or the user's own driver stores it. */
  | { readonly kind: 'untouched' }
  | ({ readonly kind: 'refused' } & VolumeTrouble);

export function formatKeepVolumeCommand(volume: string): string {
  return `\`everswarm volumes keep ${volume}\``;
}

/**
 * Explains why a service can't use a shared volume: the service needs several machines, but the volume's disk is
 * attached to only one.
 */
export function describeCrowdedHome({ short, multiTaskConflict }: WrittenService): VolumeTrouble {
  return { found: `can only be shared on one machine, but ${short} ${multiTaskConflict}`, remedy: 'one replica' };
}

export function classifyVolume(volume: string, services: SwarmServices, facts: VolumeFacts): VolumeKind {
  const diskRequest = services.running.flatMap((service) => diskWishOf(service, volume) ?? [])[0];
  const recorded = findRecordedDisk(facts, volume);
  const runsLocally =
    diskRequest === undefined && services.running.some((one) => volumeMountOf(one, volume)?.kind === 'local');
  // If the controller's record still requests a disk (state `wanted`) for a volume that runs as a local volume, the
  // record is left over from a cancelled move of the data to a disk.
  const isLeftOver = runsLocally && facts.records.get(volume)?.state === 'wanted' && !facts.orders.has(volume);
  if (isBlocked(volume, facts) && findServicesMounting(services.others, volume).length === 0) {
    // The controller can't create this volume's first disk, because a machine has a local volume of the same name. As
    // no disk exists yet, the request for it is dropped if the Compose files no longer want a disk, or give the service
    // several tasks.
    const kind = classifyWithoutDisk(volume, services, runsLocally);
    const hasSeveralTasks = findServicesMounting(services.written, volume).some(
      ({ multiTaskConflict }) => multiTaskConflict,
    );
    if (kind.kind === 'untouched' || hasSeveralTasks) return kind;
  }
  if (recorded !== undefined && !isLeftOver) return { kind: 'disk', home: recorded.home, sizeGiB: recorded.sizeGiB };
  const hasOwnDriver =
    diskRequest === undefined && services.running.some((one) => volumeMountOf(one, volume)?.kind === 'other');
  const unrecorded = runsLocally || hasOwnDriver ? undefined : classifyUnrecorded(volume, diskRequest, facts);
  return unrecorded ?? classifyWithoutDisk(volume, services, runsLocally);
}

/** Whether a local volume of this name on some machine keeps the controller from creating the volume's first disk. */
function isBlocked(volume: string, { records, orders }: VolumeFacts): boolean {
  const record = records.get(volume);
  return record?.state === 'wanted' && (record.obstacle?.localOn ?? []).length > 0 && !orders.has(volume);
}

function classifyUnrecorded(
  volume: string,
  diskRequest: DiskWish | undefined,
  facts: VolumeFacts,
): VolumeKind | undefined {
  const disks = facts.disks.filter((one) => one.volume === volume);
  const [disk, ...more] = disks.filter(({ isCurrent }) => isCurrent);
  if (disk !== undefined && more.length === 0) return classifyFoundDisk(disk, facts);
  const restore = `everswarm volumes restore ${volume}`;
  const orEmpty = `or \`everswarm volumes delete ${volume}\` to begin without data`;
  if (disks.length > 0) {
    const list = disks.map((one) => describeFoundDisk(one, facts)).join(' and ');
    const found = `has the data of an earlier deployment on ${list}, and only you know which is right`;
    return { kind: 'refused', found, remedy: `\`${restore} --disk ID\`, ${orEmpty}` };
  }
  const newest = findNewestSnapshot(facts, volume);
  if (newest !== undefined) {
    const found = `has no disk, but a backup of ${formatAge(facts.now - newest.takenAt)} ago, so it would start empty`;
    return { kind: 'refused', found, remedy: `\`${restore}\`, ${orEmpty}` };
  }
  return diskRequest && { kind: 'disk', home: diskRequest.home, sizeGiB: diskRequest.sizeGiB };
}

function classifyFoundDisk(disk: DiskFound, facts: VolumeFacts): VolumeKind {
  const { id, volume, attachedAt } = disk;
  const backups = facts.snapshots instanceof Error ? [] : facts.snapshots.filter((one) => one.volume === volume);
  const copy = attachedAt === undefined ? findLaterCopy(backups, disk) : undefined;
  if (copy === undefined) return { kind: 'found', disk };
  const found = `has the disk ${describeFoundDisk(disk, facts)}, but ${copy.takenIn} has copied a newer backup to this Region`;
  return {
    kind: 'refused',
    found,
    remedy: `\`everswarm volumes restore ${volume}\` with --backup ${copy.id} or --disk ${id}`,
  };
}

/** Describes an EBS volume of which the controller has no record, as in `vol-0ab1 (10 GiB, 3 d old)`. */
export function describeFoundDisk({ id, sizeGiB, createdAt }: DiskFound, { now }: Pick<VolumeFacts, 'now'>): string {
  return `${id} (${sizeGiB} GiB${createdAt === undefined ? '' : `, ${formatAge(now - createdAt)} old`})`;
}

function classifyWithoutDisk(volume: string, services: SwarmServices, runsLocally: boolean): VolumeKind {
  const users = findServicesMounting(services.written, volume);
  const mounts = users.flatMap((user) => volumeMountOf(user, volume) ?? []);
  const isDisposable = users.every((user) =>
    user.mounts.some((one) => one.volume === volume && isDisposableMount(user, one)),
  );
  const hasOptions = findServicesMounting([...users, ...services.running], volume).some(
    (one) => volumeMountOf(one, volume)?.kind === 'other',
  );
  if (mounts.some(({ kind }) => kind === 'disk')) return { kind: 'new' };
  if (isDisposable || hasOptions) return { kind: 'untouched' };
  const local = (found: string, remedy: string): VolumeKind => ({ kind: 'local', found, remedy });
  const keep = formatKeepVolumeCommand(volume);
  if (isTemplate(volume)) return local('each task has its own', 'give each task a service and a volume of its own');
  if (!isVolumeName(volume)) return local('its name is too short or too long for a disk', 'use 2 to 128 characters');
  const crowded = users.find(({ multiTaskConflict }) => multiTaskConflict !== undefined);
  if (crowded !== undefined && !runsLocally && mounts.some(({ isShared }) => isShared))
    return { kind: 'refused', ...describeCrowdedHome(crowded) };
  if (crowded !== undefined)
    return local(`${crowded.short} ${crowded.multiTaskConflict}`, `run one replica, then ${keep}`);
  if (mounts.some(({ isExternal }) => isExternal))
    return local('it is external (ignore this if you created it with a driver or options, such as NFS)', `run ${keep}`);
  if (runsLocally || !services.isDeployment) return local('it was first deployed without a disk', `run ${keep}`);
  return { kind: 'new' };
}
