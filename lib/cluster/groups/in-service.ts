import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine.ts';
import { hasBegunOperation } from '../operations.ts';
import type { InstanceSeen } from '../seen/observation.ts';
import { isDrainedForRemedy } from '../starts/faults.ts';
import { type Group, isLive, sortedLogicalIdsOf } from './groups.ts';
import { machineAt } from './logical-ids.ts';

/**
 * A member of a group: a fixed IP address with or without a machine, or a machine of a group without fixed addresses.
 */
export interface GroupMember {
  readonly logicalId: string | undefined;
  readonly instance: InstanceSeen | undefined;
}

export function groupMembers(cluster: Cluster, { name, spec }: Group): readonly GroupMember[] {
  if (spec.allocation.kind === 'logicalIds') {
    return sortedLogicalIdsOf(spec).map((logicalId) => ({ logicalId, instance: machineAt(cluster, logicalId) }));
  }
  return cluster.instances
    .filter(
      (candidate) => candidate.group === name && candidate.logicalId === undefined && candidate.state !== 'terminated',
    )
    .map((instance) => ({ logicalId: undefined, instance }));
}

/** True if the controller has started to remove or replace the machine. */
export function isBeingRemoved(cluster: Cluster, { id }: InstanceSeen): boolean {
  return hasBegunOperation(cluster, id, 'leaving') || hasBegunOperation(cluster, id, 'rolling');
}

/** True once the controller has begun to remove the machine, or to drain it for a restart. */
export function isAboutToStop(cluster: Cluster, instance: InstanceSeen): boolean {
  return isBeingRemoved(cluster, instance) || isDrainedForRemedy(cluster, instance.id);
}

/** True if the machine is healthy and is not being removed. Status, dashboard and metrics count these as healthy. */
export function isInService(cluster: Cluster, machine: Pick<Machine, 'group' | 'instance' | 'logicalId'>): boolean {
  const { instance } = machine;
  return isLive(instance) && !isBeingRemoved(cluster, instance) && cluster.healthOf(machine).kind === 'healthy';
}

export function countInService(cluster: Cluster, group: Group): number {
  return groupMembers(cluster, group).filter(
    ({ logicalId, instance }) => instance !== undefined && isInService(cluster, { group, logicalId, instance }),
  ).length;
}
