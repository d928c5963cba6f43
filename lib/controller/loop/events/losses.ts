import { compareText } from '../../../base/text/text-order.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { isLive, sortedLogicalIdsOf } from '../../../cluster/groups/groups.ts';
import { isBeingRemoved, isInService } from '../../../cluster/groups/in-service.ts';
import { isStoppedOnRequest } from '../../../cluster/groups/stopped.ts';
import type { LostMachine, MachinesNoted } from '../../../cluster/machine.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';

/** Finds out which machines are lost, and which of them are no longer missing. */
export function noteMachines(cluster: Cluster, before: MachinesNoted = { inService: [], lost: [] }): MachinesNoted {
  // While the cluster is being deleted, its machines are terminated on purpose, so they don't count as lost.
  if (cluster.records.mode === 'removing') return before;
  const previouslyInService = before.inService
    .flatMap((id) => cluster.instancesById.get(id) ?? [])
    .filter((instance) => !isBeingRemoved(cluster, instance));
  const working = cluster.machines.filter((machine) => isInService(cluster, machine)).map(({ instance }) => instance);
  const inService = new Set([...previouslyInService.filter(isLive), ...working].map(({ id }) => id));
  // People pause the controller in order to stop machines, so such a stop is no loss.
  const isIntended = (instance: InstanceSeen) => cluster.records.pause !== undefined && isStoppedOnRequest(instance);
  const lost = previouslyInService
    .filter((instance) => !isLive(instance) && !isIntended(instance))
    .flatMap(toLostMachine);
  return {
    inService: [...inService].sort(compareText),
    lost: selectStillMissing(cluster, [...before.lost, ...lost], working),
  };
}

function toLostMachine({ id, group, logicalId, state, ended }: InstanceSeen): readonly LostMachine[] {
  if (group === undefined) return [];
  const why = ended === undefined ? '' : ` (${ended})`;
  if (logicalId === undefined) return [{ instanceId: id, group, reason: `a machine of ${group} is ${state}${why}` }];
  return [{ instanceId: id, group, logicalId, reason: `${id} is ${state}${why}` }];
}

/**
 * Selects the lost machines that are still missing: those that have no healthy replacement yet, and that `swarm.yaml`
 * still declares. In a group with a `size`, no new machine replaces a particular lost one. There, the machines that
 * were lost first count as replaced first.
 */
function selectStillMissing(
  { groups }: Cluster,
  lost: readonly LostMachine[],
  working: readonly InstanceSeen[],
): readonly LostMachine[] {
  return groups.flatMap(({ name, spec }) => {
    const lostInGroup = lost.filter(({ group }) => group === name);
    const healthy = working.filter(({ group }) => group === name);
    if (spec.allocation.kind === 'size') {
      const missing = Math.max(0, spec.allocation.size - healthy.length);
      return lostInGroup.slice(Math.max(0, lostInGroup.length - missing));
    }
    const vacantIpAddresses = new Set(
      sortedLogicalIdsOf(spec).filter((id) => !healthy.some(({ logicalId }) => logicalId === id)),
    );
    return lostInGroup.filter(({ logicalId }) => logicalId !== undefined && vacantIpAddresses.has(logicalId));
  });
}
