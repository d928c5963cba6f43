import type { Cluster } from '../cluster.ts';
import { isLive } from '../groups/groups.ts';
import type { NetworkSeen } from '../seen/observation.ts';
import type { Disk } from './disks.ts';

/** A disk is almost full from this share of its file system on. */
export const ALMOST_FULL_PERCENT = 90;

/**
 * How full a disk is, rounded up as `df` does. Only the machine of its home speaks about it, so a worker that lies can
 * raise or hide the alarm only for its own disks.
 * @returns `undefined` if that machine has not answered, or no container has mounted the disk
 */
export function percentUsed({ link }: Pick<Disk, 'link'>): number | undefined {
  return percentOf(link?.use?.usedBytes, link?.use?.freeBytes);
}

function percentOf(usedBytes: number | undefined, freeBytes: number | undefined): number | undefined {
  if (usedBytes === undefined || freeBytes === undefined) return undefined;
  return usedBytes + freeBytes === 0 ? undefined : Math.ceil((100 * usedBytes) / (usedBytes + freeBytes));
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
}

/** The almost full disks of the managers that have answered in this pass. */
export function fullManagerDisks(cluster: Cluster): readonly FullManagerDisk[] {
  return cluster.instances.filter(isLive).flatMap(({ id: instanceId, logicalId = '' }) => {
    const answer = cluster.answerOf(instanceId);
    if (answer?.kind !== 'answered' || !cluster.managerIds.declared.has(logicalId)) return [];
    const { volumeMounted, usedBytes, freeBytes, rootFreeBytes = Number.POSITIVE_INFINITY } = answer.probe;
    const full: FullManagerDisk[] = [];
    if (volumeMounted && (percentOf(usedBytes, freeBytes) ?? 0) >= ALMOST_FULL_PERCENT) {
      full.push({ logicalId, instanceId, kind: 'volume', freeBytes: freeBytes ?? 0 });
    }
    if (rootFreeBytes < LEAST_ROOT_BYTES) {
      full.push({ logicalId, instanceId, kind: 'root', freeBytes: rootFreeBytes });
    }
    return full;
  });
}

/**
 * The workers with an almost full disk. Each speaks only for itself, and only an alarm of the workers follows. So one that
 * lies can't hide the alarm about a manager or a volume (Safety 17).
 * @param spaceOf what a machine has reported, if anything
 */
export function fullWorkers(
  cluster: Cluster,
  spaceOf: (instanceId: string) => NetworkSeen['space'],
): readonly string[] {
  return cluster.machines.flatMap(({ group, instance }) => {
    if (group.spec.flavor !== 'swarm-worker' || !isLive(instance)) return [];
    const { usedBytes, freeBytes, rootFreeBytes = Number.POSITIVE_INFINITY } = spaceOf(instance.id) ?? {};
    const isFull = (percentOf(usedBytes, freeBytes) ?? 0) >= ALMOST_FULL_PERCENT || rootFreeBytes < LEAST_ROOT_BYTES;
    return isFull ? [instance.id] : [];
  });
}
