import {
  BatchWriteCommand,
  type BatchWriteCommandInput,
  GetCommand,
  paginateQuery,
  QueryCommand,
} from '@aws-sdk/lib-dynamodb';
import { SECOND } from '../../../base/time.ts';
import { pollUntil } from '../../../base/waiting.ts';
import { describeUnreadable } from '../../../cluster/unreadable.ts';
import { GarbledItemError, readCancellationReasons, StoreBusyError } from '../errors.ts';
import type { EventRecord } from '../events.ts';
import { FOUND_DATA, type FoundFolder } from '../found-data.ts';
import { INVENTORY_RECORD, type InventoryRecord } from '../inventory.ts';
import {
  buildValidatedItem,
  type ItemReader,
  parseItem,
  readEvent,
  readNotice,
  type TableItem,
  tryRead,
} from '../items.ts';
import {
  AFTER_ALL_EVENTS,
  EVENT_LIFETIME,
  EXPIRES_AT,
  eventKey,
  firstEventKeyAt,
  foundDataKey,
  inventoryKey,
  PREFIX,
  stackKey,
  timeOfEventKey,
  UNSENT_LIFETIME,
  unsentKey,
} from '../keys.ts';
import { completeInventory, completeStackEvent } from '../older-shapes.ts';
import { recordName } from '../record-kinds.ts';
import { WRITE_BACKOFF } from '../retry.ts';
import type { RevisedKind, Store } from '../store.ts';
import type { DynamoTable } from './table.ts';
import type { DynamoWrites } from './writes.ts';

/**
 * The most items in one batch. Source:
 * https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_BatchWriteItem.html
 */
const MAX_BATCH_SIZE = 25;
const MAX_ATTEMPTS = 8;

const readInventory: ItemReader<InventoryRecord> = (key, item) =>
  completeInventory(parseItem(INVENTORY_RECORD, key, item));

const readFoundData: ItemReader<{ readonly folders: readonly FoundFolder[] }> = (key, item) =>
  parseItem(FOUND_DATA, key, item);

/** The methods of `Store` that use the table's partition with the cluster's events. */
export type EventMethods =
  | 'log'
  | 'putRevised'
  | 'putWatch'
  | 'events'
  | 'stackEvents'
  | 'inventory'
  | 'putInventory'
  | 'foundData'
  | 'putFoundData'
  | 'unsent'
  | 'removeUnsent';

type WriteRequest = NonNullable<BatchWriteCommandInput['RequestItems']>[string][number];

/**
 * The event log in DynamoDB. It needs no lock (lease), so that a controller that lost the lock can still log what it
 * did.
 * @param state writes the records, which have another partition key
 */
