/**
 * The ways to repeat something until it works. Libraries such as p-retry wait on the computer's own timers, so they
 * can't run in the virtual time of the tests and the simulation.
 */
import { type Clock, sleepUntilAborted } from './clock.ts';
import type { Milliseconds } from './time.ts';

/** How often and for how long to repeat something. The first attempt is always made. */
export interface Pacing {
  readonly clock: Clock;
  /** The pause between two attempts. A function gets the number of the attempt that has just ended, counted from 1. */
  readonly interval: Milliseconds | ((attempt: number) => Milliseconds);
  /**
   * A time of `clock.monotonic()`. The first attempt that ends after this time is the last one.
   * @default no limit
   */
  readonly deadline?: number;
  /**
   * Gives up instead of beginning a pause that would end after the deadline, for a caller that must be done by then.
   * @default false
   */
  readonly endsBeforeDeadline?: boolean;
  /** The maximum number of attempts, including the first. @default no limit */
  readonly maxAttempts?: number;
  /** When this signal aborts, the pause between two attempts ends at once, and no further attempt is made. */
  readonly signal?: AbortSignal | undefined;
}

/** Returns the pause before the next attempt, or `undefined` if the time or the attempts are used up. */
function chooseNextPause(pacing: Pacing, attempt: number): Milliseconds | undefined {
  const { clock, interval, deadline = Infinity, endsBeforeDeadline = false, maxAttempts = Infinity } = pacing;
  const pause = typeof interval === 'number' ? interval : interval(attempt);
  const isTooLate = clock.monotonic() + (endsBeforeDeadline ? pause : 0) > deadline;
  return isTooLate || attempt >= maxAttempts ? undefined : pause;
}

/**
 * Calls `check` until it returns a result, and returns that result. Errors of `check` are passed on.
 * Returns `undefined` if the time or the attempts run out, or if the signal aborts.
 */
export async function pollUntil<T>(
  check: (attempt: number) => Promise<T | undefined>,
  pacing: Pacing,
): Promise<T | undefined> {
  const { clock, signal } = pacing;
  for (let attempt = 1; ; attempt++) {
    const result = await check(attempt);
    if (result !== undefined) return result;

    const pause = chooseNextPause(pacing, attempt);
    if (pause === undefined) return undefined;
    await (signal === undefined ? clock.sleep(pause) : sleepUntilAborted(clock, pause, signal));
    if (signal?.aborted) return undefined;
  }
}

/**
 * Calls `check` until it returns a result or throws, for a wait with several endings that only `check` can tell apart.
 * There is no deadline here, and the signal only ends a pause early, so `check` must decide when to give up.
 */
export async function pollUntilDecided<T>(
  check: (attempt: number) => Promise<T | undefined>,
  { clock, interval, signal }: Pick<Pacing, 'clock' | 'interval' | 'signal'>,
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    const result = await check(attempt);
    if (result !== undefined) return result;

    const pause = typeof interval === 'number' ? interval : interval(attempt);
    await (signal === undefined ? clock.sleep(pause) : sleepUntilAborted(clock, pause, signal));
  }
}

/**
 * Calls `work` again while it throws a transient error. Throws the last error if the time or the attempts run out, and
 * the signal's reason if the signal aborts.
 */
export async function retry<T>(
  work: (attempt: number) => Promise<T>,
  pacing: Pacing & { isTransient(error: unknown): boolean },
): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await work(attempt);
    } catch (error) {
      const pause = pacing.isTransient(error) ? chooseNextPause(pacing, attempt) : undefined;
      if (pause === undefined) throw error;
      await pacing.clock.sleep(pause, pacing.signal);
    }
  }
}

/** An `interval` that begins with `first`, and grows by `factor` after each attempt, up to `max`. */
export function backoff({
  first,
  factor = 2,
  max = Infinity,
}: {
  readonly first: Milliseconds;
  readonly factor?: number;
  readonly max?: Milliseconds;
}): (attempt: number) => Milliseconds {
  return (attempt) => Math.min(max, first * factor ** (attempt - 1));
}
