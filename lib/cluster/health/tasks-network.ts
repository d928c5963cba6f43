import { type Cluster, hasQuorum } from '../cluster.ts';
import { isLive } from '../groups/groups.ts';
import { isBeingRemoved } from '../groups/in-service.ts';
import type { NetworkSeen } from '../seen/observation.ts';

/**
 * Lists the machines whose overlay networks and disks the controller checks: those with tasks, which may need each
 * other. A single such machine counts only if it is a worker, whose disk may be full. A machine whose disk was full
 * also counts without tasks, because only its answer ends the alarm.
 */
export function machinesWithTasks(cluster: Cluster): readonly string[] {
  if (!hasQuorum(cluster)) return [];
  const wereFull = new Set(cluster.input.lastKnown?.machineDisks?.map(({ instanceId }) => instanceId));
  const ids = cluster.swarm.nodes.flatMap(({ id, state, tasks }) => {
    const instance = cluster.instanceOfNode(id);
    if (instance === undefined || !isLive(instance) || state !== 'ready') return [];
    // Include a machine if it has tasks, or if its disk was full at its last report. In a large Swarm the leader
    // doesn't count tasks, so `tasks` is `undefined`, and the machine is assumed to have some.
    return tasks !== 0 || wereFull.has(instance.id) ? [instance.id] : [];
  });
  const isSingleManagerOrNone = ids.length < 2 && ids.every((id) => cluster.trustedManagers.has(id));
  return isSingleManagerOrNone ? [] : [...new Set(ids)].sort();
}

/** False if the controller has not checked the overlay networks in this round, although several machines run tasks. */
export function isNetworkKnown(cluster: Cluster): boolean {
  return cluster.observation.network !== undefined || machinesWithTasks(cluster).length === 0;
}

/** Lists the machines whose tasks can't find services by name, except machines that are being removed anyway. */
export function machinesWithWrongNames(
  cluster: Cluster,
): readonly { readonly instanceId: string; readonly wrong: NonNullable<NetworkSeen['wrongNames']> }[] {
  return [...(cluster.observation.network ?? [])].flatMap(([instanceId, { wrongNames }]) => {
    const instance = cluster.instancesById.get(instanceId);
    const stays = instance !== undefined && isLive(instance) && !isBeingRemoved(cluster, instance);
    return stays && wrongNames !== undefined ? [{ instanceId, wrong: wrongNames }] : [];
  });
}
