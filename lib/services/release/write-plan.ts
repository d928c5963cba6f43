import type { Clock } from '../../base/clock.ts';
import { MINUTE, type Milliseconds, SECOND } from '../../base/time.ts';
import { OperateError } from '../../operate/errors.ts';
import { gracePeriodOf, nameOf } from '../docker/service-spec.ts';
import { withIntent } from '../model/plan-input.ts';
import type { PlannedStack } from '../model/planned.ts';
import { formatChangeLabel, type StackChange, type StackPlan } from '../model/stack-plan.ts';
import { planStack } from '../plan/plan-stack.ts';
import { isNoManager } from '../swarm/connection.ts';
import { applyWrites } from '../swarm/manager.ts';
import { isTransientSessionError, type ManagerSession, withAnyManager } from '../swarm/session.ts';
import { LateAnswerError } from '../swarm/session-steps.ts';
import { takesDiskOf } from '../swarm/specs/mounts.ts';
import { type LoggedWrite, sendLogged } from '../swarm/write-log.ts';
import { keepApprovedChanges } from './approved-changes.ts';
import { removeSurplusReplicas } from './remove-surplus.ts';

/**
 * A plan that the person has approved, with a way to plan the same change again. Commands with and without Compose
 * files both provide it.
 */
export interface ApprovedPlan extends Pick<PlannedStack, 'plan'> {
  /**
   * Plans the same change again from the stack's current state, on the manager to which the session is connected now.
   */
  planRest(): Promise<StackPlan>;
}

export interface ApplyOptions {
  readonly clock: Clock;
  /**
   * Stops the changes of the stack, as after Ctrl-C. A request that is under way is still awaited, so that it is known
   * what has changed.
   */
  readonly signal: AbortSignal;
  waiting(reason: string): void;
  /** Which changes to make. @default all */
  readonly only?: (change: StackChange) => boolean;
  /**
   * The names of the plan's changes that earlier calls of `applyPlan` have already made.
   * @default none
   */
  readonly earlier?: readonly string[];
}

/**
 * How long a refused write is retried. An election takes up to 19 s. Replacing a manager's machine takes up to two
 * minutes, but the other managers answer sooner.
 */
const TIMEOUT_MS = MINUTE;
const RETRY_MS = 3 * SECOND;

/**
 * Carries out a plan. If the manager is lost or the Swarm elects a leader meanwhile, it plans again with any manager,
 * and continues if only approved changes are left. The engine refuses to update a service that was written to since the
 * plan was made.
 * @param session the session with which the plan was made
 * @returns the names of the changes that it has made, e.g. `web` or `secret token`
 * @throws OperateError `StackChanged`, `EngineRefused`; AWS's errors
 */
export async function applyPlan(
  session: ManagerSession,
  planned: ApprovedPlan,
  options: ApplyOptions,
): Promise<readonly string[]> {
  const { clock, signal, only = () => true, earlier = [] } = options;
  const made: string[] = [];
  const planAgain = async (): Promise<StackPlan> => {
    const rest = await withAnyManager({ session, clock }, () => planned.planRest(), TIMEOUT_MS);
    return keepApprovedChanges(rest, planned.plan);
  };
  let plan = session.hasLostPlan?.() ? await planAgain() : planned.plan;
  const renamed: StackChange[] = [];
  const acceptRetry = createRetryPolicy(planned.plan, options);
  for (;;) {
    const chosen = plan.changes.filter((change) => only(change) && !renamed.includes(change));
    const removalsFirst = findRenamedServices(plan, chosen).filter(
      (one) => !renamed.includes(one) && !earlier.includes(formatChangeLabel(one)),
    );
    const changes = [...new Set([...removalsFirst, ...chosen])];
    const result = await sendChanges(session, { ...plan, changes: removalsFirst.length > 0 ? removalsFirst : changes });
    made.push(...result.made.map(formatChangeLabel));
    renamed.push(...removalsFirst.filter((change) => result.made.includes(change)));
    if (result.reason === undefined && removalsFirst.length > 0) continue;
    if (result.reason === undefined || signal.aborted) return made;
    acceptRetry({ ...result, reason: result.reason });
    await clock.sleep(RETRY_MS);
    await session.reconnect();
    plan = await planAgain();
    confirmLostWrites(result.unconfirmed, plan);
  }
}

