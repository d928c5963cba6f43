import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Clock } from '../../../lib/base/clock.ts';
import { backoff, type Pacing, pollUntil, pollUntilDecided, retry } from '../../../lib/base/waiting.ts';

/** A clock on which each pause passes at once. */
function instantClock(): Clock {
  let time = 0;
  return {
    now: () => time,
    monotonic: () => time,
    async sleep(milliseconds, signal) {
      signal?.throwIfAborted();
      time += milliseconds;
    },
  };
}

/** The times of the attempts of a check that never has a result. */
async function attemptTimes(pacing: Omit<Pacing, 'clock'>): Promise<readonly number[]> {
  const [clock, times] = [instantClock(), [] as number[]];
  const result = await pollUntil(async () => void times.push(clock.monotonic()), { ...pacing, clock });
  assert.equal(result, undefined);
  return times;
}

describe('pollUntil', () => {
  it('returns the first result, also a falsy one', async () => {
    const check = async (attempt: number) => (attempt === 3 ? 0 : undefined);
    assert.equal(await pollUntil(check, { clock: instantClock(), interval: 10 }), 0);
  });

  it('tries one last time after the deadline, unless it must end before', async () => {
    assert.deepEqual(await attemptTimes({ interval: 10, deadline: 25 }), [0, 10, 20, 30]);
    assert.deepEqual(await attemptTimes({ interval: 10, deadline: 25, endsBeforeDeadline: true }), [0, 10, 20]);
  });

  it('backs off up to a limit, and counts its attempts', async () => {
    const interval = backoff({ first: 10, max: 30 });
    assert.deepEqual(await attemptTimes({ interval, maxAttempts: 5 }), [0, 10, 30, 60, 90]);
  });

  it('makes no further attempt after an abort', async () => {
    assert.deepEqual(await attemptTimes({ interval: 10, signal: AbortSignal.abort() }), [0]);
  });
});

describe('pollUntilDecided', () => {
  it('pauses between the checks until one has a result', async () => {
    const clock = instantClock();
    const check = async (attempt: number) => (attempt === 4 ? clock.monotonic() : undefined);
    assert.equal(await pollUntilDecided(check, { clock, interval: (attempt) => attempt * 10 }), 60);
  });

  it('checks again without a pause after an abort, so that the check can report it', async () => {
    const clock = instantClock();
    const check = async (attempt: number) => (attempt === 2 ? clock.monotonic() : undefined);
    assert.equal(await pollUntilDecided(check, { clock, interval: 10, signal: AbortSignal.abort() }), 0);
  });
});

describe('retry', () => {
  const pacing = () => ({ clock: instantClock(), interval: 10, isTransient: (error: unknown) => error !== 'fatal' });

  it('repeats work that fails with a transient error', async () => {
    assert.equal(await retry(async (attempt) => (attempt < 3 ? Promise.reject('busy') : attempt), pacing()), 3);
  });

  it('throws any other error at once, and the last error when the attempts are used up', async () => {
    const failing = (attempt: number) => Promise.reject(attempt === 1 ? 'fatal' : 'too late');
    await assert.rejects(retry(failing, pacing()), (error) => error === 'fatal');
    const busy = (attempt: number) => Promise.reject(`busy ${attempt}`);
    await assert.rejects(retry(busy, { ...pacing(), maxAttempts: 4 }), (error) => error === 'busy 4');
  });
});
