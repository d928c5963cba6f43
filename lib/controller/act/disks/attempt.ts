import { volumeSubject } from '../../../cluster/disks/disks.ts';
import type { DiskRecord } from '../../../cluster/disks/records.ts';
import { describeWait, toStoredWait } from '../../../cluster/waits/waits.ts';
import { type ActionOutcome, failed, succeededOutcome } from '../../plan/action-outcome.ts';
import type { DiskAttempt } from '../../plan/disks/actions.ts';
import { failedInAws } from '../aws-failure.ts';
import type { ActContext } from '../context.ts';

export type DiskStepFailure = Extract<ActionOutcome, { readonly ok: false }> & { readonly localOn?: readonly string[] };

/** The result of a successful operation on a disk. `learnt` holds the fields to change in the disk's stored record. */
export interface DiskStepSuccess {
  readonly ok: true;
  readonly detail: string;
  readonly learnt?: Partial<DiskRecord>;
}

/** An operation on a disk that has begun, and needs more time. */
export interface UnfinishedDiskStep {
  readonly ok: 'not yet';
  readonly detail: string;
}

export type StepResult = DiskStepSuccess | UnfinishedDiskStep | DiskStepFailure;

/** Runs an operation on a disk (`step`) that calls AWS, and stores the result in the disk's record in DynamoDB. */
export async function runDiskStep(
  attempt: DiskAttempt,
  context: ActContext,
  step: () => Promise<StepResult>,
): Promise<ActionOutcome> {
  return await recordResult(attempt, await step().catch(failedInAws), context);
}

/**
 * Stores the result of an operation on a disk in the disk's record: what the operation has found out, or why it
 * couldn't finish. The planner reports that obstacle, and waits before the next attempt.
 */
export async function recordResult(
  { record, step, isLate }: DiskAttempt,
  result: StepResult,
  { store, lease, clock }: ActContext,
): Promise<ActionOutcome> {
  const wait = toStoredWait(step, volumeSubject(record.volume));
  const obstructed = { step: wait.what, kind: wait.kind, details: wait.details };
  if (result.ok === 'not yet') {
    const obstacle = {
      ...obstructed,
      reason: `${describeWait(wait)}: ${result.detail}`,
      at: clock.now(),
      isPassing: true,
    };
    await store.put(lease, 'disks', { ...record, obstacle });
    return succeededOutcome(result.detail);
  }
  if (result.ok) {
    if (result.learnt !== undefined || record.obstacle !== undefined) {
      await store.put(lease, 'disks', { ...record, ...result.learnt, obstacle: undefined });
    }
    return succeededOutcome(result.detail);
  }
  const { code, message, retry, localOn } = result;
  if (retry === 'backoff' || isLate) {
    const reason = `${describeWait(wait)}: ${message}`;
    // Remember which machines have a local Docker volume of this name, because a silent machine still has that volume.
    const knownLocalOn = localOn ?? record.obstacle?.localOn;
    await store.put(lease, 'disks', {
      ...record,
      obstacle: { ...obstructed, reason, at: clock.now(), localOn: knownLocalOn },
    });
  }
  return failed(code, message, retry);
}
