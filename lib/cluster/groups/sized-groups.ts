import { computeRolloutAllowance } from '../../spec/groups/update-policy.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine.ts';
import { hasBegunOperation } from '../operations.ts';
import type { InstanceSeen } from '../seen/observation.ts';
import { chosenToLeave } from './chosen-sizes.ts';
import { type Group, isLive, ownEntry } from './groups.ts';
import { sortForRemoval } from './leaving-order.ts';
import { explainReplacement, needsReplacement } from './replacement.ts';

/** A group that declares a number of machines (`size`) instead of fixed IP addresses. */
export interface SizedGroup {
  readonly group: Group;
  readonly size: number;
  /** All machines of the group that EC2 lists, in any state. */
  readonly instances: readonly InstanceSeen[];
  readonly live: readonly InstanceSeen[];
  /** The maximum number of machines in the group: its size, plus the surge during a rollout. */
  readonly ceiling: number;
  readonly staying: readonly Machine[];
  readonly leaving: readonly SurplusMachine[];
}

/** A machine that the controller must drain, remove from the Swarm and terminate. */
export interface SurplusMachine {
  readonly instance: InstanceSeen;
  readonly why: string;
}

export function listSizedGroups(cluster: Cluster): readonly SizedGroup[] {
  return cluster.groups.flatMap((group) => {
    const { allocation } = group.spec;
    return allocation.kind === 'size' ? [buildSizedGroup(cluster, group, allocation.size)] : [];
  });
}

function buildSizedGroup(cluster: Cluster, group: Group, size: number): SizedGroup {
  const instances = cluster.instances.filter(
    (candidate) => candidate.group === group.name && candidate.logicalId === undefined,
  );
  const live = instances.filter(isLive);
  // True if the controller has begun to remove the machine. It finishes such a removal even if the group's size has
  // grown again, because the machine is already drained.
  const isLeaving = ({ id }: InstanceSeen) => hasBegunOperation(cluster, id, 'leaving');
  const alreadyLeaving = live.filter(isLeaving);
  const awaitsReplacement = (instance: InstanceSeen) =>
    needsReplacement(cluster, { group, instance }) && !isLeaving(instance);
  const ceiling = size + (live.some(awaitsReplacement) ? computeRolloutAllowance(group.spec.update, size).surge : 0);
  const seen = { group, size, instances, live, ceiling };
  const toMachine = (instance: InstanceSeen): Machine => {
    return { group, instance, logicalId: undefined, isUsable: instance.state !== 'unknown', declared: true };
  };
  const surplus = Math.max(live.length - ceiling, alreadyLeaving.length);
  if (surplus === 0) return { ...seen, staying: live.map(toMachine), leaving: [] };
  const rest = live.filter((instance) => !isLeaving(instance)).map(toMachine);
  const chosen = chosenToLeave(cluster, group.name);
  const chosenMachines = rest.filter(({ instance }) => chosen.has(instance.id));
  const others = rest.filter(({ instance }) => !chosen.has(instance.id));
  const order = [...alreadyLeaving, ...sortForRemoval(cluster, chosenMachines), ...sortForRemoval(cluster, others)];
  const why = (instance: InstanceSeen): string =>
    needsReplacement(cluster, { group, instance }) && live.length - alreadyLeaving.length <= size
      ? explainReplacement(cluster, { group, instance })
      : `${group.name} has more machines than declared`;
  return {
    ...seen,
    leaving: order.slice(0, surplus).map((instance) => ({ instance, why: why(instance) })),
    staying: order.slice(surplus).map(toMachine),
  };
}

/** Machines of groups that are no longer declared and that this controller launched. */
export function findMachinesOfRemovedGroups({ records, instances, committed }: Cluster): readonly SurplusMachine[] {
  const launched = new Set([...records.launches.values()].map(({ group }) => group));
  return instances
    .filter((instance) => isLive(instance) && instance.logicalId === undefined && instance.group !== undefined)
    .filter(({ group = '' }) => ownEntry(committed.spec.groups, group) === undefined && launched.has(group))
    .map((instance) => ({ instance, why: `its group ${instance.group} is no longer declared` }));
}