/**
 * Creates a function that receives each failed attempt. That function tells the person each new reason, and throws
 * OperateError `EngineRefused` if another attempt would not help, or if the time is over.
 */
function createRetryPolicy(approved: StackPlan, { clock, waiting }: ApplyOptions) {
  let deadline: number | undefined;
  let previous: WriteResult | undefined;
  return (failure: WriteResult & { readonly reason: string }): void => {
    // Sets the deadline for retries at the first failure. It is set again after an attempt that made progress, and
    // after one whose answer timed out, because waiting for a lost manager would otherwise use up the time for retries.
    if (deadline === undefined || failure.made.length > 0 || failure.isLate) {
      deadline = clock.monotonic() + chooseTimeout(failure, approved);
    }
    if (isFinal(failure, previous) || clock.monotonic() > deadline) {
      const remedy = `See \`everswarm ps ${approved.stack}\`.`;
      throw new OperateError('EngineRefused', `the Swarm refused the change: ${failure.reason}`, remedy);
    }
    if (failure.reason !== previous?.reason) waiting(failure.reason);
    previous = failure;
  };
}

/**
 * Updates the command's log of changes after a manager's answer was lost. If a new plan no longer contains a change,
 * that change must have taken effect, so it is marked as done.
 */
function confirmLostWrites(unconfirmed: WriteResult['unconfirmed'], { changes }: StackPlan): void {
  for (const [change, entry] of unconfirmed) {
    if (!changes.some((one) => formatChangeLabel(one) === formatChangeLabel(change))) entry.state = 'done';
  }
}

/**
 * Finds the planned removals of services whose disks a new or updated service takes over, as after a rename (Safety
 * 22). Those services are removed first, in a request of their own. The manager then refuses the next request until
 * their tasks have ended (`busy_disks`).
 */
function findRenamedServices(
  { stack, changes, before }: StackPlan,
  written: readonly StackChange[],
): readonly StackChange[] {
  return changes.filter(({ kind, verb, name }) => {
    if (kind !== 'service' || verb !== 'remove') return false;
    const former = before.services.find(({ Spec }) => Spec.Name === `${stack}_${name}`)?.Spec ?? {};
    return written.some((one) => one.verb !== 'remove' && takesDiskOf(one.spec ?? {}, former));
  });
}

/**
 * Plans again after a part of an approved plan was carried out.
 * @param made the names of the changes that are made. The result leaves them out, also if Swarm has rolled them back.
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
  const rest = { ...plan, changes: plan.changes.filter((change) => !made.includes(formatChangeLabel(change))) };
  return keepApprovedChanges(rest, planned.plan);
}

interface WriteResult {
  readonly made: readonly StackChange[];
  /**
   * The changes of services that may or may not have been made because no answer arrived, with their entries in the
   * command's log of changes.
   */
  readonly unconfirmed: readonly (readonly [StackChange, LoggedWrite])[];
  /** Why the manager stopped before it had made all changes; `undefined` if it has made them all. */
  readonly reason: string | undefined;
  /** The HTTP status with which the Docker Engine refused the first change that failed. */
  readonly status?: number;
  /**
   * True if the manager's answer didn't come in time. That doesn't use up the time for retries, because the session has
   * its own limit for late answers.
   */
  readonly isLate?: boolean;
  /**
   * True if the manager refused the changes because an old task is still stopping on a disk that one of the services
   * needs (`busy_disks`).
   * @default false
   */
  readonly isDiskBusy?: boolean;
}

function chooseTimeout({ isDiskBusy }: WriteResult, { before }: StackPlan): Milliseconds {
  const periods = before.services.flatMap(({ Spec, PreviousSpec }) => [Spec, PreviousSpec ?? Spec].map(gracePeriodOf));
  return TIMEOUT_MS + (isDiskBusy ? Math.max(0, ...periods) : 0);
}

