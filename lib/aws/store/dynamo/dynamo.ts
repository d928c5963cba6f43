import { randomUUID } from 'node:crypto';
import { eventsKey } from '../keys.ts';
import type { Store } from '../store.ts';
import { createEventMethods } from './events.ts';
import { createLeaseMethods } from './lease.ts';
import { createStateMethods } from './state.ts';
import { createDynamoTable, type DynamoTableOptions } from './table.ts';
import { createDynamoWrites } from './writes.ts';

/**
 * A cluster's store in a DynamoDB table with the text keys `pk` and `sk` and the TTL attribute `expiresAt` (`keys.ts`).
 * Besides the errors of `Store` it throws GarbledItemError, StoreBusyError and DynamoDB's errors.
 */
export function createDynamoStore(
  options: DynamoTableOptions & {
    /** Makes the keys of simultaneous events by different writers unique. @default random */
    readonly idFactory?: () => string;
  },
): Store {
  const table = createDynamoTable(options);
  const newId = options.idFactory ?? (() => randomUUID().slice(0, 8));
  const events = createEventMethods({ ...table, pk: eventsKey(options.cluster) }, newId, createDynamoWrites(table));
  return { ...createLeaseMethods(table), ...createStateMethods(table, options.cluster), ...events };
}
