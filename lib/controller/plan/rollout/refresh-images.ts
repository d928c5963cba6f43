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
  const hold = findRefreshRefusal(cluster, next);
  // Test the KMS key for EBS before taking a newer AMI, or the rollout could miss its maintenance window. Skip the test
  // if it can't launch, because it may itself need the newer AMI.
  if (hold === undefined && !cannotTryKey(cluster) && !proveKey(cluster, draft, next)) return;
  draft.act({ kind: 'refreshImage', group: next.name, onlyIfGone: false, ...(hold && { hold }), reason });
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
  // The update is refused for now. If that is only because the list of local Docker volumes is incomplete, the list may
  // be complete by the maintenance window, so look for a newer AMI only then.
  return isDue && (surveyLocalData(cluster).isComplete || !awaitsWindow(cluster, group));
}

/** True if all machines of the group are healthy and no rollout is in progress or paused. */
function isAtRest(cluster: Cluster, group: Group, next: Group): boolean {
  if (countInService(cluster, group) !== machineCount(group.spec)) return false;
  // True if this group's unfinished rollout doesn't count, because it waits for a person or for the maintenance window.
  // Such a wait can be long, and must not keep other groups from updating their AMIs.
  const mayWait = !canReplaceMachines(group) || (isOnlyManager(group.spec) && group !== next);
  return mayWait || group.rollout.good?.hash === group.hash;
}

/**
 * Replaces an image that EC2 refuses to launch, because its publisher may have withdrawn it. Without another image, no
 * lost machine could come back. So this needs no quorum: it only adds machines (Safety 3), and the rollout to the others
 * waits as usual.
 */
export function replaceGoneImages(cluster: Cluster, draft: Draft): void {
  // One group at a time gets a new AMI, because each change stores a new version of the cluster's settings.
  const next = cluster.groups.find((group) => isRefusedImageDue(cluster, group));
  if (next === undefined) return;
  const reason = `EC2 refuses to launch the image of ${next.name}`;
  draft.act({ kind: 'refreshImage', group: next.name, onlyIfGone: true, reason });
}
