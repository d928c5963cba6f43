import { counted } from '../../base/text/words.ts';
import type { Cluster } from '../cluster.ts';
import { isLive } from '../groups/groups.ts';
import type { MachineSpace } from '../seen/observation.ts';
import type { FileSystemSeen } from '../seen/volume-use-seen.ts';
import type { Disk } from './disks.ts';

/** A disk is almost full from this share of its file system on. */
export const ALMOST_FULL_PERCENT = 90;

/**
 * How full a disk is: the fuller of its bytes and its inodes, rounded up as `df` does. Only the machine of its home
 * speaks about it, so a worker that lies can raise or hide the alarm only for its own disks.
 * @returns `undefined` if that machine has not answered, or no container has mounted the disk
 */
export function percentUsed({ link }: Pick<Disk, 'link'>): number | undefined {
  const bytes = percentOf(link?.use?.usedBytes, link?.use?.freeBytes);
  return bytes === undefined ? undefined : Math.max(bytes, percentOfInodes(link?.fileSystem));
}

function percentOf(used: number | undefined, free: number | undefined): number | undefined {
  if (used === undefined || free === undefined) return undefined;
  return used + free === 0 ? undefined : Math.ceil((100 * used) / (used + free));
}

function percentOfInodes(fileSystem: FileSystemSeen | undefined): number {
  return percentOf(fileSystem?.usedInodes, fileSystem?.freeInodes) ?? 0;
}

/** How many files the disk can still take; `undefined` unless its inodes are fuller than its bytes. */
export function filesLeft({ link }: Pick<Disk, 'link'>): number | undefined {
  const bytes = percentOf(link?.use?.usedBytes, link?.use?.freeBytes) ?? 0;
  return percentOfInodes(link?.fileSystem) > bytes ? link?.fileSystem?.freeInodes : undefined;
}

/** Words that follow "the disk has"; `undefined` if it has enough inodes, or that is unknown. */
export function inodeShortageOf(fileSystem: FileSystemSeen | undefined): string | undefined {
  const percent = percentOfInodes(fileSystem);
  if (fileSystem === undefined || percent < ALMOST_FULL_PERCENT) return undefined;
  return `used ${percent} % of its inodes, with room for ${counted(fileSystem.freeInodes, 'more file')}`;
}

/** The same as a clause about a machine. The root disk is first, because most workers have no other. */
export function machineInodeShortageOf(space: MachineSpace | undefined): string | undefined {
  const ofRoot = inodeShortageOf(space?.rootFileSystem);
  if (ofRoot !== undefined) return `its root disk has ${ofRoot}`;
  const ofDocker = inodeShortageOf(space?.fileSystem);
  return ofDocker && `its disk for Docker has ${ofDocker}`;
}

export function isAlmostFull(disk: Pick<Disk, 'link'>): boolean {
  return (percentUsed(disk) ?? 0) >= ALMOST_FULL_PERCENT;
}

/** Without room on its root disk, a machine's SSM agent can't run a command. */
const LEAST_ROOT_BYTES = 2 ** 30;

export interface FullManagerDisk {
  readonly logicalId: string;
  readonly instanceId: string;
  readonly kind: 'volume' | 'root';
  readonly freeBytes: number;
  /** `undefined`: only its bytes are short. */
  readonly inodeShortage: string | undefined;
}

/** The almost full disks of the managers that have answered in this pass. */
export function fullManagerDisks(cluster: Cluster): readonly FullManagerDisk[] {
  return cluster.instances.filter(isLive).flatMap(({ id: instanceId, logicalId = '' }) => {
    const answer = cluster.answerOf(instanceId);
    if (answer?.kind !== 'answered' || !cluster.managerIds.declared.has(logicalId)) return [];
    return fullDisksOf(answer.probe)
      .filter(({ kind }) => kind === 'root' || answer.probe.volumeMounted)
      .map((disk) => ({ logicalId, instanceId, ...disk }));
  });
}

function fullDisksOf(space: MachineSpace): readonly Omit<FullManagerDisk, 'logicalId' | 'instanceId'>[] {
  const { usedBytes, freeBytes, rootFreeBytes = Number.POSITIVE_INFINITY, fileSystem, rootFileSystem } = space;
  const lacksBytes = {
    volume: (percentOf(usedBytes, freeBytes) ?? 0) >= ALMOST_FULL_PERCENT,
    root: rootFreeBytes < LEAST_ROOT_BYTES,
  };
  const disks = [
    { kind: 'volume', freeBytes: freeBytes ?? 0, inodeShortage: inodeShortageOf(fileSystem) },
    { kind: 'root', freeBytes: rootFreeBytes, inodeShortage: inodeShortageOf(rootFileSystem) },
  ] as const;
  return disks.filter(({ kind, inodeShortage }) => lacksBytes[kind] || inodeShortage !== undefined);
}

/**
 * The workers with an almost full disk. Each speaks only for itself, and only an alarm of the workers follows. So one that
 * lies can't hide the alarm about a manager or a volume (Safety 17).
 * @param spaceOf what a machine has reported, if anything
 */
export function fullWorkers(
  cluster: Cluster,
  spaceOf: (instanceId: string) => MachineSpace | undefined,
): readonly string[] {
  return cluster.machines.flatMap(({ group, instance }) => {
    if (group.spec.flavor !== 'swarm-worker' || !isLive(instance)) return [];
    const space = spaceOf(instance.id);
    return space !== undefined && fullDisksOf(space).length > 0 ? [instance.id] : [];
  });
}
