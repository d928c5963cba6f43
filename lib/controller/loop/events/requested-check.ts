/** The controller's answer to `everswarm cluster reconcile`, and to the dashboard's button "Reconcile now". */

import type { EventRecord } from '../../../aws/store/events.ts';
import type { ClusterStatus } from '../../../aws/store/status.ts';
import { shortList } from '../../../base/text/few.ts';
import { describeWait } from '../../../cluster/waits/waits.ts';
import type { PassResult } from '../pass.ts';

const CHECKED = 'checked';

export function isRequestedCheck({ kind, name }: EventRecord): boolean {
  return kind === 'woken' && name === CHECKED;
}

/** Creates an event if this pass is the first that has seen a person's request, also if the pass has found nothing. */
export function createRequestedCheckEvents(
  result: PassResult,
  before: ClusterStatus | undefined,
  status: ClusterStatus,
): readonly EventRecord[] {
  const { at, fence, requestedAt } = status;
  if (requestedAt === undefined || requestedAt === before?.requestedAt) return [];
  const reason = describeResult(result, status);
  return [{ at, fence, kind: 'woken', name: CHECKED, subject: result.cluster.name, reason }];
}

function describeResult({ cluster, plan }: PassResult, { whole }: ClusterStatus): string {
  if (cluster.records.pause !== undefined) return 'repaired nothing, because the controller is paused';
  if (whole) return 'found nothing to repair, because every machine is healthy';
  const work = [
    ...plan.actions.map(({ reason }) => reason),
    ...plan.held.map(({ reason }) => reason),
    ...plan.waiting.map(describeWait),
  ];
  return work.length === 0 ? 'could not ask the machines yet' : `found work to do: ${shortList(work)}`;
}
