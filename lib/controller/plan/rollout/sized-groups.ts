import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { isOutdated } from '../../../cluster/groups/groups.ts';
import { hasBeenHealthyLongEnough } from '../../../cluster/groups/healthy-seconds.ts';
import { sortForRemoval } from '../../../cluster/groups/leaving-order.ts';
import { explainReplacement, isReplacementDue, isReplacementUrgent } from '../../../cluster/groups/replacement.ts';
import type { SizedGroup } from '../../../cluster/groups/sized-groups.ts';
import { describeSharedFault, findSharedFault } from '../../../cluster/health/shared-fault.ts';
import { describeKeyProblem } from '../../../cluster/launches/key-trials.ts';
import type { Machine } from '../../../cluster/machine.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import { computeRolloutAllowance, type RolloutAllowance } from '../../../spec/groups/update-policy.ts';
import { allVotersWork } from '../disruption-budget.ts';
import type { Draft } from '../draft.ts';
import { isUnsettled, spreadLaunches } from '../launch/sized-groups.ts';
import { beginRemoval } from '../nodes/drain.ts';
import { awaitsDemotion } from '../swarm/promoted-workers.ts';
import { proveKey } from './key-trials.ts';
import { holdPausedRollout } from './outcome.ts';
import { isRolloutStalled, MAX_SKIPPED } from './stalled.ts';

/**
 * Rolls out a new configuration to groups declared by size. It launches new machines within the surge. Once they have
 * been healthy for `healthySeconds`, it marks as many old machines for removal as the group can spare.
 * `removeSurplusMachines` then drains, removes and terminates them.
 * The first machine with a new configuration is replaced alone, so that a bad configuration harms only one machine. The
 * progress is not stored, because the machines' tags show it.
 */
export function rollSizedGroups(cluster: ClusterWithQuorum, draft: Draft): void {
  for (const sized of cluster.sizedGroups) {
    const { group, staying } = sized;
    holdPausedRollout(draft, group, staying);
    const old = staying.filter((machine) => isReplacementDue(cluster, machine));
    const fault = findSharedFault(cluster, group);
    if (fault !== undefined && cluster.now < fault.until)
      draft.hold('shared-fault', group.name, describeSharedFault(fault), fault.until);
    if (old.length === 0) continue;
    if (allVotersWork(cluster)) rollGroup(cluster, draft, { ...sized, old });
    else draft.hold('rollout', group.name, 'a manager is unhealthy; the rollout continues after the repair');
  }
}

interface Rolling extends SizedGroup {
  /** The machines that the rollout must replace now. */
  readonly old: readonly Machine[];
}

function rollGroup(cluster: ClusterWithQuorum, draft: Draft, rolling: Rolling): void {
  const { group, size, staying, old } = rolling;
  const progress = measureProgress(cluster, rolling);
  const { proven, urgent, hasUnproven, spare, surge } = progress;
  // 1 if an old machine must be removed before a new one can be launched, because the group is full and its update
  // policy allows no extra machines (no surge). Otherwise 0.
  const mustLeaveFirst = surge === 0 && staying.length === size ? 1 : 0;
  const alreadyReplaced = hasUnproven ? 0 : Math.max(mustLeaveFirst, staying.length - size);
  const remove = (instance: InstanceSeen) => {
    if (awaitsDemotion(cluster, draft, instance)) return;
    const reason = `${explainReplacement(cluster, { group, instance })}; ${proven} of ${size} are healthy`;
    beginRemoval(cluster, draft, instance, reason);
  };
  const healthyOld = old.filter(({ instance }) => cluster.healthy.has(instance.id));
  const outcomes = [
    // First remove the unhealthy machines whose replacement is urgent: all of them if enough other machines are
    // healthy, and otherwise as many as have already been replaced by a new machine.
    removeAllowed(draft, urgent, { count: spare >= 0 ? urgent.length : alreadyReplaced, remove }),
    removeAllowed(draft, sortForRemoval(cluster, healthyOld), { count: spare, remove }),
  ];
  if (outcomes.includes('group-waits') && urgent.length === 0) return;
  if (hasUnproven) {
    draft.wait(until('newMachinesProved'), group.name);
    return;
  }
  if (
    outcomes.every((outcome) => outcome === 'none-due') &&
    describeKeyProblem(cluster) === undefined &&
    !isRolloutStalled(cluster, draft, group)
  ) {
    draft.wait(until('outdatedMachinesReplaced'), group.name);
  }
  launchSuccessors(cluster, draft, rolling, progress);
}

