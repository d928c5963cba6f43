import { LIMITS } from '../../cluster/limits.ts';
import type { Plan } from '../plan/action.ts';
import type { PerformedAction } from './pass.ts';

const SHORTEST = 300;
const LONGEST = 5_000;
/** The longest pause while machines refuse commands, for example a join during their boot. */
const LONGEST_WHILE_REFUSED = 2_000;
/** The longest pause while services are down until the next step. */
const LONGEST_WHILE_PRESSING = 500;
const GROWTH = 1.5;

/** Computes the pause before the next pass: short after an action, then longer while nothing changes. */
export class Pace {
  #delay = SHORTEST;

  /** @returns milliseconds, or `undefined` if another pass in this invocation would not help */
  next(plan: Plan, performed: readonly PerformedAction[], now: number, remaining: number): number | undefined {
    const failed = performed.some(({ outcome }) => !outcome.ok && outcome.retry === 'backoff');
    const done = performed.some(({ outcome }) => outcome.ok);
    if (done && !failed) this.#delay = SHORTEST;
    else if (performed.length > 0 && !failed) this.#delay = Math.min(this.#delay, LONGEST_WHILE_REFUSED);
    if (plan.isPressing === true && performed.length === 0) this.#delay = Math.min(this.#delay, LONGEST_WHILE_PRESSING);
    // The scheduled runs continue a longer wait.
    const isWaiting = plan.waiting.some(({ since }) => now - since < LIMITS.stuck);
    const unfinished = plan.actions.length > 0 || isWaiting || plan.askCanWait;
    const deadlines = plan.held.flatMap(({ until }) => (until === undefined ? [] : [until - now]));
    const soonest = deadlines.length === 0 ? undefined : Math.max(0, Math.min(...deadlines));
    if (!unfinished && (soonest === undefined || soonest > remaining)) return undefined;
    const delay = this.#delay;
    this.#delay = Math.min(LONGEST, delay * GROWTH);
    return unfinished || soonest === undefined ? delay : Math.min(Math.max(soonest, SHORTEST), LONGEST);
  }
}
