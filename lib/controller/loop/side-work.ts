import type { ClusterStatus, HeldNoted } from '../../aws/store/status.ts';
import { LeaseLostError } from '../../aws/store/store.ts';
import type { Clock } from '../../base/clock.ts';
import { MINUTE, SECOND, type Timestamp } from '../../base/time.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Held, Plan } from '../plan/action.ts';
import { describeSideWork, isBookkeeping } from '../plan/action-table.ts';
import { holdForSideWork } from '../plan/scope.ts';

/**
 * Reports the failure of background work that repairs don't depend on.
 * @param work the work's name, e.g. `checking the services`
 */
export type OnFailure = (work: string, error: unknown) => void;

/**
 * How long the controller remembers that some background work, such as a backup check, has failed. All background work
 * runs more often than this, so a failure that persists is noted again before it expires.
 */
const FAILURE_LIFETIME = 2 * MINUTE;
/**
 * Background work, such as a backup check, counts as slow if it takes this long. The value is just below the timeout of
 * one call to AWS.
 */
export const SLOW_WORK_THRESHOLD = 4.5 * SECOND;
/**
 * How long slow background work is skipped while a repair is under way: `first` after one slow run, and `again` after
 * each further one. The work can't be skipped until all repairs end, because they may never end. `again` is longer than
 * the minute between the controller's scheduled invocations, so that the pause from one invocation still applies if a
 * repair begins in the next.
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
  #hasForgottenInherited = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Runs background work that repairs don't depend on. If the work throws, this notes the failure under the name
   * `work`, and returns `undefined`.
   * @throws LeaseLostError
   */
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

  /**
   * Notes how long a run of some background work took. If the run was slow, that work is skipped for a while during
   * repairs.
   */
  took(work: string, milliseconds: number): void {
    const pause = this.#slowUntil.has(work) ? PAUSE.again : PAUSE.first;
    if (milliseconds < SLOW_WORK_THRESHOLD) this.#slowUntil.delete(work);
    else this.#slowUntil.set(work, this.#clock.now() + pause);
  }

  /** Takes over which background work fails or is slow from the status that an earlier invocation has stored. */
  inherit({ held, slow = [] }: Pick<ClusterStatus, 'held' | 'slow'>): void {
    if (this.#hasForgottenInherited) return;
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
   * Remembers the failures of background work that a plan or a stored status reports. Both list such failures together
   * with the postponed actions (`held`), where they have the rule `side-work`. All other entries of that list are
   * ignored.
   */
  note(held: readonly HeldNoted[], { isInherited = false } = {}): void {
    const at = this.#clock.monotonic();
    for (const { rule, subject, reason } of held) {
      if (rule !== 'side-work') continue;
      this.#failures.set(subject, { held: { rule, subject, reason, until: undefined }, at, isInherited });
    }
  }

  /**
   * Forgets the failures of background work that were only taken from the status of an earlier invocation. Call this
   * once all background work has run in this invocation, because work that still fails has been noted again by then.
   */
  forgetInherited(): void {
    this.#hasForgottenInherited = true;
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

  /**
   * True if this background work must be skipped for now, because it was slow recently and would delay the repair that
   * is under way.
   */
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
