/**
 * The part `controller` compares the spec with the cluster and closes the gap. It runs in Lambda, and repeats passes
 * through three layers: `../observe/` reads, `../plan/` decides, and `../act/` changes.
 *
 * Read on in `pass.ts` for one pass, and in `../plan/plan.ts` for all that the controller may decide. Jobs and
 * replicas are chores, which run beside the passes (`chores.ts`).
 */

import { type ClusterStatus, LeaseLostError } from '../../aws/store/store.ts';
import { awaitAtMost } from '../../base/clock.ts';
import { sideWorkOf } from '../plan/action-table.ts';
import { errorEvent } from './events/event-log.ts';
import type { EventSender } from './events/event-sender.ts';
import { LeaseKeeper } from './lease-keeper.ts';
import { Pace } from './pace.ts';
import { type PassDependencies, type PassResult, runPass } from './pass.ts';
import { Recorder } from './recorder.ts';
import { METRICS, report } from './report.ts';
import type { ServiceWatch } from './service-watch.ts';
import { isRepairing, SideWork } from './side-work.ts';
import { waitsOf } from './status.ts';

/** No action starts this close to the end of the invocation. */
const NO_ACTIONS_BEFORE_END = 10_000;
/** The controller releases the lease this long before the end. */
const HAND_OVER_BEFORE_END = 20_000;
/** The machines are asked at least this often, even while the plan has something to do first. */
const ASK_AT_LEAST_EVERY = 20_000;
/** After this many failed passes in a row the invocation ends with the error. */
const FAILURES_TO_GIVE_UP = 5;
/** The pause before the last attempt to write the status and the events. */
const RECORD_AGAIN = 2_000;
/** Longer than the attempts of one request take. */
const LONGEST_SENDING = 5_000;

export interface ReconcileDependencies extends PassDependencies {
  /** Identifies this convergence as the owner of the lease. Each convergence has its own. */
  readonly owner: string;
  readonly cluster: string;
  /** The id that all events of this convergence get. See `correlationIdOf`. */
  readonly correlationId?: string | undefined;
  /** Sends the logged events to EventBridge. @default they wait in the table, for a day */
  readonly sender?: Pick<EventSender, 'start' | 'settled'> | undefined;
  /** Notices services that are down, and starts the chores. @default nothing does */
  readonly watch?: Pick<ServiceWatch, 'start' | 'needsLease' | 'settled' | 'finish'> | undefined;
  /** Called after each completed pass, for the log and the metrics. */
  onPass?(report: PassReport): void;
  /** Called after each pass that ended with an error. */
  onFailedPass?(report: FailedPass): void;
}

export interface PassReport extends PassResult {
  readonly fence: number;
  /** Counted from 1 in each convergence. */
  readonly pass: number;
  /** The last status before this pass. */
  readonly before: ClusterStatus | undefined;
  readonly status: ClusterStatus;
  /** Duration from the observation to the last action. */
  readonly milliseconds: number;
}

export interface FailedPass {
  readonly fence: number;
  readonly pass: number;
  readonly error: unknown;
}

export type Convergence =
  /** Another convergence holds the lease and will see this wake-up. */
  | { readonly outcome: 'busy'; readonly owner: string }
  /** The cluster has no spec yet. */
  | { readonly outcome: 'undeclared'; readonly fence: number }
  | {
      readonly outcome: 'whole' | 'held' | 'out-of-time' | 'lost';
      readonly fence: number;
      readonly passes: number;
      readonly actions: number;
    };

/**
 * Runs one convergence: passes until nothing is left to do, or until only a later wake-up can help. For example, the spec
 * declares five workers and four exist: one pass launches a worker, later passes wait for it and join it to the Swarm.
 *
 * It is level-based: the event that woke it doesn't matter. The lease lets only one convergence act at a time. Every
 * wake-up first raises a counter, and the owner keeps the lease until it has seen the newest count. So none is lost.
 *
 * @param remaining milliseconds until Lambda kills the invocation
 * @throws the last error after several failed passes in a row, so that Lambda retries the invocation
 */
export async function reconcile(deps: ReconcileDependencies, remaining: () => number): Promise<Convergence> {
  const side = new SideWork(deps.clock);
  const { convergence, status } = await underLease(deps, { side, remaining });
  if (convergence.outcome !== 'whole' && convergence.outcome !== 'held') return convergence;
  // The check of the services ends after the lease. If it has begun to fail or to work, the status needs another pass.
  side.forgetInherited();
  const stored = status?.held.filter(({ rule }) => rule === 'side-work') ?? [];
  const isReported = stored.length === side.held.length && stored.every(({ subject }) => side.isFailing(subject));
  if (isReported || remaining() <= 2 * HAND_OVER_BEFORE_END) return convergence;
  return (await underLease({ ...deps, watch: undefined }, { side, remaining })).convergence;
}

export interface ConvergenceRun {
  readonly keeper: LeaseKeeper;
  readonly side: SideWork;
  readonly recorder: Recorder;
  readonly remaining: () => number;
  /** Started passes and performed actions, counted at once so that an error loses none. */
  readonly progress: { passes: number; actions: number };
}

