/**
 * Chooses where a new AMI is tested first. A bad AMI costs a service with a disk two replacements of its machine, and
 * the time of the test between them. Other services just move to another machine.
 */

import { machineCount } from '../../spec/groups/groups.ts';
import type { GroupSpec } from '../../spec/spec.ts';
import type { Cluster } from '../cluster.ts';
import { volumesAt } from '../disks/homes-in-use.ts';
import { type Group, sortedLogicalIdsOf } from '../groups/groups.ts';
import { isOnlyManager } from '../groups/only-manager.ts';
import type { Machine } from '../machine.ts';

/** Chooses the machines that should get a new AMI next. Unless that AMI is still being tested, all of them may. */
export function preferredForTrial(cluster: Cluster, group: Group, machines: readonly Machine[]): readonly Machine[] {
  if (group.trial === undefined) return machines;
  const unhealthyBefore = group.trial.record?.baseline?.unhealthyManagers ?? [];
  const withoutDisks = narrowIfPossible(machines, ({ logicalId }) => !hasDisks(cluster, logicalId));
  // Avoid the managers that failed the load balancer's health checks with the old AMI already, because they can't show
  // whether requests get through with the new AMI.
  return narrowIfPossible(
    withoutDisks,
    ({ logicalId }) => logicalId === undefined || !unhealthyBefore.includes(logicalId),
  );
}

/**
 * Chooses the group that gets a new AMI first. Groups with a machine that holds no disk come first, and among them
 * workers before managers. An empty group can't test an AMI, so it comes last.
 */
export function firstToRefresh(cluster: Cluster, groups: readonly Group[]): Group | undefined {
  const nonEmptyGroups = narrowIfPossible(groups, ({ spec }) => machineCount(spec) > 0);
  const withSpareMachine = narrowIfPossible(nonEmptyGroups, ({ spec }) => hasSpareMachine(cluster, spec));
  return narrowIfPossible(withSpareMachine, ({ spec }) => spec.flavor !== 'swarm-manager')[0];
}

/** Finds other groups that can test this group's next AMI, if every machine of this group holds disks. */
export function findStandIns(cluster: Cluster, { spec }: Group): readonly Group[] {
  const logicalIds = sortedLogicalIdsOf(spec);
  if (logicalIds.length === 0 || !logicalIds.every((logicalId) => hasDisks(cluster, logicalId))) return [];
  return cluster.groups.filter((other) => hasSpareMachine(cluster, other.spec) && getsSameAmi(other.spec, spec));
}

/** True if a group has a machine that can test an AMI: one in the Swarm, without disks, and not the only manager. */
function hasSpareMachine(cluster: Cluster, spec: GroupSpec): boolean {
  if (machineCount(spec) === 0 || isOnlyManager(spec) || spec.flavor === 'vanilla') return false;
  return spec.allocation.kind === 'size' || sortedLogicalIdsOf(spec).some((logicalId) => !hasDisks(cluster, logicalId));
}

function getsSameAmi(one: GroupSpec, other: GroupSpec): boolean {
  const [source, otherSource] = [one.ami.source, other.ami.source];
  if (source.kind === 'id' || otherSource.kind === 'id') return false;
  return source.name === otherSource.name;
}

function hasDisks({ records }: Cluster, logicalId: string | undefined): boolean {
  return volumesAt(records, logicalId).length > 0;
}

/** The items that pass the test, or all of them if none does. */
function narrowIfPossible<Item>(items: readonly Item[], isPreferred: (item: Item) => boolean): readonly Item[] {
  const preferred = items.filter(isPreferred);
  return preferred.length > 0 ? preferred : items;
}
