import type { Cluster } from '../../cluster/cluster.ts';
import type { ActionFailure } from '../../cluster/input.ts';
import { LIMITS } from '../../cluster/limits.ts';
import { hasBegunOperation } from '../../cluster/operations.ts';
import type { Action, Held, Plan } from './action.ts';
import { describeSideWork, laneOf, subjectOf } from './action-table.ts';
import type { DiskAttempt } from './disks/actions.ts';

/*
 * An action that keeps failing pauses between its attempts. Meanwhile it doesn't count against the limit on
 * simultaneous disruptions, so other repairs get their turn (Safety 37). Each attempt counts again, because it may
 * succeed (Safety 2).
 */

/** True if other code already delays the retries of this action and reports its failures, as for launches and disks. */
export function hasOwnBackoff(action: Action): boolean {
  if (action.kind === 'launch') return !action.replay && (action.failures > 0 || action.fallback !== undefined);
  return (
    attemptsOf(action).some(({ record }) => record.obstacle !== undefined) || describeSideWork(action) !== undefined
  );
}

export function attemptsOf(action: Action): readonly DiskAttempt[] {
  if ('attempt' in action) return [action.attempt];
  return 'attempts' in action ? action.attempts : [];
}

export function isFailureOf(action: Action, { kind, subject }: ActionFailure): boolean {
  return kind === action.kind && subject === subjectOf(action);
}

function listLastingFailures({ input }: Cluster): readonly ActionFailure[] {
  return input.lastFailures?.filter(({ isLasting }) => isLasting) ?? [];
}

/** True if an action on this machine or on its node keeps failing. */
export function keepsFailingOn(cluster: Cluster, instanceId: string): boolean {
  return listLastingFailures(cluster).some(({ instanceIds }) => instanceIds.includes(instanceId));
}

/** Leaves out the actions that are waiting to be retried, and the actions queued after them, which depend on them. */
export function dueActions(cluster: Cluster, actions: readonly Action[]): readonly Action[] {
  const recentFailures = listLastingFailures(cluster).filter(
    ({ at }) => Math.abs(cluster.now - at) < LIMITS.failingPause,
  );
  if (recentFailures.length === 0) return actions;
  const pausedLanes = new Set<string>();
  return actions.filter((action) => {
    // Never pause `beginOperation`, which records that work such as a machine's replacement begins. The controller
    // skips the other actions on that machine only if it fails in the same round. If it were left out, they would run
    // without the record.
    if (action.kind === 'beginOperation') return true;
    const pauses = !hasOwnBackoff(action) && recentFailures.some((failure) => isFailureOf(action, failure));
    if (pauses) pausedLanes.add(laneOf(action));
    return !pausedLanes.has(laneOf(action));
  });
}

/** Removes the actions that are waiting to be retried from the plan, and reports all actions that keep failing. */
export function withFailuresHeld(cluster: Cluster, plan: Plan): Plan {
  const failures = listLastingFailures(cluster);
  if (failures.length === 0) return plan;
  const actions = dueActions(cluster, plan.actions);
  const isStillNeeded = (failure: ActionFailure): boolean => {
    if (plan.actions.some((action) => isFailureOf(action, failure))) return true;
    // Keep reporting the failure while the machine's problem, or the change of its engine labels, is still on record. A
    // restart or such a change is repeated only after minutes, so the plan may lack the action although it is still
    // needed.
    if (cluster.records.suspicions.has(failure.subject)) return true;
    if (failure.instanceIds.some((id) => hasBegunOperation(cluster, id, 'settings'))) return true;
    // Keep reporting a recent failure while the plan has other actions. The failed action may be missing from the plan
    // only because one of those goes first.
    return actions.length > 0 && cluster.now - failure.at < 2 * LIMITS.failingPause;
  };
  const bySubject = Map.groupBy(failures.filter(isStillNeeded), ({ subject }) => subject);
  const held = [...bySubject].map(([subject, subjectFailures]): Held => {
    const reason = `${subjectFailures.map((failure) => failure.reason).join('; ')}; see "everswarm docs held-action-fails"`;
    return { rule: 'action-fails', subject, reason, until: undefined };
  });
  return { ...plan, actions, held: [...plan.held, ...held] };
}
