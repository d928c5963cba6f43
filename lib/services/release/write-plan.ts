import type { Clock } from '../../base/clock.ts';
import { OperateError } from '../../operate/errors.ts';
import { gracePeriodOf } from '../docker/service-spec.ts';
import { withIntent } from '../model/plan-input.ts';
import type { PlannedStack } from '../model/planned.ts';
import { labelOf, type StackChange, type StackPlan } from '../model/stack-plan.ts';
import { planStack } from '../plan/plan-stack.ts';
import { applyWrites } from '../swarm/manager.ts';
import { isNoManager, type ManagerSession, mayPass, withAnyManager } from '../swarm/session.ts';
import { LateAnswerError } from '../swarm/session-steps.ts';
import { takesDiskOf } from '../swarm/specs/mounts.ts';
import { hasPrivateHost } from '../swarm/specs/private-host.ts';
import { removeSurplus } from './remove-surplus.ts';

/** An approved plan, from Compose files or not. */
export interface ApprovedPlan extends Pick<PlannedStack, 'plan'> {
  /** Plans the same again, with the session's present manager. */
  planRest(): Promise<StackPlan>;
}

export interface ApplyOptions {
  readonly clock: Clock;
  /** Ends the work after the manager's next answer. */
  readonly signal: AbortSignal;
  waiting(reason: string): void;
  /** Which changes to make. @default all */
  readonly only?: (change: StackChange) => boolean;
  /** What earlier calls have made of the same plan. @default nothing */
  readonly earlier?: readonly string[];
}

/** Names of changes, e.g. `web` or `secret token`. */
export interface AppliedChanges {
  readonly made: readonly string[];
  /** Those that were not made, or whose answer was lost with a manager. */
  readonly left: readonly string[];
}

/** Says which part of a change is in force. */
export function inForce({ made, left }: AppliedChanges): string {
  if (left.length === 0) return `In force: ${made.join(', ')}.`;
  return `In force: ${made.join(', ') || 'nothing yet'}. Not made, or unknown: ${left.join(', ')}.`;
}

/** An election takes up to 19 s. A manager's machine is replaced within two minutes, but the others answer before. */
const PATIENCE_MS = 60_000;
const RETRY_MS = 3_000;

/**
 * Carries out a plan. If the manager is lost or the Swarm elects a leader meanwhile, it plans again, with any manager, and
 * continues if only approved changes are left. The engine refuses to update a service that was written to since the plan
 * was made.
 * @param session the one with which the plan was made
 * @throws OperateError `StackChanged`, `EngineRefused`; AWS's errors
 */
export async function applyPlan(
  session: ManagerSession,
  planned: ApprovedPlan,
  options: ApplyOptions,
): Promise<AppliedChanges> {
  const { clock, signal, waiting, only = () => true, earlier = [] } = options;
  const approved = new Set(planned.plan.changes.map(identityOf));
  const made: string[] = [];
  const planAgain = async (): Promise<StackPlan> => {
    const rest = await withAnyManager({ session, clock }, () => planned.planRest(), PATIENCE_MS);
    refuseOthers(rest, approved);
    return rest;
  };
  let plan = session.hasLostPlan?.() ? await planAgain() : planned.plan;
  const renamed: StackChange[] = [];
  let deadline: number | undefined;
  let former: Result | undefined;
  for (;;) {
    const chosen = plan.changes.filter((change) => only(change) && !renamed.includes(change));
    const first = formerNames(plan, chosen).filter((one) => !renamed.includes(one) && !earlier.includes(labelOf(one)));
    const changes = [...new Set([...first, ...chosen])];
    const result = await carryOut(session, { ...plan, changes: first.length > 0 ? first : changes });
    made.push(...result.made.map(labelOf));
    const left = changes.filter((change) => !result.made.includes(change)).map(labelOf);
    renamed.push(...first.filter((change) => result.made.includes(change)));
    if (result.reason === undefined && first.length > 0) continue;
    if (result.reason === undefined) return { made, left: [] };
    if (signal.aborted) return { made, left };
    // A lost manager costs time, too. So the time counts from the first failure, and again after each success.
    if (deadline === undefined || result.made.length > 0 || result.isLate)
      deadline = clock.monotonic() + patienceWith(result, planned.plan);
    if (isFinal(result, former) || clock.monotonic() > deadline) {
      const remedy = `${inForce({ made: [...earlier, ...made], left })} Run the command again to see what is left.`;
      throw new OperateError('EngineRefused', `the Swarm refused the change: ${result.reason}`, remedy);
    }
    if (result.reason !== former?.reason) waiting(result.reason);
    former = result;
    await clock.sleep(RETRY_MS);
    await session.reconnect();
    plan = await planAgain();
  }
}

/**
 * Safety 22 in a rename: the removals of the services whose disks these take over. They need a request of their own. The
 * manager then refuses the next one until their tasks have ended (`busy_disks`).
 */
