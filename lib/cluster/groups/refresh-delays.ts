import { machineCount } from '../../spec/groups/groups.ts';
import { refreshWindowOf } from '../../spec/settings/disks.ts';
import { minutesLeft } from '../../spec/settings/weekly-window.ts';
import type { Cluster } from '../cluster.ts';
import { volumesAt } from '../disks/homes-in-use.ts';
import { adviseOnLocalData, findLocalDataOn, findLocalDataRefusal, surveyLocalData } from '../disks/local-data.ts';
import { type Group, isLive, sortedLogicalIdsOf } from './groups.ts';
import { imageExpiry } from './image-refresh.ts';
import { allowsOutage } from './only-manager.ts';

/**
 * Why the controller doesn't begin to update (refresh) a group to a newer AMI. The cluster still counts as healthy
 * meanwhile, because its settings keep the old AMI until the update begins.
 */

export interface RefreshHold {
  /** Why the update to a newer AMI is postponed, as a clause that fits after "because". */
  readonly reason: string;
  /** What a person can do so that the postponed AMI update begins, in complete sentences. */
  readonly remedy: string;
}

/** Says why updating this group to a newer AMI would lose local data (Safety 24). `undefined` if it would not. */
export function findRefreshRefusal(cluster: Cluster, { name, spec }: Group): RefreshHold | undefined {
  const machines = cluster.instances.filter((instance) => instance.group === name && isLive(instance));
  const reason =
    spec.flavor === 'vanilla' || machines.length === 0 ? undefined : findLocalDataRefusal(cluster, machines);
  if (reason === undefined) return undefined;
  const anyway = `To accept the loss this time, run \`everswarm machine refresh ${name}\`.`;
  return { reason, remedy: `${adviseOnLocalData(findLocalDataOn(cluster, machines))} ${anyway}` };
}

/** True if the controller has found a newer AMI for the group, but has postponed the update. */
export function wasRefreshHeld(cluster: Cluster, group: Group): boolean {
  const check = cluster.records.imageChecks?.get(group.name);
  // The stored check for a newer AMI counts only if it was made after the group's current AMI became due for an update.
  // If a person has updated the AMI since the check, the new AMI is due later, and the check is outdated.
  return check?.isHeld === true && check.at >= (imageExpiry(cluster, group) ?? Number.POSITIVE_INFINITY);
}

/**
 * Says why a group's update to a newer AMI is postponed until a person acts, or returns `undefined` if it isn't. If the
 * managers can't list all volumes now, the reason comes from the controller's last check for a newer AMI.
 */
export function findHeldRefresh(cluster: Cluster, group: Group): RefreshHold | undefined {
  const refusal = wasRefreshHeld(cluster, group) ? findRefreshRefusal(cluster, group) : undefined;
  if (refusal === undefined || surveyLocalData(cluster).isComplete) return refusal;
  return { ...refusal, reason: cluster.records.imageChecks?.get(group.name)?.problem ?? refusal.reason };
}

export function countHeldRefreshes(cluster: Cluster): number {
  return cluster.groups.filter((group) => findHeldRefresh(cluster, group) !== undefined).length;
}

/**
 * True if updating the group's AMI stops services with disks or the only manager, and so must happen in the weekly
 * maintenance window.
 */
export function keepsToWindow({ records, committed }: Cluster, { spec }: Group): boolean {
  const hasDisks = sortedLogicalIdsOf(spec).some((logicalId) => volumesAt(records, logicalId).length > 0);
  return (hasDisks || allowsOutage(spec)) && refreshWindowOf(committed.spec) !== undefined;
}

/**
 * A generous estimate of how long replacing one machine takes, including the drain, the boot and `healthySeconds`. It
 * decides whether a group's update fits into the rest of the maintenance window.
 */
const MINUTES_PER_REPLACEMENT = 10;

/**
 * True if an AMI update must wait for the weekly maintenance window. An update runs to its end once begun, so it begins
 * only if all machines fit into the rest of the window. A group too large for that begins in the first half.
 */
export function awaitsWindow(cluster: Cluster, group: Group): boolean {
  const window = keepsToWindow(cluster, group) ? refreshWindowOf(cluster.committed.spec) : undefined;
  if (window === undefined) return false;
  const needed = Math.min(window.minutes / 2, MINUTES_PER_REPLACEMENT * machineCount(group.spec));
  return minutesLeft(window, cluster.now) < needed;
}
