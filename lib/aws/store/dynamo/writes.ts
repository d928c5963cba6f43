import { randomUUID } from 'node:crypto';
import { TransactWriteCommand, type TransactWriteCommandInput } from '@aws-sdk/lib-dynamodb';
import type { RecordId, RecordKind } from '../../../cluster/records.ts';
import { isInProgress, readCancellationReasons } from '../errors.ts';
import { buildValidatedItem, type ItemKey, type TableItem } from '../items.ts';
import { readRecordItem, recordKey } from '../record-kinds.ts';
import { retryRefused } from '../retry.ts';
import { type Lease, LeaseLostError } from '../store.ts';
import { holdsLease } from './lease.ts';
import type { DynamoTable } from './table.ts';

export type Transaction = NonNullable<TransactWriteCommandInput['TransactItems']>;

/** Writes one cluster's DynamoDB items in transactions, most of which require the controller's lock (lease). */
export interface DynamoWrites {
  at(sk: string): ItemKey;
  /**
   * Builds the DynamoDB item for one of the controller's records, and checks that it can be read again.
   * @throws UnwritableItemError
   */
  item<K extends RecordKind>(kind: K, id: RecordId<K>, attributes: object): TableItem;
  put(item: TableItem): Transaction[number];
  remove(sk: string): Transaction[number];
  /**
   * Writes items in one DynamoDB transaction, and retries while DynamoDB refuses it because of a conflict or
   * throttling.
   * @param what names the write in error messages
   * @throws StoreBusyError, or DynamoDB's error
   */
  transact(what: string, items: Transaction): Promise<void>;
  /**
   * Writes an item only if this controller still has the lock (lease).
   * @throws LeaseLostError, StoreBusyError, or DynamoDB's error, whose second cancellation reason is the item's own
   */
  underLease(lease: Lease, what: string, item: Transaction[number]): Promise<void>;
}

export function createDynamoWrites(table: DynamoTable): DynamoWrites {
  const at = (sk: string): ItemKey => ({ pk: table.pk, sk });

  async function transact(what: string, items: Transaction): Promise<void> {
    // With the same client token, a repeated request whose answer was lost is still one transaction.
    let token = randomUUID();
    await retryRefused(table.clock, what, async () => {
      try {
        await table.client.send(new TransactWriteCommand({ TransactItems: items, ClientRequestToken: token }));
      } catch (error) {
        if (!isInProgress(error)) token = randomUUID();
        throw error;
      }
    });
  }

  return {
    at,
    transact,
    item: (kind, id, attributes) =>
      buildValidatedItem((...read) => readRecordItem(kind, ...read), at(recordKey(kind, id)), attributes),
    put: (Item) => ({ Put: { TableName: table.table, Item } }),
    remove: (sk) => ({ Delete: { TableName: table.table, Key: at(sk) } }),
    async underLease(lease, what, item) {
      try {
        await transact(what, [holdsLease(table, lease), item]);
      } catch (error) {
        if (readCancellationReasons(error)[0] === 'ConditionalCheckFailed') throw new LeaseLostError(lease, what);
        throw error;
      }
    },
  };
}
