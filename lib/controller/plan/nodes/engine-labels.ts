import type { Timestamp } from '../../../base/time.ts';
import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { needsReplacement } from '../../../cluster/groups/replacement.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { Machine } from '../../../cluster/machine.ts';
import type { Operation } from '../../../cluster/records.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import { settingsHash } from '../../../spec/groups/settings-hash.ts';
import type { Draft } from '../draft.ts';

/**
 * Changes engine labels in place, without a restart. Machines with an outdated configuration are skipped: a rollout
 * replaces them, and the new ones start with the new labels.
 */
export function planEngineLabels(cluster: ClusterWithQuorum, draft: Draft): void {
  for (const group of cluster.groups) {
    if (group.spec.flavor === 'vanilla') continue;
    const hash = settingsHash(group.spec);
    const due = cluster.machines
      .filter((machine) => machine.group === group && machine.isUsable && !needsReplacement(cluster, machine))
      .flatMap((machine) => checkEngineLabels(cluster, draft, machine, hash) ?? []);
    for (let start = 0; start < due.length; start += LIMITS.command) {
      const batch = due.slice(start, start + LIMITS.command);
      const reason = `the engine labels of ${group.name} changed`;
      for (const operation of batch) draft.act({ kind: 'beginOperation', operation, reason });
      const instanceIds = batch.map(({ instanceId }) => instanceId);
      draft.act({ kind: 'applySettings', group: group.name, hash, instanceIds, reason });
    }
  }
}

/**
 * Compares the engine labels that a machine shows with the declared hash, and follows up on an earlier attempt.
 * @returns the operation to record if the labels must be applied now
 */
function checkEngineLabels(
  cluster: ClusterWithQuorum,
  draft: Draft,
  { instance: { id: instanceId }, group }: Machine,
  hash: string,
): SettingsOperation | undefined {
  const { records, now } = cluster;
  const node = cluster.nodesOn(instanceId).find(({ state }) => state === 'ready');
  if (node?.settings === undefined) return undefined;
  const operation = records.operations.get(instanceId);
  const applied = operation?.kind === 'settings' ? operation : undefined;
  if (node.settings === hash) {
    if (applied) draft.act({ kind: 'endOperation', instanceId, reason: 'its node shows the new engine labels' });
    return undefined;
  }
  const hasOtherWork = records.suspicions.has(instanceId) || operation !== applied;
  if (hasOtherWork) return undefined;

  const attempts = applied && readAttempts(applied, hash);
  if (attempts === undefined || now >= attempts.nextAt) {
    return { kind: 'settings', instanceId, since: attempts?.first ?? now, hash, appliedAt: now };
  }
  if (attempts.last === attempts.first) draft.wait(until('engineLabelsShown'), instanceId);
  // Report that the node still lacks its engine labels. The report gets no time for the next attempt (`until`), because
  // the Lambda function would keep running until then. The controller's scheduled runs retry often enough.
  else draft.hold('settings', instanceId, describeMissingLabels(group.name, attempts));
  return undefined;
}

type SettingsOperation = Extract<Operation, { kind: 'settings' }>;

/** The attempts to apply the same engine labels to a machine that still doesn't show them. */
interface Attempts {
  readonly first: Timestamp;
  readonly last: Timestamp;
  readonly nextAt: Timestamp;
}

/**
 * Reads from a machine's record when these engine labels were first and last applied, and computes the time of the next
 * attempt. Each pause is as long as the time since the first attempt, so the pauses double, up to a limit.
 * @returns `undefined` if the record is about other labels
 */
function readAttempts(applied: SettingsOperation, hash: string): Attempts | undefined {
  if (applied.hash !== hash) return undefined;
  const { since: first, appliedAt: last } = applied;
  return { first, last, nextAt: last + Math.min(Math.max(last - first, LIMITS.settings), LIMITS.settingsCap) };
}

function describeMissingLabels(group: string, { last, nextAt }: Attempts): string {
  const [before, next] = [last, nextAt].map((at) => new Date(at).toISOString());
  const problem = `the machine's node does not show the engine labels of ${group}, last applied at ${before}`;
  return `${problem}; the controller tries again at ${next}`;
}
