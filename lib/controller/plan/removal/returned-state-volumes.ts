import type { Cluster } from '../../../cluster/cluster.ts';
import type { Draft } from '../draft.ts';

/**
 * Removes the tag `retired` from the EBS volume of a manager whose IP address was removed from `swarm.yaml` and is now
 * back in it, once the manager's machine is healthy. If the tag stayed, the controller would not bring the volume back
 * to restore a quorum, nor choose it to rebuild the Swarm.
 */
export function planReturnedStateVolumes(cluster: Cluster, draft: Draft): void {
  const users = new Map(
    cluster.machines
      .filter((machine) => machine.isUsable && cluster.healthy.has(machine.instance.id))
      .map(({ logicalId, instance }) => [logicalId, instance.id]),
  );
  for (const { id, logicalId, mark, attachedTo } of cluster.volumes) {
    if (mark !== 'retired' || logicalId === undefined) continue;
    if (attachedTo === undefined || users.get(logicalId) !== attachedTo) continue;
    const reason = `${logicalId} is declared again, and ${attachedTo} uses its volume`;
    draft.act({ kind: 'unmarkVolume', volumeId: id, logicalId, reason });
  }
}