async function underLease(
  deps: ReconcileDependencies,
  { side, remaining }: Pick<ConvergenceRun, 'side' | 'remaining'>,
): Promise<{ readonly convergence: Convergence; readonly status?: ClusterStatus | undefined }> {
  const { store, clock, sender } = deps;
  await store.wake();
  const acquiredAt = clock.monotonic();
  const acquisition = await store.acquire(deps.owner);
  if (!acquisition.acquired) return { convergence: { outcome: 'busy', owner: acquisition.owner } };
  const keeper = new LeaseKeeper(store, clock, acquisition.lease, acquisition.wanted, acquiredAt);
  const recorder = new Recorder(deps, side, keeper.lease);
  const progress = { passes: 0, actions: 0 };
  // An earlier run may have left some.
  sender?.start(side.fail);
  try {
    const convergence = await converge(deps, { keeper, side, recorder, remaining, progress });
    return { convergence, status: recorder.status };
  } catch (error) {
    if (error instanceof LeaseLostError)
      return { convergence: { outcome: 'lost', fence: keeper.lease.fence, ...progress } };
    // If the release fails too, the lease expires by itself. Report the first error.
    await releaseLease(keeper).catch(() => undefined);
    throw error;
  } finally {
    await deps.watch?.finish(remaining() - NO_ACTIONS_BEFORE_END);
    // The lease is free by now, so no repair waits for the last events.
    const sent = sender?.settled().then(() => true);
    if (sent !== undefined && !(await awaitAtMost(sent, { clock, patience: LONGEST_SENDING }))) {
      side.fail('sending events', `no answer within ${LONGEST_SENDING / 1000} s`);
    }
  }
}

async function converge(deps: ReconcileDependencies, run: ConvergenceRun): Promise<Convergence> {
  const { keeper, side, recorder, remaining, progress } = run;
  const { clock } = deps;
  const { fence } = keeper.lease;
  const pace = new Pace();
  await recorder.record([]);
  let askedAt = clock.monotonic();
  let failures = 0;
  let wasUnrecorded = false;
  for (let pass = 1; ; pass += 1) {
    progress.passes = pass;
    let seen = keeper.wanted;
    let delay: number | undefined;
    const startedAt = clock.monotonic();
    try {
      if (pass > 1) await keeper.renew();
      seen = keeper.wanted;
      const { status, isRead } = recorder;
      const result = await runPass({
        deps,
        keeper,
        side,
        log: (events) => recorder.record(events),
        lastWaits: waitsOf(status),
        lastLoads: status?.loads,
        askNow: clock.monotonic() - askedAt >= ASK_AT_LEAST_EVERY,
        mayAct: () => remaining() > NO_ACTIONS_BEFORE_END,
      });
      if (result.kind === 'undeclared') {
        await releaseLease(keeper);
        return { outcome: 'undeclared', fence };
      }
      if (result.asked) askedAt = clock.monotonic();
      if (remaining() > HAND_OVER_BEFORE_END) deps.watch?.start(result.cluster, () => keeper.isHeld(), side.fail);
      progress.actions += result.performed.length;
      await report(deps, run, { ...result, pass, milliseconds: clock.monotonic() - startedAt, knewStatus: isRead });
      delay = result.interrupted
        ? 0
        : pace.next(result.plan, pacing(result), clock.now(), remaining() - HAND_OVER_BEFORE_END);
      if (delay === undefined && keeper.wanted === seen) await finishSideWork(deps, run);
      if (!isRead && recorder.isRead) delay ??= 0;
      failures = 0;
    } catch (error) {
      if (error instanceof LeaseLostError) throw error;
      failures += 1;
      await side.attempt(METRICS, () => deps.onFailedPass?.({ fence, pass, error }));
      await recorder.record([errorEvent(error, fence, deps.cluster, clock.now())]);
      if (failures >= FAILURES_TO_GIVE_UP) throw error;
      delay = 500 * 2 ** failures;
    }
    if (recorder.error === undefined) wasUnrecorded = false;
    else if (delay === undefined && keeper.wanted === seen) {
      // No repair is left to suffer. So the invocation fails, and its alarm tells what the table can't.
      if (wasUnrecorded) throw recorder.error;
      wasUnrecorded = true;
      delay = RECORD_AGAIN;
    }
    if (delay === undefined) {
      const release = await keeper.release(seen);
      if (release === 'wanted-again') continue;
      if (release === 'lost') throw new LeaseLostError(keeper.lease, 'the release');
      return { outcome: recorder.status?.whole === true ? 'whole' : 'held', fence, ...progress };
    }
    if (remaining() - delay <= HAND_OVER_BEFORE_END) {
      await recorder.settled(remaining() - NO_ACTIONS_BEFORE_END);
      if (recorder.error !== undefined) throw recorder.error;
      await releaseLease(keeper);
      return { outcome: 'out-of-time', fence, ...progress };
    }
    await keeper.pause(delay);
  }
}

/** The actions that set the pace. Side work that fails must not slow a repair down. */
function pacing({ cluster, plan, performed }: PassResult): PassResult['performed'] {
  if (!isRepairing(cluster, plan)) return performed;
  return performed.filter(({ action, outcome }) => outcome.ok || sideWorkOf(action) === undefined);
}

/** Keeps the lease for the status and the chores. A wake-up ends the wait, and they continue beside the next pass. */
async function finishSideWork(
  { watch }: ReconcileDependencies,
  { keeper, recorder, remaining }: ConvergenceRun,
): Promise<void> {
  const woken = new AbortController();
  const finish = async () => {
    await recorder.settled(remaining() - NO_ACTIONS_BEFORE_END, woken.signal);
    if (watch?.needsLease === true) await watch.settled(remaining() - HAND_OVER_BEFORE_END, woken.signal);
  };
  await keeper.during(finish, () => woken.abort('a wake-up'));
}

/** Releases the lease despite newer wake-ups, which the scheduled invocation handles. */
async function releaseLease(keeper: LeaseKeeper): Promise<void> {
  for (;;) {
    const release = await keeper.release(keeper.wanted);
    if (release !== 'wanted-again') return;
    await keeper.renew();
  }
}
