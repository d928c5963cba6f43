import type { EventRecord } from '../../../lib/aws/store/events.ts';
import type { ClusterStatus } from '../../../lib/aws/store/status.ts';
import type { Store } from '../../../lib/aws/store/store.ts';
import { aroundCalls } from '../../support/store-calls.ts';

/** The part of a write that the tests use. */
export interface ObservedWrite {
  readonly status?: ClusterStatus | undefined;
  /** A failure in the event log. */
  readonly failure?: string | undefined;
}

/** Wraps a store. Adds the name of each call to `called`, and passes writes to `onWrite`. */
export function watchStore(store: Store, called: Set<string>, onWrite: (write: ObservedWrite) => void): Store {
  const failures = new Map<string, number>();
  return aroundCalls(store, ({ name, given, run }) => {
    called.add(name);
    if (name === 'putStatus') onWrite({ status: asStatus(given[1]) });
    if (name === 'log') onWrite({ failure: failureIn(given[0], failures) });
    return run();
  });
}

function asStatus(value: unknown): ClusterStatus {
  return Object(value);
}

/** An action may fail once or twice without a missing permission, because the controller retries. */
const MAX_FAILURES = 2;

/** Finds a missing permission or an action that fails repeatedly. `failures` counts by action and subject. */
function failureIn(events: unknown, failures: Map<string, number>): string | undefined {
  const records: readonly EventRecord[] = Array.isArray(events) ? events : [];
  const failed = records.find(({ kind, name, subject, reason }) => {
    if (kind !== 'error' && kind !== 'action-failed') return false;
    const count = (failures.get(`${name} ${subject}`) ?? 0) + 1;
    failures.set(`${name} ${subject}`, count);
    return count > MAX_FAILURES || /not authorized|AccessDenied|Unauthorized/.test(reason);
  });
  return failed && `${failed.name} ${failed.subject}: ${failed.reason}`;
}
