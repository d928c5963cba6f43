/** Stopping isn't failing: an old task may use its whole `stop_grace_period`, e.g. to finish a job. */
import { age } from '../../base/text/words.ts';
import type { ServiceState } from '../swarm/stack-state.ts';

/** After the grace period, the engine needs a moment to kill a task and to report that. */
const KILL_MS = 15_000;
const MINUTE_MS = 60_000;

/** For how many more milliseconds old tasks may stop; `undefined` if none does. */
export function stopTimeLeft({ tasks }: ServiceState, now: number): number | undefined {
  const left = Math.max(...tasks.flatMap(({ stopsBy }) => stopsBy ?? [])) - now;
  return left > -KILL_MS ? Math.max(0, left) : undefined;
}

/** It rounds up, because each new text is a line in the log of a CI. */
export function stopInWords(left: number): string {
  const step = left > MINUTE_MS ? MINUTE_MS : 10_000;
  const rounded = Math.max(1, Math.ceil(left / step)) * step;
  return `an old task is stopping, and has up to ${age(rounded)} left (stop_grace_period)`;
}

/** When the last old task has ended, and so has freed its disk, its ports and its room. 0 if there was none. */
export function lastStop({ tasks }: ServiceState): number {
  const old = tasks.filter(({ wanted, state, isOutdated }) => !wanted && (isOutdated || state === 'shutdown'));
  return Math.max(0, ...old.map(({ changedAt }) => changedAt));
}

/** Adds up the time in which a change has waited for old tasks. */
export class StopTime {
  #total = 0;
  #seenAt: number | undefined;

  /** Milliseconds. */
  get total(): number {
    return this.#total;
  }

  /** Gets each sight of the stack. @param now monotonic milliseconds */
  note(isStopping: boolean, now: number): void {
    this.#total += now - (this.#seenAt ?? now);
    this.#seenAt = isStopping ? now : undefined;
  }
}

export interface WaitLimit {
  /** Milliseconds. */
  readonly limit: number;
  /** When the change began, in monotonic milliseconds. */
  readonly began: number;
  /** The time that doesn't count against `limit`. Share it between calls. @default all time counts */
  readonly stopTime?: StopTime | undefined;
}

export function isOverdue({ limit, began, stopTime }: WaitLimit, now: number): boolean {
  return now - began - (stopTime?.total ?? 0) > limit;
}
