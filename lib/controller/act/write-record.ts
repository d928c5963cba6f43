import { type ActionOutcome, succeededOutcome } from '../plan/action-outcome.ts';
import { buildRecordWrite, type RecordAction, type RecordChange } from '../plan/record-writes.ts';
import type { ActContext } from './context.ts';

/** Performs an action that only changes one of the controller's records in DynamoDB. */
export async function writeRecord(action: RecordAction, context: ActContext): Promise<ActionOutcome> {
  const write = buildRecordWrite(action, { records: context.records, now: context.clock.now() });
  if ('ok' in write) return write;
  if (write.change !== undefined) await applyRecordChange(write.change, context);
  return succeededOutcome(write.detail);
}

function applyRecordChange(change: RecordChange, { store, lease }: ActContext): Promise<void> {
  if ('remove' in change) return store.remove(lease, change.remove, change.id);
  switch (change.put) {
    case 'rollouts':
      return store.putRollout(lease, change.record);
    case 'orders':
      return store.setOrder(change.record.instanceId, change.record);
    default:
      return store.put(lease, change.put, change.record);
  }
}
