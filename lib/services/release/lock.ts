/**
 * Only one release of a stack runs at a time. The Docker config of the newest release is the lock
 * (`templates/everswarm/session/releases.py`). A command takes the lock after the user has confirmed its plan, and
 * `ending/end-command.ts` frees it.
 */

import type { Milliseconds } from '../../base/time.ts';
import type { NextRelease } from '../model/planned.ts';
import type { DataMove } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import { showAndConfirmPlan } from '../plan/plan-deployment.ts';
import { writeMarks } from '../plan/record/first-starts.ts';
import { beginRelease, underLock } from '../swarm/manager.ts';
import { withAnyManager } from '../swarm/session.ts';
import { awaitTurn, mayHaveToWait, type TurnRequest } from './await-turn.ts';

export interface Lockable extends TurnRequest {
  /** What the user sees before being asked to confirm. @default the plan and its release */
  readonly shown?: Parameters<typeof showAndConfirmPlan>[2];
  /** The release to record; `undefined` if the plan needs none. */
  readonly release: NextRelease | undefined;
  /**
   * The Docker configs to create (true) or to remove (false), by name. Each config only serves as a marker for a fact
   * such as "this disk may be incomplete, because its service was interrupted while setting it up". The markers are
   * written before the release begins, because the new release's record no longer has that fact.
   */
  readonly marks?: ReadonlyMap<string, boolean>;
  /**
   * True if the command takes the stack's lock away from a release that is under way.
   * @default the command waits for that release
   */
  readonly takesOver?: boolean;
}

interface LockOptions {
  readonly question: string;
  /** How long to wait in total. */
  readonly timeout: Milliseconds;
  moveData(moves: readonly DataMove[]): Promise<void>;
}

/**
 * Plans, asks the person, and takes the lock. If another release or a migration is in the way, it waits and begins
 * again. It also begins again after it has moved the data of tasks to disks.
 * @throws OperateError `StackUnfinished` after the timeout
 */
export async function planAskAndLock<Planned extends Lockable>(
  deployment: DeployContext,
  makePlan: () => Promise<Planned>,
  { question, timeout, moveData }: LockOptions,
): Promise<Planned> {
  let timeLeft = timeout;
  const wait = async (planned: Planned): Promise<boolean> => {
    const waited = await awaitTurn(deployment, planned, timeLeft);
    timeLeft -= waited ?? 0;
    return waited !== undefined;
  };
  for (;;) {
    const planned = await makePlan();
    const { plan, release, takesOver = false } = planned;
    if (!takesOver && mayHaveToWait(planned) && (await wait(planned))) continue;
    if (plan.dataMoves !== undefined) {
      await moveData(plan.dataMoves);
      continue;
    }
    await showAndConfirmPlan(deployment, question, planned.shown ?? { plan, release });
    // Neither a build nor the wait for the person's answer counts against the time that the command waits for managers.
    deployment.operator.timeouts?.restart();
    await withAnyManager(deployment, () => writeMarks(deployment.session, planned.marks));
    if (release === undefined) return planned;
    if (await withAnyManager(deployment, () => beginRelease(deployment.session, release, takesOver))) return planned;
    if (!(await wait(planned))) deployment.person.tell(`Another release has changed ${plan.stack}. Planning again.`);
  }
}

/**
 * Returns the context for the steps of a release, whose session works under the lock. Without a release, the steps only
 * read. Either way they stop if a newer release begins, so that no command succeeds with another command's version.
 */
export function withReleaseLock(
  deployment: DeployContext,
  { plan: { stack, before }, release }: Lockable,
): DeployContext {
  const session = underLock(deployment.session, { stack, name: (release ?? before.kept[0])?.name ?? '' });
  return { ...deployment, session, about: release?.about };
}
