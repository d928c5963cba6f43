import { type Milliseconds, SECOND, type Timestamp } from '../../base/time.ts';
import { LIMITS } from '../../cluster/limits.ts';
import type { Plan } from '../plan/action.ts';
import type { PerformedAction } from './pass.ts';

const MIN_DELAY: Milliseconds = 300;
const MAX_DELAY = 5 * SECOND;
/**
 * The longest pause between rounds of the repair loop while machines refuse commands, such as a join during their boot.
 */
const MAX_DELAY_WHILE_REFUSED = 2 * SECOND;
/**
 * The longest pause between rounds of the repair loop while services wait for the controller's next action
 * (`Plan.isPressing`). It is short, because the pause prolongs their downtime.
 */
const MAX_DELAY_WHILE_PRESSING: Milliseconds = 500;
const GROWTH = 1.5;

/** Computes the pause before the repair loop's next round: short after an action, then longer while nothing changes. */
export class Pace {
  #delay = MIN_DELAY;

  /**
   * Returns the pause before the loop's next round, or `undefined` if another round in this invocation would not help.
   */
  next(
    plan: Plan,
    performed: readonly PerformedAction[],
    now: Timestamp,
    remaining: Milliseconds,
  ): Milliseconds | undefined {
    this.#shortenDelay(plan, performed);
    // The repair loop keeps running only for waits that began recently, such as the wait for a new machine to boot. A
    // wait that seems stuck is checked only by the scheduled invocation, once a minute.
    const isWaiting = plan.waiting.some(({ since }) => now - since < LIMITS.stuck);
    const isUnfinished = plan.actions.length > 0 || isWaiting || plan.askCanWait;
    const timesLeft = plan.held.flatMap(({ until }) => (until === undefined ? [] : [until - now]));
    const untilPostponementEnds = timesLeft.length === 0 ? undefined : Math.max(0, Math.min(...timesLeft));
    if (!isUnfinished && (untilPostponementEnds === undefined || untilPostponementEnds > remaining)) return undefined;

    const delay = this.#delay;
    this.#delay = Math.min(MAX_DELAY, delay * GROWTH);
    if (isUnfinished || untilPostponementEnds === undefined) return delay;
    return Math.min(Math.max(untilPostponementEnds, MIN_DELAY), MAX_DELAY);
  }

  #shortenDelay(plan: Plan, performed: readonly PerformedAction[]): void {
    if (performed.length === 0) {
      if (plan.isPressing === true) this.#delay = Math.min(this.#delay, MAX_DELAY_WHILE_PRESSING);
      return;
    }
    const mustBackOff = performed.some(({ outcome }) => !outcome.ok && outcome.retry === 'backoff');
    if (mustBackOff) return;
    const hasProgressed = performed.some(({ outcome }) => outcome.ok);
    this.#delay = hasProgressed ? MIN_DELAY : Math.min(this.#delay, MAX_DELAY_WHILE_REFUSED);
  }
}
