import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { isBeingRemoved } from '../../../cluster/groups/in-service.ts';
import { hasMachineOrder } from '../../../cluster/groups/replacement.ts';
import type { Machine } from '../../../cluster/machine.ts';
import { isDrainedForRemedy, judgeRestartingMachine } from '../../../cluster/starts/faults.ts';
import { isDonor } from '../../../cluster/trials/trial.ts';
import type { Draft } from '../draft.ts';
import { staysDrained } from './managers-without-workloads.ts';

/** Ends the controller's own drains of machines that stay after all or came back. */
export function endDrains(cluster: ClusterWithQuorum, draft: Draft): void {
  for (const machine of cluster.machines) {
    if (needsDrain(cluster, machine)) continue;
    for (const node of cluster.nodesOf(machine)) {
      if (!node.drainedByUs || node.availability === 'active' || node.state !== 'ready') continue;
      const reason = `the controller drained ${machine.instance.id}, which now stays`;
      draft.actOnNode('activateNodes', { nodeId: node.id, via: cluster.swarm.via, reason });
    }
  }
}

/**
 * True while a removal, a person's request, `swarm.yaml`, a repair or the test of a new AMI keeps tasks off the
 * machine.
 */
function needsDrain(cluster: ClusterWithQuorum, machine: Machine): boolean {
  const { instance, group } = machine;
  if (isBeingRemoved(cluster, instance) || hasMachineOrder(cluster, instance.id, 'drain')) return true;
  if (staysDrained(cluster, machine)) return true;
  if (isDrainedForRemedy(cluster, instance.id) || judgeRestartingMachine(cluster, instance) !== undefined) return true;
  return group.pause === undefined && isDonor(group.trial, instance.id, cluster.now);
}
