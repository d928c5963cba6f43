import { isDeepStrictEqual } from 'node:util';
import type { ClusterStatus, HeldNoted } from '../../../lib/aws/store/status.ts';
import type { Store } from '../../../lib/aws/store/store.ts';
import type { Timeline } from '../timeline.ts';
import type { Truth } from '../truth.ts';
import { calmWeather, type Weather } from '../weather.ts';
import type { SideFault } from './faults.ts';

interface Parts {
  readonly truth: Truth;
  readonly weather: Weather;
  readonly timeline: Timeline;
  report(rule: string, what: string): void;
}

/** Errors of our own code. Neither a broken machine nor a failed call explains them. */
const OWN_ERRORS = [
  /\b(Type|Range|Reference|Syntax)Error|^Error:|Cannot read|is not (a function|iterable)|call stack/,
  /(Unwritable|Garbled)Item|ValidationException|reading the report failed/,
];
const isOwnError = (reason: string) => OWN_ERRORS.some((error) => error.test(reason));
/** The errors of `../store-layer.ts`. An old spec also counts as unreadable while DynamoDB doesn't return it. */
const FAILED_READ = /unreadable \((simulated|DynamoDB refused) /;
/** For how many milliseconds a fault, or a machine that comes or goes, explains a missing answer. */
const AFTERMATH = 4 * 60_000;

/** The controller survives failures of side work, which would hide our bugs. So a fault must explain each of them. */
export class SideRules {
  readonly #parts: Parts;
  readonly #judged = new Set<string>();
  /** The side faults that have begun. */
  readonly faults: SideFault[] = [];
  /** False in tests that break things in their own ways, of which the rules know nothing. */
  knowsAllFaults = false;
  /** What the last pass has reported. A fault may garble the stored status before a person looks. */
  lastHeld: readonly HeldNoted[] = [];
  lastFindings: NonNullable<ClusterStatus['findings']> = [];

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  excuses(rule: string): boolean {
    return this.faults.some(({ excuses }) => excuses?.includes(rule));
  }

  /** Only the log reports a record that the controller has discarded. */
  watch(store: Store): Store {
    return {
      ...store,
      log: (events) => {
        for (const event of events)
          if (event.name === 'unreadable-record') this.#judge(event, FAILED_READ.test(event.reason));
        return store.log(events);
      },
    };
  }

  passed({ held, findings = [] }: ClusterStatus): void {
    this.lastFindings = findings;
    this.lastHeld = held;
    if (!this.knowsAllFaults) return;
    for (const hold of held) {
      const { rule, subject, reason } = hold;
      if (rule === 'unreadable-record') this.#judge(hold, FAILED_READ.test(reason));
      if (rule !== 'side-work' || this.#judged.has(subject + reason)) continue;
      this.#judge(hold, !isOwnError(reason) && !subject.startsWith('planning') && this.#isDisturbed());
    }
    // The status keeps a failure for some time after its cause.
    this.#judged.clear();
    for (const { subject, reason } of held) this.#judged.add(subject + reason);
  }

  /** A whole pass has failed, or the controller has given up an answer. */
  failed(subject: string, reason: string): void {
    this.#judge({ subject, reason }, !isOwnError(reason));
  }

  #judge({ subject, reason }: Pick<HeldNoted, 'subject' | 'reason'>, isExplained: boolean): void {
    if (isExplained || !this.knowsAllFaults || this.faults.some(({ explains }) => explains?.test(subject))) return;
    this.#parts.report('failures-have-a-cause', `${subject}: ${reason}`);
  }

  #isDisturbed(): boolean {
    const { timeline, weather, truth } = this.#parts;
    const quietFor = Math.min(timeline.since('fault'), timeline.since('state'));
    return quietFor < AFTERMATH || !isDeepStrictEqual(weather, calmWeather()) || truth.flaws().length > 0;
  }
}