/**
 * The HTTP statuses after which a retry can't help: the Docker engine refuses an invalid spec with 400, and a change of
 * a service's mode with 501.
 */
const INVALID: ReadonlySet<number> = new Set([400, 501]);

/**
 * Whether a refused change is final, so that planning again would not help. A new plan can help once, if somebody else
 * has just created or removed the same object.
 */
function isFinal({ status = 0, reason }: WriteResult, former: WriteResult | undefined): boolean {
  return INVALID.has(status) || (status >= 400 && status < 500 && reason === former?.reason);
}

async function sendChanges(session: ManagerSession, plan: StackPlan): Promise<WriteResult> {
  const { changes } = plan;
  const services = changes.filter(({ kind, verb }) => kind === 'service' && verb !== 'remove');
  const specs = Object.fromEntries(services.map(({ id, spec }) => [id, spec]));
  const bounds = Object.fromEntries(services.flatMap((one) => (one.bounds ? [[one.id, one.bounds]] : [])));
  let entries: ReadonlyMap<StackChange, LoggedWrite> = new Map();
  const listUnconfirmed = () => [...entries].filter(([, { state }]) => state === 'unconfirmed');
  try {
    await removeSurplusReplicas(session, plan);
    entries = logServiceWrites(session, plan);
    const request = { ids: changes.map(({ id }) => id), specs, bounds };
    const answer = await sendLogged([...entries.values()], () => applyWrites(session, request));
    for (const [{ id }, entry] of entries) entry.state = decideWriteState(answer, id);
    const made = changes.filter(({ id }) => answer.done.includes(id));
    return { made, unconfirmed: listUnconfirmed(), ...describeFailure(answer) };
  } catch (error) {
    if (!isTransientSessionError(error) || isNoManager(error) || !(error instanceof Error)) throw error;
    const isLate = error instanceof LateAnswerError;
    return { made: [], unconfirmed: listUnconfirmed(), reason: error.message, isLate };
  }
}

/**
 * Adds each planned change of a service to the command's log of changes, with the spec that it replaces. The plan's
 * copy of that spec is still right, because the engine refuses an update if the service has changed since the plan was
 * made.
 */
function logServiceWrites({ writes }: ManagerSession, { stack, changes, before }: StackPlan) {
  const entries = new Map<StackChange, LoggedWrite>();
  for (const change of changes.filter(({ kind }) => kind === 'service')) {
    const name = `${stack}_${change.name}`;
    const replaced = before.services.find((service) => nameOf(service) === name)?.Spec;
    const written = change.verb === 'remove' ? undefined : change.spec;
    if (writes !== undefined) entries.set(change, writes.begin({ kind: 'service', name, replaced, written }));
  }
  return entries;
}

type ApplyAnswer = Awaited<ReturnType<typeof applyWrites>>;

/**
 * Whether the engine refused an update because the service had changed meanwhile. Swarm itself also changes a service
 * when an update ends.
 */
const wasWrittenMeanwhile = (message: string): boolean => message.includes('update out of sequence');

function decideWriteState({ done, failed }: ApplyAnswer, id: string): LoggedWrite['state'] {
  if (done.includes(id)) return 'done';
  if (failed?.id !== id) return 'refused';
  // Whether the engine's error proves that the service was not changed. Most HTTP statuses from 500 up don't prove
  // that: a Swarm leader that loses its quorum answers with such a status, although the next leader may still commit
  // the change.
  const isRefused = failed.status < 500 || INVALID.has(failed.status) || wasWrittenMeanwhile(failed.message);
  return isRefused ? 'refused' : 'unconfirmed';
}

function describeFailure({ failed }: ApplyAnswer): Pick<WriteResult, 'reason' | 'status' | 'isDiskBusy'> {
  if (failed === undefined) return { reason: undefined };
  const { id, status, message } = failed;
  const reason = wasWrittenMeanwhile(message)
    ? 'a service has just been updated'
    : message.replace(/^rpc error: .*? desc = /, '');
  return { reason, status, isDiskBusy: id === '' };
}