function formerNames({ stack, changes, before }: StackPlan, written: readonly StackChange[]): readonly StackChange[] {
  return changes.filter(({ kind, verb, name }) => {
    if (kind !== 'service' || verb !== 'remove') return false;
    const former = before.services.find(({ Spec }) => Spec.Name === `${stack}_${name}`)?.Spec ?? {};
    return written.some((one) => one.verb !== 'remove' && takesDiskOf(one.spec ?? {}, former));
  });
}

/**
 * Plans again after a part of an approved plan was carried out.
 * @param made as in `AppliedChanges`. The result leaves them out, also if Swarm has rolled them back.
 * @throws OperateError `StackChanged`
 */
export async function planRest(
  session: ManagerSession,
  planned: PlannedStack | ApprovedPlan,
  made: readonly string[],
): Promise<StackPlan> {
  const plan = await ('bundle' in planned
    ? planStack(session, planned.bundle, withIntent(planned.input, { approved: planned.plan }))
    : planned.planRest());
  const rest = { ...plan, changes: plan.changes.filter((change) => !made.includes(labelOf(change))) };
  refuseOthers(rest, new Set(planned.plan.changes.map(identityOf)));
  return rest;
}

function refuseOthers({ stack, changes }: StackPlan, approved: ReadonlySet<string>): void {
  const others = changes.filter((change) => !approved.has(identityOf(change)) && !isNeeded(change));
  if (others.length === 0) return;
  const found = `another person changed ${stack} meanwhile: ${others.map(({ name }) => name).join(', ')}`;
  throw new OperateError('StackChanged', found, 'Run the command again to see what would change now.');
}

/** What a change does to what. Ids differ from plan to plan, and so may a number that the controller sets. */
function identityOf({ kind, verb, name, differences, base, bounds, spec }: StackChange): string {
  const own = differences
    .filter(({ what }) => bounds === undefined || what !== 'replicas')
    // `AddressCloser` writes them first.
    .filter(({ what }) => !hasPrivateHost(spec) || what !== 'labels');
  return JSON.stringify([kind, verb, name, own, base]);
}

/**
 * A network, secret or config that the approved services need. It may be missing now because the stack's former one was
 * still being removed when the plan was made.
 */
function isNeeded({ kind, verb }: StackChange): boolean {
  return kind !== 'service' && verb === 'add';
}

interface Result {
  readonly made: readonly StackChange[];
  /** Why the next one was not made. */
  readonly reason: string | undefined;
  /** The engine's HTTP status for it. */
  readonly status?: number;
  /** No answer came. The session decides how long it waits for one. */
  readonly isLate?: boolean;
  /** An old task is stopping on one of its disks (`busy_disks`). @default false */
  readonly isDiskBusy?: boolean;
}

function patienceWith({ isDiskBusy }: Result, { before }: StackPlan): number {
  const periods = before.services.flatMap(({ Spec, PreviousSpec }) => [Spec, PreviousSpec ?? Spec].map(gracePeriodOf));
  return PATIENCE_MS + (isDiskBusy ? Math.max(0, ...periods) : 0);
}

/** The engine refuses an invalid spec with 400, and a change of the mode with 501. */
const INVALID: ReadonlySet<number> = new Set([400, 501]);

/** Whether a new plan would not help. It can help if somebody else has just created or removed the same thing. */
function isFinal({ status = 0, reason }: Result, former: Result | undefined): boolean {
  return INVALID.has(status) || (status >= 400 && status < 500 && reason === former?.reason);
}

async function carryOut(session: ManagerSession, plan: StackPlan): Promise<Result> {
  const { changes } = plan;
  const services = changes.filter(({ kind, verb }) => kind === 'service' && verb !== 'remove');
  const specs = Object.fromEntries(services.map(({ id, spec }) => [id, spec]));
  const bounds = Object.fromEntries(services.flatMap((one) => (one.bounds ? [[one.id, one.bounds]] : [])));
  try {
    await removeSurplus(session, plan);
    const { done, failed } = await applyWrites(session, { ids: changes.map(({ id }) => id), specs, bounds });
    const made = changes.filter(({ id }) => done.includes(id));
    if (failed === undefined) return { made, reason: undefined };
    const { status, message } = failed;
    // Swarm itself writes to a service, too, when an update ends.
    const wasWritten = message.includes('update out of sequence');
    const reason = wasWritten ? 'a service was written to meanwhile' : message.replace(/^rpc error: .*? desc = /, '');
    return { made, reason, status, isDiskBusy: failed.id === '' };
  } catch (error) {
    if (!mayPass(error) || isNoManager(error) || !(error instanceof Error)) throw error;
    return { made: [], reason: error.message, isLate: error instanceof LateAnswerError };
  }
}
