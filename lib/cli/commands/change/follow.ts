import type { ClusterStatus, EventRecord } from '../../../aws/store/store.ts';
import { type Clock, sleepUntilAborted } from '../../../base/clock.ts';
import { AWAITS_CONSENT } from '../../../cluster/held-rules.ts';
import { newEventReader } from '../../../operate/new-events.ts';
import type { Operator } from '../../../operate/operator.ts';
import type { CommittedSpec } from '../../../spec/spec.ts';

const POLL_INTERVAL_MS = 1_500;

export interface WaitResult {
  readonly whole: boolean;
  readonly status: ClusterStatus | undefined;
  readonly milliseconds: number;
}

/**
 * Waits until a pass finds the cluster whole under this version, and reports each event until then. It reads only the
 * table. An interruption stops the waiting, not the controller.
 */
export async function waitUntilWhole(
  { store }: Pick<Operator, 'store'>,
  committed: CommittedSpec,
  options: {
    readonly clock: Clock;
    readonly timeout: number;
    readonly signal: AbortSignal;
    tell(event: EventRecord): void;
  },
): Promise<WaitResult> {
  const { clock, timeout, tell, signal } = options;
  const began = clock.monotonic();
  const newEvents = newEventReader(store, committed.committedAt);
  for (;;) {
    const status = await store.status();
    for (const event of await newEvents()) tell(event);
    const milliseconds = clock.monotonic() - began;
    const knows = status !== undefined && status.specVersion >= committed.version && status.at >= committed.committedAt;
    const whole = knows && status.whole;
    if (knows && awaitedConsent(status) !== undefined) return { whole, status, milliseconds };
    if (whole || signal.aborted || milliseconds + POLL_INTERVAL_MS > timeout) return { whole, status, milliseconds };
    await sleepUntilAborted(clock, POLL_INTERVAL_MS, signal);
  }
}

/** What the only manager waits for, if nothing else is left. That can take days. */
export function awaitedConsent({ held, waiting }: ClusterStatus): string | undefined {
  return waiting.length === 0 && held.every(({ rule }) => AWAITS_CONSENT.includes(rule)) ? held[0]?.reason : undefined;
}
