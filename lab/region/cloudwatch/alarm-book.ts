import type { RegionContext } from '../service.ts';
import type { AlarmDefinition } from './alarm.ts';
import { pointsOf } from './alarm-source.ts';
import { type AlarmState, evaluate, evaluationRange } from './evaluation.ts';
import type { MetricStore } from './metric-store.ts';

export interface Alarm {
  readonly arn: string;
  readonly definition: AlarmDefinition;
  readonly tags: Map<string, string>;
  readonly state: AlarmState;
  readonly reason: string;
  /** When the alarm entered this state, in milliseconds since the epoch. */
  readonly since: number;
}

/** An entry in an alarm's history: a change of its state, or the result of an action. */
export interface AlarmHistory {
  /** Milliseconds since the epoch. */
  readonly at: number;
  readonly alarm: string;
  readonly type: 'StateUpdate' | 'Action';
  readonly summary: string;
}

/** Notifies the target of an action. @throws Error when the target doesn't exist or doesn't permit it */
export type Notify = (action: string, alarm: Alarm, former: AlarmState) => void;

const MINUTE = 60_000;

/** Keeps alarms and evaluates them at the end of each minute. */
export class AlarmBook {
  readonly history: AlarmHistory[] = [];
  readonly #alarms = new Map<string, Alarm>();
  readonly #context: RegionContext;
  readonly #metrics: MetricStore;
  readonly #notify: Notify;

  constructor(options: { readonly context: RegionContext; readonly metrics: MetricStore; readonly notify: Notify }) {
    this.#context = options.context;
    this.#metrics = options.metrics;
    this.#notify = options.notify;
  }

  /** Adds or replaces an alarm. A replaced alarm keeps its state. */
  put(definition: AlarmDefinition, tags: ReadonlyMap<string, string>): void {
    const before = this.#alarms.get(definition.name);
    const { account, region, clock } = this.#context;
    this.#alarms.set(definition.name, {
      arn: `arn:aws:cloudwatch:${region}:${account}:alarm:${definition.name}`,
      tags: before?.tags ?? new Map(tags),
      state: before?.state ?? 'INSUFFICIENT_DATA',
      reason: before?.reason ?? 'Unchecked: Initial alarm creation',
      since: before?.since ?? clock.now(),
      definition,
    });
  }

  remove(name: string): void {
    this.#alarms.delete(name);
  }

  find(name: string): Alarm | undefined {
    return this.#alarms.get(name);
  }

  list(): readonly Alarm[] {
    return [...this.#alarms.values()].toSorted((a, b) => a.definition.name.localeCompare(b.definition.name));
  }

  /** Evaluates every alarm over the completed minutes. */
  evaluate(): void {
    for (const alarm of this.#alarms.values()) {
      const { definition } = alarm;
      const periods = evaluationRange(definition.rule);
      const end = Math.floor(this.#context.clock.now() / MINUTE) * MINUTE;
      const points = pointsOf(definition.source, this.#metrics, { periods, end });
      const state = evaluate(definition.rule, points, alarm.state);
      if (state !== alarm.state) this.#change(alarm, state, reasonOf(definition, points));
    }
  }

  /** Sets the state until the next evaluation, as `SetAlarmState` does. */
  setState(alarm: Alarm, state: AlarmState, reason: string): void {
    if (state !== alarm.state) this.#change(alarm, state, reason);
  }

  #change(before: Alarm, state: AlarmState, reason: string): void {
    const { clock, emit } = this.#context;
    const { definition, arn } = before;
    const alarm = { ...before, state, reason, since: clock.now() };
    this.#alarms.set(definition.name, alarm);
    this.#note(alarm, 'StateUpdate', `Alarm updated from ${before.state} to ${state}`);
    const told = (value: AlarmState, because: string, at: number) => ({
      value,
      reason: because,
      timestamp: new Date(at).toISOString().replace('Z', '+0000'),
    });
    emit({
      source: 'aws.cloudwatch',
      'detail-type': 'CloudWatch Alarm State Change',
      resources: [arn],
      detail: {
        alarmName: definition.name,
        state: told(state, reason, alarm.since),
        previousState: told(before.state, before.reason, before.since),
        configuration: { description: definition.description },
      },
    });
    if (!definition.actionsEnabled) return;
    for (const action of definition.actions[state]) {
      try {
        this.#notify(action, alarm, before.state);
        this.#note(alarm, 'Action', `Successfully executed action ${action}`);
      } catch (error) {
        const why = error instanceof Error ? error.message : String(error);
        this.#note(alarm, 'Action', `Failed to execute action ${action}. Received error: "${why}"`);
      }
    }
  }

  #note({ definition }: Alarm, type: AlarmHistory['type'], summary: string): void {
    this.history.push({ at: this.#context.clock.now(), alarm: definition.name, type, summary });
    if (this.history.length > MOST_HISTORY) this.history.shift();
  }
}

const MOST_HISTORY = 10_000;

function reasonOf({ rule }: AlarmDefinition, points: readonly (number | undefined)[]): string {
  const seen = points.map((point) => point ?? 'missing').join(', ');
  return (
    `Data points: [${seen}]. The alarm needs ${rule.datapointsToAlarm} of ${rule.evaluationPeriods} ` +
    `${rule.comparison} ${rule.threshold}. Missing data: ${rule.missingData}.`
  );
}
