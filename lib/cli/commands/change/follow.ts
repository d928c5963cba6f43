import type { EventRecord } from '../../../aws/store/events.ts';
import type { ClusterStatus } from '../../../aws/store/status.ts';
import type { Clock } from '../../../base/clock.ts';
import { type Milliseconds, SECOND } from '../../../base/time.ts';
import { pollUntilDecided } from '../../../base/waiting.ts';
import { AWAITS_CONSENT } from '../../../cluster/held-rules.ts';
import { createNewEventReader } from '../../../operate/new-events.ts';
import type { Operator } from '../../../operate/operator.ts';
import type { CommittedSpec } from '../../../spec/spec.ts';

const POLL_INTERVAL_MS = 1.5 * SECOND;

export interface WaitResult {
  readonly whole: boolean;
  readonly status: ClusterStatus | undefined;
  readonly milliseconds: Milliseconds;
}

/**
 * Waits until the controller reports that all machines of a newly stored version of `swarm.yaml` exist and are healthy,
 * and passes each of the controller's events to `onEvent` until then. It reads only the DynamoDB table. Ctrl-C stops
 * the waiting, but the controller continues.
 */
export async function waitUntilWhole(
  { store }: Pick<Operator, 'store'>,
  committed: CommittedSpec,
  options: {
    readonly clock: Clock;
    readonly timeout: Milliseconds;
    readonly signal: AbortSignal;
    onEvent(event: EventRecord): void;
  },
): Promise<WaitResult> {
  const { clock, timeout, onEvent, signal } = options;
  const began = clock.monotonic();
  const readNewEvents = createNewEventReader(store, committed.committedAt);
  const readResult = async (): Promise<WaitResult | undefined> => {
    const status = await store.status();
    for (const event of await readNewEvents()) onEvent(event);
    const milliseconds = clock.monotonic() - began;
    const isCurrent =
      status !== undefined && status.specVersion >= committed.version && status.at >= committed.committedAt;
    const whole = isCurrent && status.whole;
    if (isCurrent && findAwaitedOutageReason(status) !== undefined) return { whole, status, milliseconds };
    if (whole || signal.aborted || milliseconds + POLL_INTERVAL_MS > timeout) return { whole, status, milliseconds };
    return undefined;
  };
  return await pollUntilDecided(readResult, { clock, interval: POLL_INTERVAL_MS, signal });
}

/**
 * Returns why the controller is waiting, if its only remaining work is to replace the cluster's only manager. That
 * causes an outage, so the controller waits until the user agrees or the weekly maintenance window begins, which can
 * take days. Returns `undefined` in every other case.
 */
export function findAwaitedOutageReason({ held, waiting }: ClusterStatus): string | undefined {
  return waiting.length === 0 && held.every(({ rule }) => AWAITS_CONSENT.includes(rule)) ? held[0]?.reason : undefined;
}
