import type { Cluster } from '../../../cluster/cluster.ts';
import { reportedSpace } from '../../../cluster/disks/faults.ts';
import type { Draft } from '../draft.ts';

/**
 * Grows the file system of each machine whose state volume `cdk deploy` has made larger. This needs no quorum, because
 * full volumes may be the reason why the Swarm has none.
 */
export function growFileSystems(cluster: Cluster, draft: Draft): void {
  for (const { logicalId, instance, isUsable } of cluster.machines) {
    if (logicalId === undefined || !isUsable || reportedSpace(cluster, instance.id)?.isGrowable !== true) continue;
    const reason = `the EBS volume of ${logicalId} has become larger than its file system`;
    draft.act({ kind: 'growFileSystem', instanceId: instance.id, reason });
  }
}
