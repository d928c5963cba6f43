import { askBalancer } from '../../lib/aws/calls/ask-balancer.ts';
import { outwaitThrottling } from '../../lib/aws/calls/outwait-throttling.ts';
import { createAwsClients } from '../../lib/aws/clients.ts';
import { systemClock } from '../../lib/base/system-clock.ts';
import { SECOND } from '../../lib/base/time.ts';
import { formatDashboardCaller } from '../../lib/operate/dashboard/caller.ts';
import { createOperator, type Operator } from '../../lib/operate/operator.ts';
import type { WakeEnvironment } from '../environment.ts';

/** How long a call may be retried while AWS throttles it. The time is short, because a person waits for the answer. */
const THROTTLING_TIMEOUT = 8 * SECOND;

/**
 * Creates the `Operator`, the object with the AWS clients through which the dashboard reads and changes the cluster.
 * Lambda does not say who pressed a button, so the event log records Lambda's request ID instead of a user's name.
 * CloudTrail's data event with the same ID names the caller.
 */
export function createConsoleOperator(
  requestId: string,
  { cluster, table, reconcileFunction }: WakeEnvironment,
): Operator {
  clients ??= outwaitThrottling(createAwsClients(), {
    clock: systemClock,
    giveUpAt: () => systemClock.monotonic() + THROTTLING_TIMEOUT,
  });
  return createOperator({
    entry: { cluster, table, reconcileFunction },
    by: formatDashboardCaller(requestId),
    aws: clients,
    askBalancer,
    clock: systemClock,
  });
}

/** The AWS clients, which later invocations of the same process reuse. */
let clients: ReturnType<typeof createAwsClients> | undefined;
