/**
 * One release of a stack at a time. The newest release is the lock (`templates/everswarm/session/releases.py`). A
 * command takes the lock after its question.
 */

import { shortList } from '../../base/text/few.ts';
import { OperateError } from '../../operate/errors.ts';
import { logDecision } from '../../operate/operator.ts';
import { type DeployOutcome, undoneInWords } from '../model/outcome.ts';
import type { NextRelease } from '../model/planned.ts';
import type { DeployContext } from '../model/tools.ts';
import { ask } from '../plan/plan-deployment.ts';
import { writeMarks } from '../plan/record/first-starts.ts';
import { inEvent } from '../swarm/about.ts';
import type { ReleaseRecord } from '../swarm/answers.ts';
import { orUnfinished } from '../swarm/connection.ts';
import { beginRelease, endRelease, removeUnused, underLock } from '../swarm/manager.ts';
import type { ReleaseEnd } from '../swarm/release-end.ts';
import { renewLock } from '../swarm/renew-lock.ts';
import { mayPass, withAnyManager } from '../swarm/session.ts';
import { awaitTurn, mayHaveToWait, type TurnRequest } from './await-turn.ts';

interface Lockable extends TurnRequest {
  /** What the person sees before the question. @default the plan and its release */
  readonly shown?: Parameters<typeof ask>[2];
  /** `undefined` if the plan needs none. */
  readonly release: NextRelease | undefined;
  /** The release no longer passes on a first start that was cut, so its mark comes first. */
  readonly marks?: ReadonlyMap<string, boolean>;
  /** Takes the lock from its holder. @default waits for the holder */
  readonly takesOver?: boolean;
}

const UNFINISHED =
  'Swarm finishes by itself the updates that have begun. The other services stay as they were. ' +
  'To finish, run the command again.';

/**
 * Plans, asks, and takes the lock. If another release or a migration is in the way, it waits and begins again.
 * @param timeout the most milliseconds to wait
 * @throws OperateError `StackUnfinished` after that time
 */
export async function planAskAndLock<Planned extends Lockable>(
  deployment: DeployContext,
  makePlan: () => Promise<Planned>,
  { question, timeout }: { readonly question: string; readonly timeout: number },
): Promise<Planned> {
  let left = timeout;
  const wait = async (planned: Planned): Promise<boolean> => {
    const waited = await awaitTurn(deployment, planned, left);
    left -= waited ?? 0;
    return waited !== undefined;
  };
  for (;;) {
    const planned = await makePlan();
    const { plan, release, takesOver = false } = planned;
    if (!takesOver && mayHaveToWait(planned) && (await wait(planned))) continue;
    await ask(deployment, question, planned.shown ?? { plan, release });
    // Neither a build nor the person's answer counts.
    deployment.operator.patience?.restart();
    await withAnyManager(deployment, () => writeMarks(deployment.session, planned.marks));
    if (release === undefined) return planned;
    if (await withAnyManager(deployment, () => beginRelease(deployment.session, release, takesOver))) return planned;
    if (!(await wait(planned))) deployment.person.tell(`Another release has changed ${plan.stack}. Planning again.`);
  }
}

/**
 * The deployment for the steps of a release. Without a release, the steps only read. Either way they stop if a newer
 * release begins, so no command succeeds with another one's version.
 */
export function locked(deployment: DeployContext, { plan: { stack, before }, release }: Lockable): DeployContext {
  const session = underLock(deployment.session, { stack, name: (release ?? before.kept[0])?.name ?? '' });
  return { ...deployment, session, about: release?.about };
}

/**
 * Waits for the steps of a release, and records its end, which frees the lock. `await using` can't do that, because a
 * disposer learns neither the outcome nor the error.
 * @param steps `onFailure` runs before the lock is free
 */
