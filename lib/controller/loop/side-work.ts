import { type HeldNoted, LeaseLostError } from '../../aws/store/store.ts';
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
/** During repairs, slow work pauses this many times as long as it took. It can't wait for their end, which may never come. */
const PAUSE_FACTOR = 6;
/** The pause of work that has failed in an earlier convergence, after an unknown time. */
const FIRST_PAUSE = 30_000;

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
    const startedAt = this.#clock.monotonic();
    try {
      const result = await run();
      this.succeed(work);
      return result;
    } catch (error) {
      if (error instanceof LeaseLostError) throw error;
      this.fail(work, error);
      return undefined;
    } finally {
      this.took(work, this.#clock.monotonic() - startedAt);
    }
  }

  readonly fail: OnFailure = (work, error) => this.note([sideWorkHeld(work, error)]);

  succeed(work: string): void {
    this.#failures.delete(work);
  }

  took(work: string, milliseconds: number): void {
    const pause = Math.min(FAILURE_LASTS / 2, milliseconds * PAUSE_FACTOR);
    this.#slowUntil.set(work, milliseconds < SLOW ? 0 : this.#clock.monotonic() + pause);
  }

  /** Takes the failures among the held actions of a plan, or of the status that an earlier convergence has stored. */
  note(held: readonly HeldNoted[], { isInherited = false } = {}): void {
    const at = this.#clock.monotonic();
    for (const { rule, subject, reason } of held) {
      if (rule !== 'side-work' || (isInherited && (this.#isSettled || this.#failures.has(subject)))) continue;
      this.#failures.set(subject, { held: { rule, subject, reason, until: undefined }, at, isInherited });
      if (isInherited) this.#slowUntil.set(subject, at + FIRST_PAUSE);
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
    return this.#clock.monotonic() < (this.#slowUntil.get(work) ?? 0);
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