export function createEventMethods(
  table: DynamoTable,
  newId: () => string,
  state: DynamoWrites,
): Pick<Store, EventMethods> {
  let serial = 0;

  async function write(requests: readonly WriteRequest[]): Promise<void> {
    for (let from = 0; from < requests.length; from += MAX_BATCH_SIZE) {
      await writeBatch({ [table.table]: requests.slice(from, from + MAX_BATCH_SIZE) });
    }
  }

  async function writeBatch(requests: BatchWriteCommandInput['RequestItems']): Promise<void> {
    let left = requests;
    const writeRemaining = async () => {
      left = (await table.client.send(new BatchWriteCommand({ RequestItems: left }))).UnprocessedItems;
      return left === undefined || Object.keys(left).length === 0 ? true : undefined;
    };
    const pacing = { clock: table.clock, interval: WRITE_BACKOFF, maxAttempts: MAX_ATTEMPTS };
    const isWritten = await pollUntil(writeRemaining, pacing);
    if (!isWritten) throw new StoreBusyError('events', MAX_ATTEMPTS);
  }

  /** Reads an item of the event log. An unreadable item becomes a warning, so that the rest of the log still shows. */
  function readLogItem(stored: TableItem): EventRecord {
    const event = tryRead(readEvent, { pk: table.pk, sk: String(stored['sk']) }, stored);
    return event instanceof GarbledItemError ? warnAboutUnreadable(event) : event;
  }

  const item = (event: EventRecord, sk: string, lifetime: number | undefined): TableItem => {
    const expiry = lifetime === undefined ? {} : { [EXPIRES_AT]: Math.floor(event.at / SECOND) + lifetime };
    return buildValidatedItem(readEvent, { pk: table.pk, sk }, { ...event, ...expiry });
  };

  function buildItems(events: readonly EventRecord[]): readonly TableItem[] {
    const entries = events.map((event) => item(event, eventKey(event, serial++, newId()), EVENT_LIFETIME));
    // DynamoDB refuses a batch that has a key twice.
    const unsent = new Map(
      events.flatMap((event) => (event.notice === undefined ? [] : [[unsentKey(event.notice.id), event] as const])),
    );
    const stacks = new Map(events.map((event) => [stackKey(event), event]));
    return [
      ...entries,
      ...[...unsent].map(([key, event]) => item(event, key, UNSENT_LIFETIME)),
      // Each stack's newest event is also kept under a key of its own. That copy never expires if it describes a
      // release, or a restore that has set the stack back, because a release may run for longer than the event log
      // keeps events.
      ...[...stacks].flatMap(([key, stackEvent]) =>
        key === undefined
          ? []
          : [item(stackEvent, key, stackEvent.release || stackEvent.setback ? undefined : EVENT_LIFETIME)],
      ),
    ];
  }

  async function putRevised(
    kind: RevisedKind,
    record: { readonly revision: number },
    events: readonly EventRecord[],
  ): Promise<boolean> {
    const { transact } = state;
    const TableName = table.table;
    const isNext =
      record.revision === 1
        ? { ConditionExpression: 'attribute_not_exists(revision)' }
        : { ConditionExpression: 'revision = :last', ExpressionAttributeValues: { ':last': record.revision - 1 } };
    try {
      await transact(recordName(kind, undefined), [
        { Put: { TableName, Item: state.item(kind, undefined, record), ...isNext } },
        ...buildItems(events).map((Item) => ({ Put: { TableName, Item } })),
      ]);
      return true;
    } catch (error) {
      if (readCancellationReasons(error)[0] === 'ConditionalCheckFailed') return false;
      throw error;
    }
  }

  /** Reads all items with a prefix. Unreadable items are skipped, because they are copies of events in the log. */
  async function readAll<T>(prefix: string, reader: ItemReader<T>): Promise<T[]> {
    const results: T[] = [];
    const request = {
      TableName: table.table,
      KeyConditionExpression: 'pk = :pk AND begins_with(sk, :prefix)',
      ExpressionAttributeValues: { ':pk': table.pk, ':prefix': prefix },
      ConsistentRead: true,
    };
    for await (const page of paginateQuery({ client: table.client }, request)) {
      for (const item of page.Items ?? []) {
        const event = tryRead(reader, { pk: table.pk, sk: String(item['sk']) }, item);
        if (!(event instanceof GarbledItemError)) results.push(event);
      }
    }
    return results;
  }

  return {
    log: async (events) => await write(buildItems(events).map((Item) => ({ PutRequest: { Item } }))),

    putRevised,
    putWatch: (record, events) => putRevised('watch', record, events),

    unsent: async () => (await readAll(PREFIX.unsent, readNotice)).sort((a, b) => a.at - b.at),

    stackEvents: async () => (await readAll(PREFIX.stack, readEvent)).map(completeStackEvent),

    async inventory(stack) {
      const Key = { pk: table.pk, sk: inventoryKey(stack) };
      const { Item } = await table.client.send(new GetCommand({ TableName: table.table, Key, ConsistentRead: true }));
      const record = Item && tryRead(readInventory, Key, Item);
      return record instanceof GarbledItemError ? undefined : record;
    },

    // This uses BatchWriteItem even for one item, because the IAM policy of a person who only deploys allows no other
    // write to this partition.
    async putInventory(stack, record) {
      const Item = buildValidatedItem(readInventory, { pk: table.pk, sk: inventoryKey(stack) }, record);
      await write([{ PutRequest: { Item } }]);
    },

    async foundData(service) {
      const Key = { pk: table.pk, sk: foundDataKey(service) };
      const { Item } = await table.client.send(new GetCommand({ TableName: table.table, Key, ConsistentRead: true }));
      const record = Item && tryRead(readFoundData, Key, Item);
      return record === undefined || record instanceof GarbledItemError ? [] : record.folders;
    },

    async putFoundData(service, folders) {
      const Item = buildValidatedItem(readFoundData, { pk: table.pk, sk: foundDataKey(service) }, { folders });
      await write([{ PutRequest: { Item } }]);
    },

    async removeUnsent(ids) {
      await write(ids.map((id) => ({ DeleteRequest: { Key: { pk: table.pk, sk: unsentKey(id) } } })));
    },

    async events(limit, since = 0) {
      const results: EventRecord[] = [];
      if (limit < 1) return results;
      let from: Record<string, unknown> | undefined;
      do {
        const page = await table.client.send(
          new QueryCommand({
            TableName: table.table,
            KeyConditionExpression: 'pk = :pk AND sk BETWEEN :first AND :last',
            ExpressionAttributeValues: { ':pk': table.pk, ':first': firstEventKeyAt(since), ':last': AFTER_ALL_EVENTS },
            ScanIndexForward: false,
            ConsistentRead: true,
            Limit: limit - results.length,
            ...(from === undefined ? {} : { ExclusiveStartKey: from }),
          }),
        );
        results.push(...(page.Items ?? []).map(readLogItem));
        from = page.LastEvaluatedKey;
      } while (from !== undefined && results.length < limit);
      return results;
    },
  };
}

/** The warning that the log shows for an unreadable event. */
function warnAboutUnreadable({ key: { sk }, found }: GarbledItemError): EventRecord {
  const reason = describeUnreadable({ key: sk, found });
  return {
    at: timeOfEventKey(sk),
    kind: 'warning',
    name: 'unreadable-record',
    subject: 'event',
    reason,
    fence: undefined,
  };
}
