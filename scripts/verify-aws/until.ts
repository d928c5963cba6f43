import { isThrottle, isTransient } from '../../lib/aws/errors.ts';
import type { Clock } from '../../lib/base/clock.ts';

/** Something did not happen in time. */
export class TooSlowError extends Error {
  readonly code = 'TooSlow';
  constructor(what: string, seconds: number) {
    super(`${what}: not within ${seconds} s`);
    this.name = 'TooSlowError';
  }
}

export interface Wait {
  /** A clause, e.g. `the instance runs`. */
  readonly what: string;
  readonly seconds: number;
}

/** The pause between two looks grows with the time waited. So a measured time is exact to a twentieth. */
const EXACTNESS = 1 / 20;
const [SHORTEST_MS, LONGEST_MS] = [100, 2_000];

/** When something happened, in monotonic milliseconds. A slow computer or network moves the two times apart. */
export interface Sighting {
  /** When the last request began that found nothing yet, or else when the wait began. */
  readonly notBefore: number;
  /** When the answer arrived that showed it. */
  readonly at: number;
}

/**
 * Looks until there is something to see. Ignores failures that pass by themselves.
 * @throws TooSlowError, AWS's errors
 */
export async function until<T>(
  clock: Clock,
  { what, seconds }: Wait,
  look: () => Promise<T | undefined>,
): Promise<Sighting & { readonly found: T }> {
  const began = clock.monotonic();
  let notBefore = began;
  for (;;) {
    const askedAt = clock.monotonic();
    try {
      const found = await look();
      if (found !== undefined) return { found, notBefore, at: clock.monotonic() };
      notBefore = askedAt;
    } catch (error) {
      if (!isThrottle(error) && !isTransient(error)) throw error;
    }
    const waited = clock.monotonic() - began;
    if (waited > seconds * 1000) throw new TooSlowError(what, seconds);
    await clock.sleep(Math.min(Math.max(waited * EXACTNESS, SHORTEST_MS), LONGEST_MS));
  }
}

/** Waits until something is true. @returns when: monotonic milliseconds @throws TooSlowError, AWS's errors */
export async function untilTrue(clock: Clock, wait: Wait, look: () => Promise<boolean>): Promise<number> {
  return (await until(clock, wait, async () => ((await look()) ? true : undefined))).at;
}

/** A clock whose sleeps end when the signal aborts. */
export function stoppable(clock: Clock, stop: AbortSignal): Clock {
  return {
    now: () => clock.now(),
    monotonic: () => clock.monotonic(),
    sleep: (milliseconds, signal) =>
      clock.sleep(milliseconds, signal === undefined ? stop : AbortSignal.any([stop, signal])),
  };
}
