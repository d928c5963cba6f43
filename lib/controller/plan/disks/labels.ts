import { compareText } from '../../../base/text/text-order.ts';
import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { type Disk, listDisksTaggedWithVolume } from '../../../cluster/disks/disks.ts';
import { findUnfinishedRemount } from '../../../cluster/disks/faults.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { VolumeUseSeen } from '../../../cluster/seen/volume-use-seen.ts';
import { unreadableVolumes } from '../../../cluster/unreadable.ts';
import type { Draft } from '../draft.ts';
import { isNodeOnMachine } from '../nodes/node-labels.ts';
import type { DiskLabel } from './actions.ts';
import { findAttachedMachine } from './attachments.ts';

/**
 * Sets a volume's Swarm node label on the machine that has mounted the volume's disk, so that the volume's services
 * start there. A label is removed only because of the volume's record in DynamoDB, so a machine that doesn't answer
 * keeps its services (Safety 7).
 * Safety 21: without the label, a service waits instead of starting with an empty volume.
 * @param served the names of the volumes whose disks are mounted on their machines now
 */
export function planDiskLabels(
  cluster: ClusterWithQuorum,
  draft: Draft,
  { use, served }: { readonly use: VolumeUseSeen; readonly served: ReadonlySet<string> },
): void {
  const disks = new Map(cluster.disks.map((disk) => [disk.volume, disk]));
  const mayKeepLabel = (nodeId: string, volume: string): boolean => {
    const disk = disks.get(volume);
    // If a volume has no record in DynamoDB, its node label shows that it once had a disk. Keep the label if such a
    // disk is attached or a service asks for one, because the controller is then about to write a record, which must
    // note that the volume had a disk.
    if (disk === undefined) {
      const isAttached = listDisksTaggedWithVolume(cluster, volume).some(
        (candidate) => findAttachedMachine(cluster, candidate) !== undefined,
      );
      return (
        isAttached ||
        use.services.some(({ wishes: requestedDisks }) =>
          requestedDisks.some((requestedDisk) => requestedDisk.volume === volume),
        )
      );
    }
    if (disk.record.state === 'wanted') return disk.record.isLost !== true;
    // The nodes are also looked up by machine, because people can change the Docker label that has a node's fixed IP
    // address.
    const nodes = [...cluster.nodesAt(disk.record.home), ...cluster.nodesOn(disk.machine?.id ?? '')];
    return mayServicesRun(disk) && nodes.some(({ id }) => id === nodeId);
  };
  const labelsToRemove = use.labelled.flatMap(({ nodeId, volumes }) =>
    volumes.filter((volume) => !mayKeepLabel(nodeId, volume)).map((volume) => ({ nodeId, volume, isOn: false })),
  );
  const labelsToSet = cluster.disks.flatMap((disk): DiskLabel[] => {
    const { volume, machine } = disk;
    if (machine === undefined || !served.has(volume) || !mayServicesRun(disk)) return [];
    return cluster
      .nodesOn(machine.id)
      .filter((node) => node.state !== 'down' && isNodeOnMachine(node, machine))
      .filter(({ id }) => !use.labelled.some(({ nodeId, volumes }) => nodeId === id && volumes.includes(volume)))
      .map(({ id }) => ({ nodeId: id, volume, isOn: true }));
  });
  const unreadableVolumeNames = unreadableVolumes(cluster.records);
  const labels = [...labelsToRemove.toSorted(compareLabels), ...labelsToSet.toSorted(compareLabels)]
    .filter(({ volume }) => !unreadableVolumeNames.includes(volume))
    .slice(0, LIMITS.nodesInCommand);
  if (labels.length === 0) return;
  draft.act({ kind: 'labelDisks', labels, via: cluster.swarm.via, reason: 'its services run only beside its disk' });
}

function mayServicesRun(disk: Disk): boolean {
  const { record } = disk;
  if (findUnfinishedRemount(disk)?.step === 'stop') return false;
  return record.state === 'used' && record.change?.isStopping !== true;
}

function compareLabels(a: DiskLabel, b: DiskLabel): number {
  return compareText(a.volume, b.volume) || compareText(a.nodeId, b.nodeId);
}
