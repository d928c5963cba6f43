/**
 * Before a command takes a stack's lock, it waits for other releases of the stack, and for migrations that it could
 * interrupt or run twice.
 */

import { formatAge } from '../../base/text/words.ts';
import { type Milliseconds, SECOND } from '../../base/time.ts';
import { pollUntilDecided } from '../../base/waiting.ts';
import { OperateError } from '../../operate/errors.ts';
import { hasServed, type StackPlan } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import { findRunningMigrations, type RunningMigration, readRunningMigrations } from '../plan/record/migrations.ts';
import type { ReleaseRecord } from '../swarm/answers.ts';
import { readStoredReleases } from '../swarm/manager.ts';
import { withAnyManager } from '../swarm/session.ts';

const POLL_MS = 2 * SECOND;

export interface TurnRequest {
  readonly plan: StackPlan;
  /**
   * True if the plan doesn't touch running migrations or the services that they need, so that the command need not wait
   * for them.
   * @default false
   */
  readonly sparesMigrations?: boolean;
}

/**
 * Whether a release or a migration may be in the way. The plan's own facts answer that, so a usual deployment makes no
 * further request.
 */
export function mayHaveToWait(request: TurnRequest): boolean {
  return request.plan.before.kept[0]?.isOpen === true || mayMeetMigration(request);
}

function mayMeetMigration({ plan: { before }, sparesMigrations }: TurnRequest): boolean {
  return !sparesMigrations && (before.hasStep === true || findRunningMigrations(before).length > 0);
}

/**
 * Waits until no other release and no migration is in the way.
 * @returns how long it has waited; `undefined` if nothing was in the way
 * @throws OperateError `StackUnfinished` after the timeout
 */
export async function awaitTurn(
  deployment: DeployContext,
  request: TurnRequest,
  timeout: Milliseconds,
): Promise<Milliseconds | undefined> {
  const { clock, person } = deployment;
  const began = clock.monotonic();
  let lastAwaited: string | undefined;
  const checkTurn = async (): Promise<{ readonly waited?: Milliseconds } | undefined> => {
    const waited = clock.monotonic() - began;
    // At the timeout, the tasks are read in any case, so that the error can also name a migration that has begun since
    // the plan was made.
    const readsTasks = mayMeetMigration(request) || waited >= timeout;
    const obstacle = await withAnyManager(deployment, () => readObstacle(deployment, request, readsTasks));
    if (obstacle === undefined) {
      // Whether the command must plan again: either it has waited for something, or a migration that was running when
      // the plan was made has ended since.
      const wasInTheWay =
        lastAwaited !== undefined || findBlockingMigration(request, findRunningMigrations(request.plan.before));
      if (!wasInTheWay) return {};
      person.tell(`${request.plan.stack} is no longer blocked. Planning again.`);
      return { waited };
    }
    const { who: blocker, detail, remedy } = obstacle;
    if (waited >= timeout) {
      throw new OperateError('StackUnfinished', `${blocker} is still under way`, `Nothing has changed. ${remedy}`);
    }
    if (blocker !== lastAwaited) person.tell(`Waiting until ${blocker} has ended.${detail}`);
    lastAwaited = blocker;
    return undefined;
  };
  return (await pollUntilDecided(checkTurn, { clock, interval: POLL_MS })).waited;
}

async function readObstacle({ session, clock }: DeployContext, request: TurnRequest, readsTasks: boolean) {
  const { stack } = request.plan;
  const { kept, isBusy } = await readStoredReleases(session, stack);
  const [newest] = kept;
  const lockHolder = isBusy && newest?.isOpen ? newest : undefined;
  const running = readsTasks ? await readRunningMigrations(session, stack, kept) : [];
  const migration = isBusy ? running[0] : findBlockingMigration(request, running);
  if (migration !== undefined) {
    const { what, howToEnd } = migration;
    const who = lockHolder === undefined ? what : `${what} (${describeLockHolder(stack, lockHolder)})`;
    const detail = ` Half a migration can harm the data. ${howToEnd}.`;
    return { who, detail, remedy: `Wait, and run the command again. ${howToEnd}.` };
  }
  if (!isBusy) return undefined;
  return {
    who: describeLockHolder(stack, lockHolder),
    detail: lockHolder === undefined ? '' : ` It began ${formatAge(clock.now() - lockHolder.beganAt)} ago.`,
    remedy: `Run the command again, or stop that release with \`everswarm rollback ${stack}\`.`,
  };
}

/**
 * Finds a running migration that the command must wait for. `deploy` waits for any migration. `restart` and `scale`
 * wait only if they change a running service that the migration needs.
 */
function findBlockingMigration({ plan, sparesMigrations }: TurnRequest, running: readonly RunningMigration[]) {
  if (sparesMigrations) return undefined;
  const { stack, changes, before, isReturn } = plan;
  const disturbed = changes.filter(({ name }) => hasServed(before, `${stack}_${name}`));
  return running
    .filter(({ isEndless }) => !isEndless)
    .find(({ needed }) => !isReturn || disturbed.some(({ name }) => needed.includes(name)));
}

/** Describes the release or the release step that keeps a stack busy. */
export function describeLockHolder(stack: string, newest: ReleaseRecord | undefined): string {
  const about = newest?.isOpen ? newest.about : undefined;
  return about === undefined ? `a release step of ${stack}` : `release ${about.number} of ${stack} by ${about.by}`;
}
