import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import type { ItemKey, TableItem } from '../../../lib/aws/store/items.ts';
import { conditionOf, type Expressions, placeholdersOf, updateOf } from './expressions.ts';
import { dynamoError, invalid, marshalled, sizeOf, stored } from './values.ts';

/** In bytes. */
const LARGEST = { pk: 2048, sk: 1024, item: 400 * 1024, page: 1024 * 1024, transaction: 4 * 1024 * 1024 };
const MOST_WRITES = { batch: 25, transaction: 100 };

/** Writes by their kind: `{ Put: … }`. */
type Writes = readonly Readonly<Record<string, Request>>[];

interface Request extends Expressions {
  readonly Key?: TableItem;
  readonly Item?: TableItem;
  readonly ReturnValues?: string;
  readonly ReturnValuesOnConditionCheckFailure?: string;
  readonly ExclusiveStartKey?: ItemKey;
  readonly ScanIndexForward?: boolean;
  readonly Limit?: number;
  readonly TransactItems?: Writes;
  readonly RequestItems?: Readonly<Record<string, Writes>>;
}

interface Row {
  readonly item: TableItem & ItemKey;
  readonly size: number;
}

/** A write that has not taken effect yet. */
interface Change {
  readonly key: ItemKey;
  readonly after: Row | undefined;
  /** What the error says, if the condition fails. */
  readonly refusal?: { readonly Item?: TableItem };
}

/**
 * A DynamoDB table with the text keys `pk` and `sk`, in memory. Each request takes effect at once. It knows neither
 * reserved words, client tokens, TTL, sets nor binary values. `test/lib/aws/store/table-contract.ts` compares it with
 * DynamoDB Local.
 */
export class MemoryTable {
  /** Each is sorted by `sk`. */
  readonly #partitions = new Map<string, Row[]>();

  /** Has only `send`. The paginators check its class. */
  readonly client: DynamoDBDocumentClient = Object.assign(Object.create(DynamoDBDocumentClient.prototype), {
    send: async (command: { readonly input: Request }) => this.#answer(command.constructor.name, command.input),
  });

  /** The items of all partitions whose sort key has this prefix. */
  items(prefix = ''): readonly (TableItem & ItemKey)[] {
    return [...this.#partitions.values()].flat().flatMap(({ item }) => (item.sk.startsWith(prefix) ? [item] : []));
  }

  get(key: ItemKey): (TableItem & ItemKey) | undefined {
    return this.#row(key)?.item;
  }

  /** Writes an item, as a person does in the console. */
  put(item: TableItem & ItemKey): void {
    this.#write('Put', { Item: item });
  }

  delete({ pk, sk }: ItemKey): void {
    this.#write('Delete', { Key: { pk, sk } });
  }

  #answer(command: string, request: Request): object {
    switch (command) {
      case 'GetCommand':
        return { Item: this.get(keyOf(request.Key)) };
      case 'QueryCommand':
        return this.#query(request);
      case 'PutCommand':
      case 'UpdateCommand':
      case 'DeleteCommand':
        return this.#write(command, request);
      case 'TransactWriteCommand':
        return this.#transact(this.#prepareAll(request.TransactItems ?? [], MOST_WRITES.transaction));
      case 'BatchWriteCommand': {
        const writes = Object.values(request.RequestItems ?? {}).flat();
        for (const change of this.#prepareAll(writes, MOST_WRITES.batch)) this.#apply(change);
        return { UnprocessedItems: {} };
      }
      default:
        throw new Error(`The table in memory doesn't know ${command}.`);
    }
  }

  #query(request: Request): object {
    const { KeyConditionExpression = '', ExclusiveStartKey, ScanIndexForward = true, Limit = Infinity } = request;
    const given = placeholdersOf(request);
    const [, pk, lowest = ''] =
      /^pk = (:\w+)(?: AND (?:begins_with\(sk,|sk BETWEEN) (:\w+).*)?$/.exec(KeyConditionExpression) ?? [];
    if (pk === undefined) throw invalid(`The table in memory can't query "${KeyConditionExpression}"`);
    if (Limit < 1) throw invalid('Limit must be greater than or equal to 1');
    const matches = conditionOf(KeyConditionExpression);
    const rows = this.#partitions.get(String(given[pk])) ?? [];
    const from = String(given[lowest] ?? '');
    const range = rows.slice(
      firstWhere(rows, ({ sk }) => sk >= from),
      firstWhere(rows, (item) => item.sk >= from && !matches(item, given)),
    );
    const last = ExclusiveStartKey?.sk;
    const Items: TableItem[] = [];
    let bytes = 0;
    for (const { item, size } of ScanIndexForward ? range : range.reverse()) {
      if (last !== undefined && (ScanIndexForward ? item.sk <= last : item.sk >= last)) continue;
      Items.push(item);
      bytes += size;
      if (Items.length >= Limit || bytes >= LARGEST.page) return { Items, LastEvaluatedKey: keyOf(item) };
    }
    return { Items };
  }

  #write(kind: string, request: Request): object {
    const change = this.#prepare(kind, request);
    const { refusal, after } = change;
    if (refusal) throw dynamoError('ConditionalCheckFailedException', 'The conditional request failed', refusal);
    this.#apply(change);
    return request.ReturnValues === 'ALL_NEW' ? { Attributes: after?.item } : {};
  }

