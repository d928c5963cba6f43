import type { Cluster } from '../../../cluster/cluster.ts';
import {
  adviseOnLocalData,
  findLocalDataOn,
  findLocalDataRefusal,
  surveyLocalData,
} from '../../../cluster/disks/local-data.ts';
import type { LoadsNoted } from '../../../cluster/input.ts';

/** The machines of a group that no task needs. */
interface Unneeded {
  readonly group: string;
  readonly instanceIds: readonly string[];
}

export function hasLocalData(cluster: Cluster, instanceId: string | undefined): boolean {
  if (instanceId === undefined) return false;
  const instance = cluster.instancesById.get(instanceId);
  return instance !== undefined && findLocalDataOn(cluster, [instance]).length > 0;
}

/** True unless it is certain that the cluster has no local data. */
export function mayHaveLocalData(cluster: Cluster): boolean {
  const { volumes, isComplete } = surveyLocalData(cluster);
  return !isComplete || volumes.some(({ isGlobal }) => !isGlobal);
}

/**
 * Finds the autoscaling groups that could shrink, but keep machines because those have data in local Docker volumes,
 * and says why.
 * Safety 24: shrinking terminates no machine with such data.
 * @param spare the machines that can be removed
 * @param regardless the machines that could be removed if no machine had local data
 */
export function listGroupsKeptForData(
  cluster: Cluster,
  spare: readonly Unneeded[],
  regardless: readonly Unneeded[],
): NonNullable<LoadsNoted['kept']> {
  if (regardless.length === 0) return [];
  const leaving = surveyLocalData(cluster).isComplete ? spare : [];
  return regardless.flatMap(({ group, instanceIds }) => {
    if (instanceIds.length <= (leaving.find((unneeded) => unneeded.group === group)?.instanceIds.length ?? 0))
      return [];
    const machines = instanceIds.flatMap((id) => cluster.instancesById.get(id) ?? []);
    const why = findLocalDataRefusal(cluster, machines);
    const remedy = adviseOnLocalData(findLocalDataOn(cluster, machines));
    return why === undefined ? [] : [{ group, reason: `not shrinking it: ${why}. ${remedy}` }];
  });
}
