import type { PutEventsCommand, PutEventsRequestEntry } from '@aws-sdk/client-eventbridge';
import type { Surroundings } from '../../lambdas/reconcile/assemble.ts';
import type { ClusterStatus } from '../../lib/aws/store/status.ts';
import type { Measurement } from '../../lib/base/metrics.ts';
import type { ClusterFinding } from '../../lib/cluster/diagnosis/finding.ts';
import { SWARM_EVENT } from '../../lib/cluster/swarm-events.ts';
import { formatMail, type NotifyMessage } from '../../lib/controller/notify/message.ts';
import { createMessageForEvent } from '../../lib/controller/notify/message-of-event.ts';
import { awsError } from './aws-error.ts';
import type { Dice } from './dice.ts';
import type { Invocation } from './invocation.ts';
import type { SideTroubles } from './side/troubles.ts';
import type { Timeline } from './timeline.ts';
import type { Weather } from './weather.ts';

interface OutletParts {
  readonly dice: Dice;
  readonly weather: Weather;
  readonly troubles: SideTroubles;
  readonly timeline: Timeline;
  report(rule: string, what: string): void;
}

const MAILED: readonly string[] = [
  SWARM_EVENT.serviceDown,
  SWARM_EVENT.serviceStillDown,
  SWARM_EVENT.serviceWarning,
  SWARM_EVENT.actionHeld,
];

function messageFor(entry: PutEventsRequestEntry, findings: readonly ClusterFinding[]): NotifyMessage | undefined {
  const { Source, DetailType = '', Detail = '', Time } = entry;
  if (!MAILED.includes(DetailType)) return undefined;
  const detail = JSON.parse(Detail);
  const event = { source: Source, 'detail-type': DetailType, time: Time?.toISOString(), detail };
  return createMessageForEvent(event, { cluster: detail.cluster, region: 'us-east-1' }, findings);
}

/** Where the function reports to: its log, its metrics and EventBridge. */
export class Outlets {
  readonly #parts: OutletParts;
  readonly dice: Dice;
  /** The texts of the events that EventBridge has accepted. */
  readonly sent: string[] = [];
  /** The lines of the messages that people get for these events. */
  readonly mailed: string[] = [];
  /** The same messages as whole mails. */
  readonly mails: string[] = [];
  /** Reads the status, from which the function for messages takes the diagnosis. */
  readStatus = async (): Promise<ClusterStatus | undefined> => undefined;
  /** The newest value of each metric. */
  readonly metrics = new Map<Measurement['metric'], number>();

  constructor(parts: OutletParts) {
    this.#parts = parts;
    this.dice = parts.dice;
  }

  /** @param current the invocation that a process runs */
  of(current: () => Invocation): Pick<Surroundings, 'eventBridge' | 'logger' | 'measure' | 'throttles'> {
    const { timeline, troubles, report } = this.#parts;
    const note = (message: string, fields: object) =>
      timeline.add('pass', `${current().name} logs: ${message} ${JSON.stringify(fields)}`);
    return {
      eventBridge: Object({
        send: (command: PutEventsCommand) =>
          troubles.call('event-bus', current().clock, () => this.#put(current(), command)),
      }),
      logger: { info: () => {}, warn: note, error: note },
      throttles: { take: () => 0 },
      measure: (measurements) => {
        for (const { metric, value } of measurements) {
          if (!Number.isFinite(value)) report('metrics-are-numbers', `${metric} is ${value}`);
          this.metrics.set(metric, value);
        }
      },
    };
  }

  async #put({ clock }: Invocation, { input: { Entries = [] } }: PutEventsCommand): Promise<object> {
    const { dice, weather } = this.#parts;
    await clock.sleep(dice.within(weather.latency));
    if (dice.chance(weather.failed)) throw awsError('InternalException', 500);
    const findings = (await this.readStatus())?.findings ?? [];
    for (const message of Entries.flatMap((entry) => messageFor(entry, findings) ?? [])) {
      this.mailed.push(...message.lines);
      this.mails.push(formatMail(message).text);
    }
    return {
      Entries: Entries.map(({ Detail = '' }) => ({ EventId: String(this.sent.push(JSON.parse(Detail).text)) })),
    };
  }
}
