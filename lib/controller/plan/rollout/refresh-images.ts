import type { Cluster, ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { surveyLocalData } from '../../../cluster/disks/local-data.ts';
import type { Group } from '../../../cluster/groups/groups.ts';
import { isRefreshDue, isRefusedImageDue, mayRefreshEarly } from '../../../cluster/groups/image-refresh.ts';
import { countInService } from '../../../cluster/groups/in-service.ts';
import { isOnlyManager } from '../../../cluster/groups/only-manager.ts';
import { awaitsWindow, findRefreshRefusal, wasRefreshHeld } from '../../../cluster/groups/refresh-delays.ts';
import { findStandIns, firstToRefresh } from '../../../cluster/trials/first-machine.ts';
import { machineCount } from '../../../spec/groups/groups.ts';
import { allVotersWork, canReplaceMachines } from '../disruption-budget.ts';
import type { Draft } from '../draft.ts';
import { cannotTryKey, proveKey } from './key-trials.ts';

/**
 * Looks for a newer image for the first group whose image is too old, workers before managers. The rollout that follows
 * is voluntary. So it starts only while nothing else is in progress and every machine is healthy.
 */
export function refreshOldImages(cluster: ClusterWithQuorum, draft: Draft): void {
  const { groups } = cluster;
  const due = groups.filter((group) => canReplaceMachines(group) && isAmiCheckDue(cluster, group));
  const first = firstToRefresh(cluster, due);
  if (first === undefined || !draft.isIdle || !allVotersWork(cluster)) return;
  const next = chooseSubstituteGroup(cluster, first) ?? first;
  if (!groups.every((group) => isAtRest(cluster, group, next))) return;
  const expired = `the image of ${first.name} was pinned more than ${first.spec.update.refresh} ago`;
  const reason = next === first ? expired : `${expired}, and ${next.name} can try a newer one without stopping a disk`;
  const refusal = findRefreshRefusal(cluster, next);
  // Test the KMS key for EBS before taking a newer AMI, or the rollout could miss its maintenance window. Skip the test
  // if it can't launch, because it may itself need the newer AMI.
  if (refusal === undefined && !cannotTryKey(cluster) && !proveKey(cluster, draft, next)) return;
  draft.act({ kind: 'refreshImage', group: next.name, onlyIfGone: false, ...(refusal && { hold: refusal }), reason });
}

/**
 * Chooses another group of machines to test a newer AMI first, if every machine of `group` has a service's disk, so
 * that testing there would stop a service. The other group gets the newer AMI although its own isn't old yet.
 */
function chooseSubstituteGroup(cluster: Cluster, group: Group): Group | undefined {
  if (findRefreshRefusal(cluster, group) !== undefined) return undefined;
  const isReady = (other: Group) =>
    canReplaceMachines(other) &&
    !cluster.unbuildable?.has(other.name) &&
    findRefreshRefusal(cluster, other) === undefined &&
    !awaitsWindow(cluster, other);
  const standIn = firstToRefresh(cluster, findStandIns(cluster, group).filter(isReady));
  return standIn !== undefined && mayRefreshEarly(cluster, standIn) ? standIn : undefined;
}

/**
 * True if it is time to look for a newer AMI for the group. While the group's update is postponed, the controller still
 * looks every day, because people only need to hear of the delay if a newer AMI exists.
 */
function isAmiCheckDue(cluster: Cluster, group: Group): boolean {
  if (cluster.unbuildable?.has(group.name)) return false;
  const isDue = isRefreshDue(cluster, group);
  if (!isDue && !wasRefreshHeld(cluster, group)) return false;
  if (findRefreshRefusal(cluster, group) === undefined) return !awaitsWindow(cluster, group);
  // The group's AMI update is refused for now, but look for a newer AMI anyway, so that people hear of the delay. If
  // some machines haven't listed their local Docker volumes yet, wait for the maintenance window instead, because their
  // answers may lift the refusal by then.
  return isDue && (surveyLocalData(cluster).isComplete || !awaitsWindow(cluster, group));
}

/** True if all machines of the group are healthy and no rollout is in progress or paused. */
function isAtRest(cluster: Cluster, group: Group, next: Group): boolean {
  if (countInService(cluster, group) !== machineCount(group.spec)) return false;
  // True if an unfinished rollout of this group doesn't block the AMI update of the group `next`. That is so if the
  // rollout waits for a person or for the maintenance window, because such a wait can be long.
  const mayIgnoreRollout = !canReplaceMachines(group) || (isOnlyManager(group.spec) && group !== next);
  return mayIgnoreRollout || group.rollout.good?.hash === group.hash;
}

/**
 * Switches a group to another AMI if EC2 refuses to launch its present one, which the publisher may have withdrawn.
 * Otherwise no lost machine could come back. This needs no quorum, because it stops no machine (Safety 3): the running
 * machines get the new AMI through a normal rollout, with its usual checks.
 */
export function replaceGoneImages(cluster: Cluster, draft: Draft): void {
  // One group at a time gets a new AMI, because each change stores a new version of the cluster's settings.
  const next = cluster.groups.find((group) => isRefusedImageDue(cluster, group));
  if (next === undefined) return;
  const reason = `EC2 refuses to launch the image of ${next.name}`;
  draft.act({ kind: 'refreshImage', group: next.name, onlyIfGone: true, reason });
}