export async function unlockAfter(
  deployment: DeployContext,
  planned: Lockable,
  steps: { readonly running: Promise<DeployOutcome>; onFailure?(): Promise<DeployOutcome | undefined> },
): Promise<DeployOutcome> {
  const { release } = planned;
  if (release === undefined) return await steps.running;
  using _ = renewLock(deployment, release);
  const own = locked(deployment, planned);
  const { stack } = release;
  const finish = async (ending: Ending, troubled: readonly string[] = []): Promise<DeployOutcome | undefined> => {
    try {
      await logEnd(deployment, release, { end: ending.end, troubled });
      return ending.isFailure ? await steps.onFailure?.() : undefined;
    } finally {
      const note = `note: no manager has recorded the end of release ${release.about.number}; run the command again`;
      await orNote(deployment, note, () => endRelease(deployment.session, release, ending));
    }
  };
  let outcome: DeployOutcome;
  try {
    outcome = await orUnfinished(steps.running, UNFINISHED);
    const note = `info: the former secrets and configs of ${stack} stay until its next release`;
    if (outcome.kind === 'running') await orNote(own, note, () => removeUnused(own.session, stack));
  } catch (error) {
    // The first error says more than one that follows from it.
    const undone = await finish(endingOf({ error })).catch(() => undefined);
    if (!(error instanceof OperateError) || !undone?.plan.changes.length) throw error;
    // The remedy says what was in force before the rollback.
    throw new OperateError(error.code, error.message, undoneInWords(undone));
  }
  const ends = { running: { end: 'good' }, written: { end: 'unjudged' }, stopped: endingOf(outcome) } as const;
  const troubled = (outcome.failures ?? []).map(({ service }) => service);
  return { ...outcome, release: release.about.number, undone: await finish(ends[outcome.kind], troubled) };
}

const FAILED: Readonly<Partial<Record<ReleaseRecord['end'], string>>> = {
  failed: 'failed',
  timeout: 'timed out',
  interrupted: 'was interrupted',
};

/** `status` and the dashboard show a failed release until the next event about its stack. A write logs its own. */
async function logEnd(
  { operator }: DeployContext,
  { stack, about }: NextRelease,
  { end, troubled }: { readonly end: ReleaseRecord['end']; readonly troubled: readonly string[] },
): Promise<void> {
  const verb = FAILED[end];
  if (verb === undefined && about.changes.length > 0) return;
  // An error may quote a command or a container, and so a secret. The log gets only names.
  const result = `${verb ?? 'had nothing to change'}${troubled.length === 0 ? '' : ` at ${shortList(troubled)}`}`;
  const event = {
    name: 'deploy',
    subject: stack,
    reason: `release ${about.number} ${result}`,
    correlationId: about.id,
    ...(verb === undefined && { release: inEvent(about) }),
  };
  await logDecision(operator, { ...event, kind: verb === undefined ? 'action' : 'action-failed' });
}

interface Ending extends ReleaseEnd {
  /** `--rollback` undoes the release. @default false */
  readonly isFailure?: boolean;
}

/** Only what tasks and addresses have done is a verdict on the version. */
function endingOf({
  error,
  hasOutage,
  isStopping,
}: Pick<DeployOutcome, 'hasOutage' | 'isStopping'> & { readonly error?: unknown }): Ending {
  const code = error instanceof OperateError ? error.code : undefined;
  const verdict = code === 'StackFailed' || hasOutage ? 'failed' : 'unknown';
  if (code === 'Interrupted') return { end: 'interrupted', verdict };
  if (code === 'StackUnfinished') return { end: 'timeout', verdict, isFailure: !isStopping };
  // An error of AWS or of the connection is no reason to take a version back.
  return { end: 'failed', verdict, isFailure: code !== undefined };
}

/** A lost manager doesn't make a deployment fail that has ended. */
async function orNote(deployment: DeployContext, note: string, request: () => Promise<unknown>): Promise<void> {
  try {
    await withAnyManager(deployment, request);
  } catch (error) {
    if (!mayPass(error)) throw error;
    deployment.person.tell(note);
  }
}
