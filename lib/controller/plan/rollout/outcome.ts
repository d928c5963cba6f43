import { TAG } from '../../../base/names.ts';
import { compareText } from '../../../base/text/text-order.ts';
import { SECOND } from '../../../base/time.ts';
import type { Cluster, ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { type Group, isLive, isOutdated, slotOfLogicalId } from '../../../cluster/groups/groups.ts';
import { hasBeenHealthyLongEnough } from '../../../cluster/groups/healthy-seconds.ts';
import { isOnlyManager } from '../../../cluster/groups/only-manager.ts';
import { hasSuccessor } from '../../../cluster/groups/replacement.ts';
import { chooseNextFallback } from '../../../cluster/launches/fallback.ts';
import { judgeLaunchOutcome } from '../../../cluster/launches/launches.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { Machine } from '../../../cluster/machine.ts';
import type { LaunchRecord } from '../../../cluster/records.ts';
import { machineCount } from '../../../spec/groups/groups.ts';
import { refreshTime } from '../../../spec/groups/update-policy.ts';
import { canAddVoter } from '../disruption-budget.ts';
import type { Draft } from '../draft.ts';
import { formatIds } from '../named.ts';

/**
 * Decides for each group whether its rollout has succeeded or failed. After a success the configuration is recorded as
 * good. A rollout fails if a new machine is not healthy within the group's `timeout`, or if several launches in a row fail.
 */
export function planRolloutOutcomes(cluster: ClusterWithQuorum, draft: Draft): void {
  for (const group of cluster.groups) judgeRollout(cluster, draft, group);
}

function judgeRollout(cluster: ClusterWithQuorum, draft: Draft, group: Group): void {
  const { name, hash, pause, rollout } = group;
  if (holdUnbuildable(cluster, draft, group)) return;
  if (hash === undefined || pause !== undefined) return;
  if (rollBackFailedAmi(cluster, draft, group)) return;
  const members = cluster.machines.filter((machine) => machine.group === group);
  if (rollout.good?.hash !== hash && group.trial === undefined && isRolloutComplete(cluster, group, members)) {
    const good = { version: cluster.committed.version, hash };
    const reason = `all ${members.length} machines of ${name} have the configuration ${hash} and are healthy`;
    const record = { group: name, good, pause: undefined, resumedAt: undefined };
    draft.act({ kind: 'settleRollout', record, reason });
    return;
  }
  // A failed replacement of a cluster's only manager is handled by `planOnlyManagerRollback` instead, because this
  // function runs only with a quorum, which that failure takes away.
  if (isOnlyManager(group.spec)) return;
  const isUnderWay = rollout.good !== undefined && rollout.good.hash !== hash;
  const failure = isUnderWay || members.some(isOutdated) ? findRolloutFailure(cluster, group) : undefined;
  if (failure !== undefined) planFailure(cluster, draft, { group, hash, failure });
}

/**
 * Rolls a group back to its previous AMI if the new AMI has failed its test on one machine. The group's other settings
 * stay, because a person may have changed them meanwhile.
 * @returns true if the new AMI has failed
 */
function rollBackFailedAmi({ now, committed }: Cluster, draft: Draft, { name, rollout, trial }: Group): boolean {
  const why = trial?.record?.failure?.why;
  if (trial === undefined || why === undefined) return false;
  const { hash, imageId } = trial.subject;
  const reason = `the new AMI ${imageId} has failed, because ${why}`;
  const record = { ...rollout, pause: { hash, by: 'controller', reason, at: now }, resumedAt: undefined };
  if (trial.isFormerWithdrawn) draft.act({ kind: 'pauseRollout', record, reason });
  else
    draft.act({
      kind: 'rollBack',
      group: name,
      toVersion: committed.version,
      image: trial.formerImage,
      record,
      reason,
    });
  return true;
}

function isRolloutComplete(cluster: Cluster, { spec }: Group, members: readonly Machine[]): boolean {
  if (members.length !== machineCount(spec)) return false;
  return members.every(
    (machine) =>
      !isOutdated(machine) && cluster.healthy.has(machine.instance.id) && hasBeenHealthyLongEnough(cluster, machine),
  );
}

/** Says why the rollout of the group's configuration has failed, or returns `undefined` if it has not. */
function findRolloutFailure(cluster: ClusterWithQuorum, group: Group): string | undefined {
  for (const [, record] of [...cluster.records.launches].sort(([a], [b]) => compareText(a, b))) {
    if (!isLaunchOfRollout(group, record)) continue;
    const outcome = judgeLaunchOutcome(cluster, record.slot);
    const isSettled = outcome.kind === 'settled';
    if (isSettled && chooseNextFallback(cluster, group, outcome.record) !== undefined) continue;
    const failure =
      (isSettled ? whyLaunchesFailed(group, record, outcome.failures) : undefined) ??
      whyMachinesFailed(cluster, group, record);
    if (failure !== undefined) return failure;
  }
  return undefined;
}

/**
 * True if a failure of this launch would mean that the group's rollout has failed: the launch has the group's new
 * configuration, and its machines have not been recorded as healthy yet.
 */
function isLaunchOfRollout({ name, spec, hash }: Group, record: LaunchRecord): boolean {
  if (record.group !== name || configOf(record) !== hash || record.confirmedAt !== undefined) return false;
  // Ignore a launch whose AMI EC2 has refused, if the group updates its AMI automatically. Counting it would pause the
  // rollout, and the pause would keep the controller from switching to another AMI.
  if (record.refusedImage === true && refreshTime(spec.update) !== undefined) return false;
  // Ignore a launch for an IP address that is no longer declared, because the controller itself terminated that
  // machine.
  const { allocation } = spec;
  return allocation.kind === 'size' || allocation.logicalIds.map(slotOfLogicalId).includes(record.slot);
}

/**
 * Says why failed launches end the rollout, if they do.
 * @param failures how many launches in a row have failed for the same IP address or zone, including this launch
 */
function whyLaunchesFailed({ rollout }: Group, record: LaunchRecord, failures: number): string | undefined {
  const hasFailed = record.state === 'failed' || failures > record.failures;
  const isAfterResume = record.intendedAt >= (rollout.resumedAt ?? 0);
  if (!hasFailed || !isAfterResume || failures < LIMITS.failuresToHalt) return undefined;
  const last = record.lastError === undefined ? '' : ` (last error: ${record.lastError})`;
  return `${failures} launches in a row failed for ${record.slot}${last}`;
}

/** Names the machines of a launch that are still not healthy after the group's `timeout`. */
function whyMachinesFailed(cluster: ClusterWithQuorum, group: Group, record: LaunchRecord): string | undefined {
  const { timeout } = group.spec.update;
  const since = Math.max(record.launchedAt ?? record.intendedAt, group.rollout.resumedAt ?? 0);
  const latestStart = cluster.now - timeout * SECOND;
  if (record.state !== 'launched' || since > latestStart) return undefined;
  const couldJoin = () => findJoinableSince(cluster, record.slot) <= latestStart;
  const unhealthy = record.instanceIds.filter(
    (id) => !cluster.healthy.has(id) && isStillLive(cluster, id) && isOverdue(cluster, group, id, couldJoin),
  );
  return unhealthy.length === 0 ? undefined : `${formatIds(unhealthy)} did not become healthy within ${timeout} s`;
}

/**
 * Returns since when the controller could have joined a new manager to the Swarm. A manager that has booted must wait
 * until the other managers allow another voter, so the rollout's `timeout` counts only from then. The time starts again
 * whenever another manager is replaced.
 */
function findJoinableSince(cluster: ClusterWithQuorum, slot: string): number {
  if (!canAddVoter(cluster.swarm)) return cluster.now;
  const slots = new Set(cluster.managers.map(({ logicalId }) => slotOfLogicalId(logicalId)));
  const others = [...cluster.records.launches.values()].filter(
    (launch) => slots.has(launch.slot) && launch.slot !== slot,
  );
  return Math.max(0, ...others.map(({ launchedAt = 0, confirmedAt = 0 }) => Math.max(launchedAt, confirmedAt)));
}

/**
 * True if a new machine that is still unhealthy after the group's timeout makes the rollout fail.
 * @param couldJoin says whether the machine has had enough time to join the Swarm
 */
function isOverdue(cluster: Cluster, group: Group, instanceId: string, couldJoin: () => boolean): boolean {
  const instance = cluster.instancesById.get(instanceId);
  if (instance === undefined) return false;
  const { kind } = cluster.healthOf({ group, instance, logicalId: instance.logicalId });
  // Don't blame a machine that the controller hasn't asked for its state yet. A machine that has booted but is not in
  // the Swarm (`blank`) is blamed only if the controller has been free to join it for the whole timeout.
  return kind !== 'notAsked' && (kind !== 'blank' || couldJoin());
}

/** False for a terminated machine, which EC2 still lists for an hour. It counts as a failed launch instead. */
function isStillLive({ instancesById }: Cluster, instanceId: string): boolean {
  const instance = instancesById.get(instanceId);
  return instance !== undefined && isLive(instance);
}

/** The hash of the requested configuration, from the tags in the launch request. */
function configOf({ request }: LaunchRecord): string | undefined {
  return request.tags[TAG.configHash];
}

interface FailedRollout {
  readonly group: Group;
  readonly hash: string;
  readonly failure: string;
}

/**
 * True if a failed rollout is rolled back automatically: if `onFailure` says so, or it was the controller's own AMI
 * update.
 */
export function returnsByItself({ records }: Cluster, { name, spec, hash, rollout }: Group): boolean {
  const isRefresh = records.imageChecks?.get(name)?.refreshedTo === hash && rollout.good?.hash !== hash;
  return spec.update.onFailure === 'rollback' || isRefresh;
}

function planFailure(cluster: Cluster, draft: Draft, { group, hash, failure }: FailedRollout): void {
  const { name, rollout } = group;
  const pause = { hash, by: 'controller', reason: failure, at: cluster.now };
  const record = { ...rollout, pause, resumedAt: undefined };
  if (returnsByItself(cluster, group) && rollout.good !== undefined) {
    const reason = `the rollout of ${name} to ${hash} failed: ${failure}; the last good version is ${rollout.good.version}`;
    draft.act({ kind: 'rollBack', group: name, toVersion: rollout.good.version, record, reason });
    return;
  }
  draft.act({ kind: 'pauseRollout', record, reason: `the rollout of ${name} to ${hash} failed: ${failure}` });
}

/** Reports a paused rollout and how many machines it has left. */
export function holdPausedRollout(draft: Draft, { name, pause }: Group, machines: readonly Machine[]): void {
  const former = machines.filter(isOutdated).length;
  if (pause === undefined || former === 0) return;
  const left = `${former} of ${machines.length} machines still have an old configuration`;
  const resume = `to continue, run "everswarm cluster rollout resume ${name}"`;
  draft.hold('rollout-paused', name, `paused by ${pause.by}: ${pause.reason}; ${left}; ${resume}`);
}

/** Reports a group whose declared configuration gives no launch request. @returns true for such a group */
export function holdUnbuildable(cluster: Cluster, draft: Draft, group: Group): boolean {
  const problem = cluster.unbuildable?.get(group.name);
  if (problem === undefined) return false;
  const lost = hasSuccessor(cluster, group) ? `get version ${group.version}` : "can't come back";
  draft.hold('refused', group.name, `healthy machines stay, and lost ones ${lost}, because ${problem}`);
  return true;
}
