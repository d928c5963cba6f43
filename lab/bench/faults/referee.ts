import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../../lib/aws/errors.ts';
import { MINUTE, SECOND, type Timestamp } from '../../../lib/base/time.ts';
import { ClaimError } from '../../demo/progress.ts';
import { recordAlarms } from './alarms.ts';
import { type Evidence, SERVERS, STACK } from './evidence.ts';
import { findMachineWith, makeFollower, waitFor } from './faults.ts';
import { look } from './look.ts';
import type { Round } from './rounds.ts';
import { deploy, everswarm, type Shop } from './shop.ts';
import { isSteady, listProblems, type Problem } from './verdict.ts';
import type { Visitors } from './visitors.ts';

const TIME_TO_RECOVER = 5 * MINUTE;
/** A manager that returns forces an election some seconds later, so an earlier verdict could miss the harm. */
const FIRST_LOOK = 30 * SECOND;
const BETWEEN_LOOKS = 10 * SECOND;

export const COLUMNS = ['ROUND', 'FAULT ENDS', 'LAST FAILURE', ...SERVERS.map((name) => name.toUpperCase()), 'RESULT'];

export interface RoundResult {
  readonly cells: readonly string[];
  readonly problems: readonly Problem[];
}

/** Plays rounds one after the other, and judges each. */
export class Referee {
  readonly #shop: Shop;
  readonly #visitors: Visitors;
  readonly #alarms: Evidence['alarms'];
  /** Each message is judged once, in the round that runs when the message comes. */
  #judgedUntil: Timestamp = 0;
  #lookedAt: Timestamp = 0;

  constructor(shop: Shop, visitors: Visitors) {
    this.#shop = shop;
    this.#visitors = visitors;
    this.#alarms = recordAlarms(shop.lab.region);
  }

  /** Restarts the services that a round has left broken, so that the next round fails only for its own fault. */
  async restore(problems: readonly Problem[]): Promise<void> {
    const broken = problems.flatMap(({ service }) => service ?? []);
    // A bad version may still run.
    if (broken.length > 0) await deploy(this.#shop, {}, '--timeout', '2m');
    for (const service of broken) await everswarm(this.#shop, 'restart', `${STACK}_${service}`, '--yes');
    const remaining = (await this.#waitForRecovery(Date.now(), FIRST_LOOK)).filter(({ isFinal }) => !isFinal);
    if (remaining.length > 0)
      throw new ClaimError('the app works before a round', remaining.map(({ text }) => text).join('; '));
  }

  /** A round ends as soon as everything works. The last round takes its full time, so that late messages are judged. */
  async play(round: Round, { isLast }: { readonly isLast: boolean }): Promise<RoundResult> {
    const shop = this.#shop;
    if (round.follower !== undefined) await makeFollower(shop, await findMachineWith(shop, round.follower));
    await waitFor(async () => isSteady(this.#visitors.visits, Date.now()), TIME_TO_RECOVER);

    const beganAt = Date.now();
    const wrongSteps = await round.play(shop).then(() => [], toProblems);
    const endedAt = Date.now();
    const remaining = await this.#waitForRecovery(endedAt, isLast ? TIME_TO_RECOVER : FIRST_LOOK);
    this.#judgedUntil = this.#lookedAt;

    const problems = [...wrongSteps, ...remaining];
    const failed = this.#visitors.visits.filter(({ at, answer }) => at >= beganAt && answer === undefined);
    const formatTime = (at: Timestamp) => `${Math.round((at - beganAt) / SECOND)} s`;
    const lastFailure = failed.length === 0 ? '-' : formatTime(Math.max(...failed.map(({ at }) => at)));
    const counts = SERVERS.map((name) => `${failed.filter(({ server }) => server === name).length}`);
    return {
      cells: [round.name, formatTime(endedAt), lastFailure, ...counts, problems.length === 0 ? 'ok' : 'FAILED'],
      problems,
    };
  }

  /** Looks until nothing is wrong that time could cure, and for the last time five minutes after the fault. */
  async #waitForRecovery(endedAt: Timestamp, firstLook: number): Promise<readonly Problem[]> {
    const deadline = endedAt + TIME_TO_RECOVER;
    await sleep(firstLook);
    for (;;) {
      await waitFor(async () => isSteady(this.#visitors.visits, Date.now()), deadline - Date.now());
      this.#lookedAt = Date.now();
      const alarms = this.#alarms.filter(({ at }) => at >= this.#judgedUntil);
      const problems = await look(this.#shop, this.#visitors, alarms).then(
        (evidence) => listProblems(evidence, endedAt),
        toProblems,
      );
      if (this.#lookedAt >= deadline || problems.every(({ isFinal }) => isFinal)) return problems;
      this.#shop.progress.say(`not yet: ${problems.map(({ text }) => text).join('; ')}`);
      await sleep(Math.max(0, Math.min(BETWEEN_LOOKS, deadline - Date.now())));
    }
  }
}

function toProblems(error: unknown): readonly Problem[] {
  return [{ text: errorMessage(error) }];
}
