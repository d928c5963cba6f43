import { counted } from '../../base/text/words.ts';
import type { Cluster } from '../cluster.ts';
import { isLive } from '../groups/groups.ts';
import type { MachineSpace } from '../seen/observation.ts';
import type { FileSystemSeen } from '../seen/volume-use-seen.ts';
import type { Disk } from './disks.ts';

/** A disk counts as almost full when this percentage of its file system is used. */
export const ALMOST_FULL_PERCENT = 90;

/**
 * Returns how full a disk is, by its bytes or its inodes, whichever is fuller, rounded up as `df` does. Only the disk's
 * own machine reports on it, so a worker that lies can only raise or hide the alarm for its own disks.
 * @returns `undefined` if the machine has not answered, or no container has mounted the disk
 */
export function percentUsed({ link }: Pick<Disk, 'link'>): number | undefined {
  const bytes = computePercentUsed(link?.use?.usedBytes, link?.use?.freeBytes);
  return bytes === undefined ? undefined : Math.max(bytes, computeInodePercentUsed(link?.fileSystem));
}

function computePercentUsed(used: number | undefined, free: number | undefined): number | undefined {
  if (used === undefined || free === undefined) return undefined;
  return used + free === 0 ? undefined : Math.ceil((100 * used) / (used + free));
}

function computeInodePercentUsed(fileSystem: FileSystemSeen | undefined): number {
  return computePercentUsed(fileSystem?.usedInodes, fileSystem?.freeInodes) ?? 0;
}

/** How many files the disk can still take; `undefined` unless its inodes are fuller than its bytes. */
export function filesLeft({ link }: Pick<Disk, 'link'>): number | undefined {
  const bytes = computePercentUsed(link?.use?.usedBytes, link?.use?.freeBytes) ?? 0;
  return computeInodePercentUsed(link?.fileSystem) > bytes ? link?.fileSystem?.freeInodes : undefined;
}

/** Describes a shortage of inodes in words that follow "the disk has". Returns `undefined` if no shortage is known. */
export function describeInodeShortage(fileSystem: FileSystemSeen | undefined): string | undefined {
  const percent = computeInodePercentUsed(fileSystem);
  if (fileSystem === undefined || percent < ALMOST_FULL_PERCENT) return undefined;
  return `used ${percent} % of its inodes, with room for ${counted(fileSystem.freeInodes, 'more file')}`;
}

/**
 * Says which disk of a machine is short of inodes. The root disk comes first, because most workers have no other disk.
 */
export function describeMachineInodeShortage(space: MachineSpace | undefined): string | undefined {
  const rootShortage = describeInodeShortage(space?.rootFileSystem);
  if (rootShortage !== undefined) return `its root disk has ${rootShortage}`;
  const dockerShortage = describeInodeShortage(space?.fileSystem);
  return dockerShortage && `its disk for Docker has ${dockerShortage}`;
}

export function isAlmostFull(disk: Pick<Disk, 'link'>): boolean {
  return (percentUsed(disk) ?? 0) >= ALMOST_FULL_PERCENT;
}

/**
 * A machine's root disk counts as almost full with fewer free bytes than this. The space matters because the SSM agent
 * can't run a command without room on the root disk.
 */
const MIN_FREE_ROOT_BYTES = 2 ** 30;

export interface FullManagerDisk {
  readonly logicalId: string;
  readonly instanceId: string;
  readonly kind: 'volume' | 'root';
  readonly freeBytes: number;
  /** Describes the disk's shortage of inodes, or is `undefined` if only its bytes are running out. */
  readonly inodeShortage: string | undefined;
}

/** Finds the almost full disks of the managers that have answered the controller's current check. */
export function findFullDisksOfManagers(cluster: Cluster): readonly FullManagerDisk[] {
  return cluster.instances.filter(isLive).flatMap(({ id: instanceId, logicalId }) => {
    if (logicalId === undefined) return [];
    const answer = cluster.answerOf(instanceId);
    if (answer?.kind !== 'answered' || !cluster.managerIds.declared.has(logicalId)) return [];
    return findFullDisks(answer.probe)
      .filter(({ kind }) => kind === 'root' || answer.probe.volumeMounted)
      .map((disk) => ({ logicalId, instanceId, ...disk }));
  });
}

function findFullDisks(space: MachineSpace): readonly Omit<FullManagerDisk, 'logicalId' | 'instanceId'>[] {
  const { usedBytes, freeBytes, rootFreeBytes = Number.POSITIVE_INFINITY, fileSystem, rootFileSystem } = space;
  const lacksBytes = {
    volume: (computePercentUsed(usedBytes, freeBytes) ?? 0) >= ALMOST_FULL_PERCENT,
    root: rootFreeBytes < MIN_FREE_ROOT_BYTES,
  };
  const disks = [
    { kind: 'volume', freeBytes: freeBytes ?? 0, inodeShortage: describeInodeShortage(fileSystem) },
    { kind: 'root', freeBytes: rootFreeBytes, inodeShortage: describeInodeShortage(rootFileSystem) },
  ] as const;
  return disks.filter(({ kind, inodeShortage }) => lacksBytes[kind] || inodeShortage !== undefined);
}

/**
 * Finds the workers with an almost full disk. Each worker reports only about itself, and workers have their own alarm,
 * so a worker that lies can't hide the alarm about a manager or a volume (Safety 17).
 * @param spaceOf returns what a machine has reported about its disks, if anything
 */
export function findFullWorkers(
  cluster: Cluster,
  spaceOf: (instanceId: string) => MachineSpace | undefined,
): readonly string[] {
  return cluster.machines.flatMap(({ group, instance }) => {
    if (group.spec.flavor !== 'swarm-worker' || !isLive(instance)) return [];
    const space = spaceOf(instance.id);
    return space !== undefined && findFullDisks(space).length > 0 ? [instance.id] : [];
  });
}