  #transact(changes: readonly Change[]): object {
    const bytes = changes.reduce((sum, { after }) => sum + (after?.size ?? 0), 0);
    if (bytes > LARGEST.transaction) throw invalid('Transaction request cannot be larger than 4 MB');
    if (changes.some(({ refusal }) => refusal)) {
      const reasons = changes.map(({ refusal }) => ({ Code: refusal ? 'ConditionalCheckFailed' : 'None', ...refusal }));
      throw dynamoError('TransactionCanceledException', 'Transaction cancelled', { CancellationReasons: reasons });
    }
    for (const change of changes) this.#apply(change);
    return {};
  }

  #prepareAll(writes: Writes, most: number): readonly Change[] {
    if (writes.length < 1 || writes.length > most) throw invalid(`A request has 1 to ${most} writes`);
    const changes = writes.flatMap((write) => Object.entries(write).map((entry) => this.#prepare(...entry)));
    const keys = new Set(changes.map(({ key }) => `${key.pk}\n${key.sk}`));
    if (keys.size < changes.length) throw invalid('A request cannot include multiple operations on one item');
    return changes;
  }

  #prepare(kind: string, request: Request): Change {
    const { Item, Key, ConditionExpression, UpdateExpression } = request;
    const key = keyOf(Key ?? Item);
    const given = placeholdersOf(request);
    const [before, put] = [this.#row(key), Item && rowOf(Item)];
    if (ConditionExpression !== undefined && !conditionOf(ConditionExpression)(before?.item ?? {}, given)) {
      const tells = before !== undefined && request.ReturnValuesOnConditionCheckFailure === 'ALL_OLD';
      return { key, after: before, refusal: tells ? { Item: marshalled(before.item) } : {} };
    }
    if (UpdateExpression === undefined) return { key, after: kind === 'ConditionCheck' ? before : put };
    return { key, after: rowOf(updateOf(UpdateExpression)(before?.item ?? { ...key }, given)) };
  }

  #apply({ key, after }: Change): void {
    const rows = this.#partitions.get(key.pk) ?? [];
    this.#partitions.set(key.pk, rows);
    const at = firstWhere(rows, ({ sk }) => sk >= key.sk);
    rows.splice(at, rows[at]?.item.sk === key.sk ? 1 : 0, ...(after ? [after] : []));
  }

  #row(key: ItemKey): Row | undefined {
    const rows = this.#partitions.get(key.pk) ?? [];
    const row = rows[firstWhere(rows, ({ sk }) => sk >= key.sk)];
    return row?.item.sk === key.sk ? row : undefined;
  }
}

function keyOf(item: TableItem = {}): ItemKey {
  const part = (name: keyof ItemKey) => {
    const value = item[name];
    if (typeof value === 'string' && value !== '' && Buffer.byteLength(value) <= LARGEST[name]) return value;
    throw invalid(`The key ${name} must be a text of 1 to ${LARGEST[name]} bytes`);
  };
  return { pk: part('pk'), sk: part('sk') };
}

function rowOf(attributes: TableItem): Row {
  const item = stored(attributes);
  const size = sizeOf(item);
  if (size > LARGEST.item) throw invalid('Item size has exceeded the maximum allowed size');
  return { item: Object(item), size };
}

/** A binary search. @returns the number of rows if the test holds for none */
function firstWhere(rows: readonly Row[], holds: (item: Row['item']) => boolean): number {
  let [low, high] = [0, rows.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    const row = rows[middle];
    if (row !== undefined && holds(row.item)) high = middle;
    else low = middle + 1;
  }
  return low;
}
