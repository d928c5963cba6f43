import type { ClusterStatus, EventRecord, HeldNoted } from '../../../aws/store/store.ts';
import { age } from '../../../base/text/words.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { HOLD_MESSAGES } from '../../../cluster/held-rules.ts';
import type { LostMachine } from '../../../cluster/machine.ts';
import { type EventNotice, rolloutPausedNotice, SWARM_EVENT } from '../../../cluster/swarm-events.ts';
import type { Action } from '../../plan/action.ts';
import { LASTING, lastingAfter, lastingHolds } from '../status.ts';

/**
 * The events of the log that EventBridge gets, too. Their ids name what happened. So after a crash, the next pass finds
 * the same changes with the same ids.
 */

/** @returns `undefined` for an action that neither ends nor pauses a rollout */
export function rolloutNotice({ records }: Cluster, action: Action): EventNotice | undefined {
  switch (action.kind) {
    case 'settleRollout': {
      const { group, good } = action.record;
      // A group's first machines are no rollout.
      if (good === undefined || records.rollouts.get(group)?.good === undefined) return undefined;
      return { type: SWARM_EVENT.rolloutFinished, id: `rollout-finished/${group}/${good.version}`, group };
    }
    case 'pauseRollout':
      return rolloutPausedNotice(action.record);
    case 'rollBack': {
      const { group, record } = action;
      return { type: SWARM_EVENT.rolloutRolledBack, id: `rollout-rolled-back/${group}/${record.pause?.hash}`, group };
    }
    default:
      return undefined;
  }
}

/** Machines that were lost or are no longer missing, and actions that have been held for long. */
export function noticesOf(
  before: ClusterStatus | undefined,
  now: ClusterStatus,
): readonly Pick<EventRecord, 'kind' | 'name' | 'subject' | 'reason' | 'notice'>[] {
  const [lostBefore, lostNow] = [before?.machines?.lost ?? [], now.machines?.lost ?? []];
  const without = (some: readonly LostMachine[], others: readonly LostMachine[]): readonly LostMachine[] =>
    some.filter(({ instanceId }) => !others.some((other) => other.instanceId === instanceId));
  const heldBefore = lastingHolds(before);
  return [
    ...without(lostNow, lostBefore).map(({ instanceId, group, logicalId, reason }) => ({
      kind: 'machine' as const,
      name: 'lost',
      subject: logicalId ?? instanceId,
      reason,
      notice: { type: SWARM_EVENT.machineLost, id: `machine-lost/${instanceId}`, group, instanceId },
    })),
    ...without(lostBefore, lostNow).map(({ instanceId, group, logicalId }) => ({
      kind: 'machine' as const,
      name: 'back',
      subject: logicalId ?? instanceId,
      reason: `${logicalId === undefined ? `a machine of ${group}` : 'its machine'} is no longer missing`,
      notice: { type: SWARM_EVENT.machineBack, id: `machine-back/${instanceId}`, group, instanceId },
    })),
    ...[...lastingHolds(now)].filter(([key]) => !heldBefore.has(key)).map(([, held]) => heldEvent(held)),
  ];
}

const HOUR = 3_600_000;

function heldEvent({ rule, subject, reason, since = 0 }: HeldNoted) {
  const after = lastingAfter(rule);
  // A hold that comes and goes sends one mail an hour, because its events have the same id.
  const when = HOLD_MESSAGES.has(rule) ? since - (since % HOUR) : since;
  return {
    kind: 'warning' as const,
    name: rule,
    subject,
    reason: after === 0 ? reason : `held for ${age(after)}: ${reason}`,
    notice: { type: SWARM_EVENT.actionHeld, id: `action-held/${rule}/${subject}/${when}`, rule },
  };
}

/** The notice for a cluster that is whole again; `undefined`: that took too little time to tell people. */
export function wholeNotice(before: ClusterStatus | undefined, { at }: ClusterStatus): EventNotice | undefined {
  const since = before?.notWholeSince;
  return since === undefined || at - since < LASTING
    ? undefined
    : { type: SWARM_EVENT.clusterWhole, id: `cluster-whole/${since}` };
}
