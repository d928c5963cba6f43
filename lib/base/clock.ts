import type { Timestamp } from './time.ts';

/** The source of time. It is passed in everywhere, so that tests and the simulation can control it. */
export interface Clock {
  /** The current time of the wall clock, which can jump. */
  now(): Timestamp;
  /** A clock that never jumps, in milliseconds from an arbitrary origin. Use it to measure durations. */
  monotonic(): number;
  /** Resolves after `milliseconds`; rejects with the signal's reason when aborted. */
  sleep(milliseconds: number, signal?: AbortSignal): Promise<void>;
}

/** Sleeps like `Clock.sleep`, but returns early instead of throwing when the signal aborts. */
export async function sleepUntilAborted(clock: Clock, milliseconds: number, signal: AbortSignal): Promise<void> {
  try {
    await clock.sleep(milliseconds, signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/** Waits for `work` until the time is up or the signal aborts, and then returns `undefined`. The work continues. */
export async function awaitAtMost<T>(
  work: Promise<T>,
  { clock, timeout, signal }: { readonly clock: Clock; readonly timeout: number; readonly signal?: AbortSignal },
): Promise<T | undefined> {
  const over = new AbortController();
  const ended = signal === undefined ? over.signal : AbortSignal.any([signal, over.signal]);
  try {
    return await Promise.race([work, sleepUntilAborted(clock, Math.max(0, timeout), ended).then(() => undefined)]);
  } finally {
    over.abort('the wait is over');
  }
}

/** Waits for `work`, but returns `undefined` if the signal aborts meanwhile. The work continues. */
export async function awaitUnlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  const aborted = Promise.withResolvers<undefined>();
  const onAbort = () => aborted.resolve(undefined);
  signal.addEventListener('abort', onAbort);
  try {
    return await Promise.race([work, aborted.promise]);
  } finally {
    signal.removeEventListener('abort', onAbort);
  }
}
