import { OUTAGE_EVENT } from '../../aws/store/keys.ts';
import type { Store } from '../../aws/store/store.ts';
import { SECOND, type Timestamp } from '../../base/time.ts';
import type { ServicesCheck } from '../../cluster/services/judgement.ts';

/**
 * When a command such as `everswarm deploy` fails and finds services down, it logs an event. This is how long the
 * controller takes that event as confirmation that those services are down. It is only long enough for two of the
 * controller's own checks, because a later outage may be caused by the next deployment.
 */
const REPORT_LIFETIME = 130 * SECOND;
const MAX_EVENTS = 200;

/**
 * Reads which services a failed `deploy`, `rollback`, `restart` or `scale` has just found down, and what it advised.
 */
export async function readReportedOutages(
  store: Pick<Store, 'events'>,
  now: Timestamp,
): Promise<Required<Pick<ServicesCheck, 'reportedDown' | 'rescueCommands'>>> {
  const events = await store.events(MAX_EVENTS, now - REPORT_LIFETIME);
  const outages = events.filter(({ name }) => name === OUTAGE_EVENT);
  const rescueCommands = outages.flatMap(({ subject: stack, down = [] }) => {
    const command = events.find(({ subject, next }) => subject === stack && next !== undefined)?.next;
    return command === undefined ? [] : down.map((service) => [service, command] as const);
  });
  return { reportedDown: new Set(outages.flatMap(({ down = [] }) => down)), rescueCommands: new Map(rescueCommands) };
}
