/** Writes the events for the end of a release. */
import { OUTAGE_EVENT } from '../../../aws/store/keys.ts';
import { shortList } from '../../../base/text/few.ts';
import { logDecision } from '../../../operate/operator.ts';
import { startPass } from '../../../operate/reconcile-now.ts';
import type { DeployOutcome } from '../../model/outcome.ts';
import type { NextRelease } from '../../model/planned.ts';
import type { DeployContext } from '../../model/tools.ts';
import { selectReleaseEventFields } from '../../swarm/about.ts';
import type { CommandEnd } from '../../swarm/release-end.ts';
import { buildReleaseFailure, type FailedReleaseFacts } from './describe-failure.ts';

/**
 * Makes sure that the event log has an event for a successful release, because `everswarm status` shows a failed
 * release until the next event about its stack.
 */
export async function logSuccess({ operator }: DeployContext, release: NextRelease, { plan }: DeployOutcome) {
  // Only a release without changes needs an event here. Any other release has logged its event when it changed the
  // services.
  if (plan.changes.length > 0) return;
  const { stack, about } = release;
  const restored = Object.keys(about.backups ?? {});
  const result = restored.length === 0 ? 'had nothing to change' : `restored ${shortList(restored)}`;
  const reason = `release ${about.number} ${result}`;
  await logDecision(operator, {
    name: 'deploy',
    subject: stack,
    reason,
    correlationId: about.id,
    release: selectReleaseEventFields(about),
  });
}

const FAILURE_VERBS: Readonly<Partial<Record<CommandEnd, string>>> = {
  timeout: 'timed out',
  interrupted: 'was interrupted',
};

export async function logFailure(deployment: DeployContext, facts: FailedReleaseFacts) {
  const { end, outcome } = facts;
  const { stack, about } = facts.release;
  const failure = await buildReleaseFailure(deployment, facts);
  const next = failure.down.length > 0 ? failure.command : undefined;
  // The event names only the failed services, and not their errors, because an error may quote a command or a
  // container's output, and so a secret.
  const troubled = (outcome?.failures ?? []).map(({ service }) => service);
  const place = troubled.length === 0 ? '' : ` at ${shortList(troubled)}`;
  const name = about.command === 'undo' ? `the rollback of release ${failure.number}` : `release ${about.number}`;
  const verb = outcome?.incomplete ? 'was incomplete' : (FAILURE_VERBS[end] ?? 'failed');
  const reason = `${name} ${verb}${place}`;
  const event = { name: 'deploy', subject: stack, reason, correlationId: about.id, ...(next && { next }) };
  await logDecision(deployment.operator, { ...event, failure, kind: 'action-failed' });
}

/**
 * Logs an event that tells the controller that a command has already waited, and has found these services down (Safety
 * 25). Otherwise the controller gives a deployed service several minutes to start before it notifies anybody.
 */
export async function reportOutage({ operator }: DeployContext, stack: string, down: readonly string[]) {
  if (down.length === 0) return;
  const reason = `a command found ${shortList(down)} down`;
  await logDecision(operator, { kind: 'warning', name: OUTAGE_EVENT, subject: stack, reason, down });
  await startPass(operator);
}