/** How far the rollout of a group has come, and what the group's update policy allows now. */
interface RolloutProgress {
  /** How many machines have been healthy for `healthySeconds`. */
  readonly proven: number;
  /** The unhealthy machines whose replacement is urgent. */
  readonly urgent: readonly InstanceSeen[];
  /**
   * True if the group has a machine that hasn't been healthy for `healthySeconds` yet, for example because it is new.
   * The machines in `urgent` don't count.
   */
  readonly hasUnproven: boolean;
  /**
   * How many machines the group can lose now and still have as many healthy ones as its update policy demands. Only
   * machines that have been healthy for `healthySeconds` count. Negative if the group has too few already.
   */
  readonly spare: number;
  /** How many machines the group may have above its size. */
  readonly surge: number;
}

function measureProgress(cluster: ClusterWithQuorum, { group, size, staying, old }: Rolling): RolloutProgress {
  const isHealthy = ({ instance }: Machine) => cluster.healthy.has(instance.id);
  const proven = staying.filter((machine) => isHealthy(machine) && hasBeenHealthyLongEnough(cluster, machine));
  const urgent = old.filter((machine) => !isHealthy(machine) && isReplacementUrgent(cluster, machine.instance));
  const declared = computeRolloutAllowance(group.spec.update, size);
  const isKnownToWork = group.rollout.good?.hash === group.hash || proven.some((machine) => !isOutdated(machine));
  const { surge, unavailable } = isKnownToWork && group.trial === undefined ? declared : limitToOneMachine(declared);
  return {
    proven: proven.length,
    urgent: urgent.map(({ instance }) => instance),
    hasUnproven: proven.length + urgent.length < staying.length,
    spare: proven.length - (size - unavailable),
    surge,
  };
}

function launchSuccessors(
  cluster: ClusterWithQuorum,
  draft: Draft,
  { group, size, live, staying, old }: Rolling,
  { surge, urgent }: RolloutProgress,
): void {
  const upToDate = staying.length - old.length;
  // Machines that are being removed still count until they are gone.
  const allowed = Math.min(size - upToDate, size + surge - live.length);
  // Replacements of lost machines come first, because a plan can't launch twice for a group in one zone.
  const isLaunching = draft.actions.some((action) => action.kind === 'launch' && action.group === group.name);
  if (allowed <= 0 || isLaunching || isUnsettled(cluster, group)) return;
  const launched = Math.max(0, staying.length - size);
  const missing =
    urgent.length > 0 ? allowed : countReplaceable(draft, sortForRemoval(cluster, old), allowed + launched) - launched;
  if (missing <= 0) return;
  // Test the KMS key for EBS first, because a launch that fails because of the key would count against the new
  // configuration.
  if (urgent.length === 0 && !proveKey(cluster, draft, group)) return;
  const beside = staying.map(({ instance }) => instance);
  const why = `the rollout of ${group.name} has ${old.length} of ${size} machines left`;
  spreadLaunches(cluster, draft, { group, missing, beside, why });
}

/** Counts up to `max` machines that may leave, so that nobody pays for the successor of a machine that must stay. */
function countReplaceable(draft: Draft, candidates: readonly InstanceSeen[], max: number): number {
  let [replaceable, skipped] = [0, 0];
  for (const { id } of candidates) {
    if (replaceable >= max || skipped > MAX_SKIPPED) break;
    const refusal = draft.impact.findRefusal(id, 'end');
    if (refusal === undefined || refusal.awaitsWork) replaceable += 1;
    else {
      draft.impact.report(id, 'end');
      if (refusal.isOwn !== true) break;
      skipped += 1;
    }
  }
  return replaceable;
}

/**
 * Begins to remove up to `count` of the candidates. A machine that may not be stopped, for example because it has local
 * data, is skipped, so that it doesn't block the rollout for all other machines.
 * @returns `group-waits` if a refusal applies to the whole group
 */
function removeAllowed(
  draft: Draft,
  candidates: readonly InstanceSeen[],
  { count, remove }: { readonly count: number; remove(instance: InstanceSeen): void },
): 'none-due' | 'planned' | 'group-waits' {
  let [removed, skipped] = [0, 0];
  for (const instance of candidates) {
    if (removed >= count || skipped > MAX_SKIPPED) break;
    if (draft.impact.admit(instance.id, 'end')) {
      remove(instance);
      removed += 1;
    } else if (draft.impact.findRefusal(instance.id, 'end')?.isOwn === true) skipped += 1;
    else return 'group-waits';
  }
  return removed + skipped === 0 ? 'none-due' : 'planned';
}

/**
 * Limits a rollout to one machine at a time. If the group's update policy allows extra machines (a surge), the new
 * machine is launched before the old one is removed. Otherwise the old machine leaves first.
 */
function limitToOneMachine({ surge, unavailable }: RolloutAllowance): RolloutAllowance {
  return surge > 0 ? { surge: 1, unavailable: 0 } : { surge: 0, unavailable: Math.min(1, unavailable) };
}
