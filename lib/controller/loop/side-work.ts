import { type ClusterStatus, type HeldNoted, LeaseLostError } from '../../aws/store/store.ts';
import type { Clock } from '../../base/clock.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Held, Plan } from '../plan/action.ts';
import { isBookkeeping, sideWorkOf } from '../plan/action-table.ts';
import { sideWorkHeld } from '../plan/scope.ts';

/** Reports that work beside the passes has failed. @param work for people, e.g. `checking the services` */
export type OnFailure = (work: string, error: unknown) => void;

/** A failure counts this long unless it comes again. All side work is tried more often. */
const FAILURE_LASTS = 120_000;
/** Just below the time-out of one call to AWS. */
export const SLOW = 4_500;
/**
 * During repairs, slow work pauses this long. It can't wait for their end, which may never come. The second pause
 * outlasts the schedule's minute, so that a repair finds the work paused.
 */
const PAUSE = { first: 20_000, again: 75_000 } as const;
/** Work that was slow longer ago is no longer remembered. */
const SLOWNESS_LASTS = 600_000;

interface Failure {
  readonly held: Held;
  /** By the monotonic clock. */
  readonly at: number;
  /** True if only an earlier convergence has seen it. */
  readonly isInherited: boolean;
}

/**
 * Contains the work of one convergence that repairs don't need, and remembers what fails or is slow (Safety 37).
 * Why: docs/decisions/0036-side-work-fails-alone.md
 */
export class SideWork {
  readonly #clock: Clock;
  readonly #failures = new Map<string, Failure>();
  readonly #slowUntil = new Map<string, number>();
  #isSettled = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @returns `undefined` if the work throws @throws LeaseLostError */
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

  /** `attempt` for work that a pass waits for. @param signal if it aborts, the time says nothing */
  async timed<T>(work: string, run: () => Promise<T> | T, signal?: AbortSignal): Promise<T | undefined> {
    const startedAt = this.#clock.monotonic();
    const result = await this.attempt(work, run);
    if (signal?.aborted !== true) this.took(work, this.#clock.monotonic() - startedAt);
    return result;
  }

  readonly fail: OnFailure = (work, error) => this.note([sideWorkHeld(work, error)]);

  succeed(work: string): void {
    this.#failures.delete(work);
  }

  took(work: string, milliseconds: number): void {
    const pause = this.#slowUntil.has(work) ? PAUSE.again : PAUSE.first;
    if (milliseconds < SLOW) this.#slowUntil.delete(work);
    else this.#slowUntil.set(work, this.#clock.now() + pause);
  }

  /** Continues from the status that an earlier convergence has stored. */
  inherit({ held, slow = [] }: Pick<ClusterStatus, 'held' | 'slow'>): void {
    if (this.#isSettled) return;
    this.note(
      held.filter(({ subject }) => !this.#failures.has(subject)),
      { isInherited: true },
    );
    for (const { work, until } of slow) if (!this.#slowUntil.has(work)) this.#slowUntil.set(work, until);
  }

  get slow(): ClusterStatus['slow'] {
    const recent = [...this.#slowUntil].filter(([, until]) => this.#clock.now() - until < SLOWNESS_LASTS);
    return recent.length === 0 ? undefined : recent.map(([work, until]) => ({ work, until }));
  }

  /** Takes the failures among the held actions of a plan. */
  note(held: readonly HeldNoted[], { isInherited = false } = {}): void {
    const at = this.#clock.monotonic();
    for (const { rule, subject, reason } of held) {
      if (rule !== 'side-work') continue;
      this.#failures.set(subject, { held: { rule, subject, reason, until: undefined }, at, isInherited });
    }
  }

  /** All work has had its turn, so what has not failed again is over. */
  forgetInherited(): void {
    this.#isSettled = true;
    for (const [work, { isInherited }] of this.#failures) if (isInherited) this.#failures.delete(work);
  }

  get held(): readonly Held[] {
    const now = this.#clock.monotonic();
    return [...this.#failures.values()].flatMap(({ held, at }) => (now - at < FAILURE_LASTS ? held : []));
  }

  isFailing(work: string): boolean {
    return this.held.some(({ subject }) => subject === work);
  }

  isSlow(work: string): boolean {
    return this.#clock.now() < (this.#slowUntil.get(work) ?? 0);
  }

  /** True if the work would spend the time of a repair. */
  mustWait(work: string, cluster: Cluster, plan: Plan): boolean {
    return this.isSlow(work) && isRepairing(cluster, plan);
  }
}

/** True from when a machine is missing or looks broken until its successor is healthy. */
export function isRepairing({ records }: Cluster, { actions, askCanWait }: Plan): boolean {
  return (
    askCanWait ||
    records.suspicions.size > 0 ||
    actions.some((action) => sideWorkOf(action) === undefined && !isBookkeeping(action)) ||
    [...records.launches.values()].some(({ state, confirmedAt }) => state !== 'failed' && confirmedAt === undefined)
  );
}
