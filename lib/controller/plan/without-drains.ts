import type { ClusterWithQuorum } from '../../cluster/cluster.ts';
import { isReplacementUrgent } from '../../cluster/groups/replacement.ts';
import { isDrainedForRemedy } from '../../cluster/starts/faults.ts';
import type { Action, Plan } from './action.ts';

/**
 * Takes the drains of some machines out of a plan's actions, together with the actions that record the start of their
 * replacement or removal.
 * @param machines the instance ids of those machines, by node id
 */
export function withoutDrains(actions: Plan['actions'], machines: ReadonlyMap<string, string>): Plan['actions'] {
  const instances = new Set(machines.values());
  return actions.flatMap((action): readonly Action[] => {
    if (action.kind === 'beginOperation') return instances.has(action.operation.instanceId) ? [] : [action];
    if (action.kind !== 'drainNodes') return [action];
    const nodeIds = action.nodeIds.filter((id) => !machines.has(id));
    return nodeIds.length === 0 ? [] : [{ ...action, nodeIds }];
  });
}

/** The machines that the plan drains although they work, by node id. */
export function findVoluntaryDrains(cluster: ClusterWithQuorum, { actions }: Plan): ReadonlyMap<string, string> {
  const { swarm, instancesById } = cluster;
  const drained = new Set(actions.flatMap((action) => (action.kind === 'drainNodes' ? action.nodeIds : [])));
  return new Map(
    swarm.nodes.flatMap(({ id: nodeId, state }) => {
      const instance = drained.has(nodeId) ? instancesById.get(swarm.machines.get(nodeId) ?? '') : undefined;
      if (instance === undefined || isDrainedForRemedy(cluster, instance.id)) return [];
      const isVoluntary = state === 'ready' && !isReplacementUrgent(cluster, instance);
      return isVoluntary ? [[nodeId, instance.id]] : [];
    }),
  );
}
