import { type ClusterStatus, type HeldNoted, LeaseLostError } from '../../aws/store/store.ts';
import type { Clock } from '../../base/clock.ts';
import { MINUTE, SECOND, type Timestamp } from '../../base/time.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Held, Plan } from '../plan/action.ts';
import { describeSideWork, isBookkeeping } from '../plan/action-table.ts';
import { holdForSideWork } from '../plan/scope.ts';

/** Reports that work which no repair needs has failed. @param work the work's name, e.g. `checking the services` */
export type OnFailure = (work: string, error: unknown) => void;

/**
 * A failure of work that no repair needs is forgotten after this long, unless it recurs. All such work is tried more
 * often.
 */
const FAILURE_LIFETIME = 2 * MINUTE;
/**
 * Work that no repair needs counts as slow if it takes this long, which is just below the timeout of one call to AWS.
 */
export const SLOW_WORK_THRESHOLD = 4.5 * SECOND;
/**
 * How long the controller skips background work during repairs after the work was slow: `first` after one slow run,
 * `again` after further ones. Skipping it until the repairs end is no option, because they may never end. `again` is
 * longer than the minute between scheduled invocations, so that the work is still paused when a repair begins.
 */
const PAUSE = { first: 20 * SECOND, again: 75 * SECOND } as const;
/**
 * How long the cluster's status remembers that some background work was slow, counted from the end of that work's
 * pause.
 */
const SLOWNESS_LIFETIME = 10 * MINUTE;

interface Failure {
  readonly held: Held;
  /** When the failure was noted, by the monotonic clock. */
  readonly at: number;
  /** True if the failure comes from the stored status, and has not happened in this invocation of the controller. */
  readonly isInherited: boolean;
}

/**
 * Runs the controller's side work, which is all that repairs don't need, such as checking backups. Its errors stop
 * nothing else, and the class remembers which work fails or is slow (Safety 37).
 * Why: docs/decisions/0036-side-work-fails-alone.md
 */
export class SideWork {
  readonly #clock: Clock;
  readonly #failures = new Map<string, Failure>();
  readonly #slowUntil = new Map<string, Timestamp>();
  #isSettled = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Runs work that no repair needs. If it throws, notes the failure and returns `undefined`. @throws LeaseLostError */
  async attempt<T>(work: string, run: () => Promise<T> | T): Promise<T | undefined> {
    try {
      const result = await run();
      this.succeed(work);
      return result;
    } catch (error) {
      if (error instanceof LeaseLostError) throw error;
      this.fail(work, error);
      return undefined;
    }
  }

  /**
   * Runs work that no repair needs but the repair loop waits for, and notes whether the work fails or is slow.
   * @param signal if it aborts, the duration is not noted, because the work was cut short
   */
  async timed<T>(work: string, run: () => Promise<T> | T, signal?: AbortSignal): Promise<T | undefined> {
    const startedAt = this.#clock.monotonic();
    const result = await this.attempt(work, run);
    if (signal?.aborted !== true) this.took(work, this.#clock.monotonic() - startedAt);
    return result;
  }

  readonly fail: OnFailure = (work, error) => this.note([holdForSideWork(work, error)]);

  succeed(work: string): void {
    this.#failures.delete(work);
  }

  /** Notes how long some work that no repair needs took. Slow work is paused during repairs. */
  took(work: string, milliseconds: number): void {
    const pause = this.#slowUntil.has(work) ? PAUSE.again : PAUSE.first;
    if (milliseconds < SLOW_WORK_THRESHOLD) this.#slowUntil.delete(work);
    else this.#slowUntil.set(work, this.#clock.now() + pause);
  }

  /** Takes over which background work fails or is slow from the status that an earlier invocation has stored. */
  inherit({ held, slow = [] }: Pick<ClusterStatus, 'held' | 'slow'>): void {
    if (this.#isSettled) return;
    this.note(
      held.filter(({ subject }) => !this.#failures.has(subject)),
      { isInherited: true },
    );
    for (const { work, until } of slow) if (!this.#slowUntil.has(work)) this.#slowUntil.set(work, until);
  }

  get slow(): ClusterStatus['slow'] {
    const recent = [...this.#slowUntil].filter(([, until]) => this.#clock.now() - until < SLOWNESS_LIFETIME);
    return recent.length === 0 ? undefined : recent.map(([work, until]) => ({ work, until }));
  }

  /**
   * Remembers which background work has failed. A plan or a status lists such failures among its postponed actions
   * (`held`), with the rule `side-work`. Entries with other rules are ignored.
   */
  note(held: readonly HeldNoted[], { isInherited = false } = {}): void {
    const at = this.#clock.monotonic();
    for (const { rule, subject, reason } of held) {
      if (rule !== 'side-work') continue;
      this.#failures.set(subject, { held: { rule, subject, reason, until: undefined }, at, isInherited });
    }
  }

  /**
   * Forgets the failures that earlier invocations have stored. Call it once all work has had a chance to fail again.
   */
  forgetInherited(): void {
    this.#isSettled = true;
    for (const [work, { isInherited }] of this.#failures) if (isInherited) this.#failures.delete(work);
  }

  get held(): readonly Held[] {
    const now = this.#clock.monotonic();
    return [...this.#failures.values()].flatMap(({ held, at }) => (now - at < FAILURE_LIFETIME ? held : []));
  }

  isFailing(work: string): boolean {
    return this.held.some(({ subject }) => subject === work);
  }

  isSlow(work: string): boolean {
    return this.#clock.now() < (this.#slowUntil.get(work) ?? 0);
  }

  /** True if this work, which no repair needs, must be skipped for now, because it is slow and would delay a repair. */
  mustWait(work: string, cluster: Cluster, plan: Plan): boolean {
    return this.isSlow(work) && isRepairing(cluster, plan);
  }
}

/** True from when a machine is missing or looks broken until its successor is healthy. */
export function isRepairing({ records }: Cluster, { actions, askCanWait }: Plan): boolean {
  return (
    askCanWait ||
    records.suspicions.size > 0 ||
    actions.some((action) => describeSideWork(action) === undefined && !isBookkeeping(action)) ||
    [...records.launches.values()].some(({ state, confirmedAt }) => state !== 'failed' && confirmedAt === undefined)
  );
}
