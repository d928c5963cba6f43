import type { Cluster } from '../cluster.ts';
import { mayStillBoot } from '../health/silence.ts';
import { isDead } from '../health/status-checks.ts';
import type { KnownDisk } from '../last-known.ts';
import { type Disk, offeredDisksOn } from './disks.ts';
import { findUnfinishedRemount } from './faults.ts';

/**
 * Whether a disk's machine has made the disk available to Docker. It is `unknown` if the machine only hasn't answered
 * (Safety 42).
 */
export type DiskOffer = 'offered' | 'missing' | 'unknown';

export function judgeDiskOffer(cluster: Cluster, disk: Disk): DiskOffer {
  const { record, seen, machine, link } = disk;
  if (link !== undefined) return 'offered';
  if (machine?.state !== 'running' || offeredDisksOn(cluster, machine.id) !== undefined) return 'missing';

  const isAttached = seen?.attachedTo === machine.id && seen.attachment === 'attached';
  const isStopped = record.change?.isStopping === true || findUnfinishedRemount(disk) !== undefined;
  if (record.state !== 'used' || !isAttached || isStopped) return 'missing';

  const nodes = cluster.nodesOn(machine.id);
  const isListedDown = nodes.length > 0 && nodes.every(({ state }) => state === 'down');
  if (isListedDown || isDead(cluster, machine)) return 'missing';

  const lastKnown = lastKnownDiskOf(cluster, disk);
  if (lastKnown === undefined) return mayStillBoot(cluster, machine) ? 'missing' : 'unknown';
  const wasOffered = lastKnown.offered?.instanceId === machine.id && lastKnown.offered.diskId === record.diskId;
  return wasOffered ? 'unknown' : 'missing';
}

export function lastKnownDiskOf({ input }: Cluster, { volume }: Disk): KnownDisk | undefined {
  return input.lastKnown?.disks.find((knownDisk) => knownDisk.volume === volume);
}
