import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { isBeingRemoved } from '../../../cluster/groups/in-service.ts';
import { isOrdered } from '../../../cluster/groups/replacement.ts';
import { isDrainedForRemedy, restartingHealth } from '../../../cluster/starts/faults.ts';
import { isDonor } from '../../../cluster/trials/trial.ts';
import type { Draft } from '../draft.ts';
import { staysDrained } from './managers-without-workloads.ts';

/** Ends the controller's own drains of machines that stay after all or came back. */
export function endDrains(cluster: ClusterWithQuorum, draft: Draft): void {
  const { swarm } = cluster;
  for (const machine of cluster.machines) {
    const { instance, group } = machine;
    if (isBeingRemoved(cluster, instance) || isOrdered(cluster, instance.id, 'drain')) continue;
    if (staysDrained(cluster, machine)) continue;
    if (isDrainedForRemedy(cluster, instance.id) || restartingHealth(cluster, instance) !== undefined) continue;
    if (group.pause === undefined && isDonor(group.trial, instance.id, cluster.now)) continue;
    for (const node of cluster.nodesOf(machine)) {
      if (!node.drainedByUs || node.availability === 'active' || node.state !== 'ready') continue;
      const reason = `the controller drained ${instance.id}, which now stays`;
      draft.actOnNode('activateNodes', { nodeId: node.id, via: swarm.via, reason });
    }
  }
}
