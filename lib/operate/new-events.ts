import type { EventRecord } from '../aws/store/events.ts';
import type { Operator } from './operator.ts';

/**
 * The maximum number of events to read from the log at once. The controller writes fewer in one round of checking and
 * repairing.
 */
const MAX_EVENTS = 200;

/** Returns a function that reads the new events, oldest first, and each event only once. */
export function createNewEventReader(
  store: Pick<Operator['store'], 'events'>,
  since: number,
  limit = MAX_EVENTS,
): () => Promise<readonly EventRecord[]> {
  let from = since;
  let seen = new Set<string>();
  return async () => {
    const events = (await store.events(limit, from)).toReversed();
    const fresh = events.filter((event) => !seen.has(JSON.stringify(event)));
    const last = events.at(-1);
    if (last !== undefined) {
      from = last.at;
      seen = new Set(events.filter(({ at }) => at === from).map((event) => JSON.stringify(event)));
    }
    return fresh;
  };
}
