import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  BatchWriteCommand,
  type DynamoDBDocumentClient,
  GetCommand,
  PutCommand,
  paginateQuery,
  TransactWriteCommand,
  UpdateCommand,
} from '@aws-sdk/lib-dynamodb';

const INVALID = { name: 'ValidationException' };
const nested = (depth: number): unknown => (depth === 0 ? 1 : [nested(depth - 1)]);
const kilobytes = (count: number) => 'x'.repeat(count * 1024);
const itemsIn = (pk: string, length: number, text = '') => Array.from({ length }, (_, n) => ({ pk, sk: `${n}`, text }));

/** The rules of DynamoDB that the table in memory must share with DynamoDB Local. */
export function tableContract(name: string, TableName: string, client: () => DynamoDBDocumentClient): void {
  const Key = { pk: 'p', sk: 's' };
  const put = (item: object, more = {}) =>
    client().send(new PutCommand({ TableName, Item: { ...Key, ...item }, ...more }));
  const get = async (key = Key) => (await client().send(new GetCommand({ TableName, Key: key }))).Item;
  const transact = (items: readonly object[], more = {}) =>
    client().send(
      new TransactWriteCommand({ TransactItems: items.map((Item) => ({ Put: { TableName, Item, ...more } })) }),
    );
  const batch = (items: readonly object[]) =>
    client().send(
      new BatchWriteCommand({ RequestItems: { [TableName]: items.map((Item) => ({ PutRequest: { Item } })) } }),
    );

  test(`${name}: the table stores plain data, and refuses other values`, async () => {
    const plain = { list: [null, true, '', 0.5, { a: -1 }], deep: nested(31) };
    await put({ ...plain, absent: undefined });
    assert.deepEqual(await get(), { ...Key, ...plain });
    const refused = [{ a: undefined }, Number.NaN, 2 ** 53, 1e-200, new Date(0), { constructor: 1 }, nested(32)];
    for (const value of [...refused, { '': 1 }]) await assert.rejects(put({ value }), JSON.stringify(value));
  });

  test(`${name}: an item has at most 400 KB, and its sort key 1 KB`, async () => {
    const text = kilobytes(400).slice('pkpskstext'.length);
    await put({ text });
    await put({ sk: kilobytes(1) });
    for (const item of [{ text: `é${text.slice(1)}` }, { sk: `${kilobytes(1)}x` }, { sk: '' }]) {
      await assert.rejects(put(item), INVALID);
    }
  });

  test(`${name}: a transaction has 1 to 100 different items and 4 MB, and a batch 1 to 25`, async () => {
    for (const [write, most] of [[transact, 100] as const, [batch, 25] as const]) {
      await write(itemsIn('many', most));
      for (const items of [[], itemsIn('many', most + 1), [Key, Key]]) await assert.rejects(write(items), INVALID);
    }
    await assert.rejects(transact(itemsIn('large', 11, kilobytes(390))), INVALID);
  });

  test(`${name}: a transaction writes nothing if one condition fails`, async () => {
    await put({});
    const other = { pk: 'p', sk: 'other' };
    const both = transact([other, Key], { ConditionExpression: 'attribute_not_exists(pk)' });
    await assert.rejects(both, { name: 'TransactionCanceledException' });
    assert.equal(await get(other), undefined);
  });

  test(`${name}: conditions tell absent from null, and texts from numbers`, async () => {
    const item = { n: 1, t: '1', z: null };
    await put(item);
    const putIf = (ConditionExpression: string) =>
      put(item, { ConditionExpression, ExpressionAttributeValues: { ':v': 1 } });
    for (const holds of ['q <> :v', 'n = :v OR q = :v AND t = :v', 'NOT t <= :v', 'attribute_exists(z) AND n >= :v']) {
      await putIf(holds);
    }
    for (const fails of ['t = :v', 'z < :v', 'q < :v', '(n = :v OR q = :v) AND t = :v']) {
      await assert.rejects(putIf(fails), { name: 'ConditionalCheckFailedException' }, fails);
    }
    for (const wrong of ['attribute_exists(n)', '#n = :v', 'n = :v AND']) await assert.rejects(putIf(wrong), INVALID);
    const add = { TableName, Key, UpdateExpression: 'ADD z :v', ExpressionAttributeValues: { ':v': 1 } };
    await assert.rejects(client().send(new UpdateCommand(add)), INVALID);
  });

  test(`${name}: a page of a query ends after 1 MB, or at its limit`, async () => {
    await batch(itemsIn('pages', 4, kilobytes(390)));
    const pages = async (more: object) => {
      const query = { TableName, KeyConditionExpression: 'pk = :pk', ExpressionAttributeValues: { ':pk': 'pages' } };
      const found: string[] = [];
      for await (const { Items = [] } of paginateQuery({ client: client() }, { ...query, ...more })) {
        found.push(Items.map(({ sk }) => sk).join(''));
      }
      return found;
    };
    assert.deepEqual(await pages({}), ['012', '3']);
    assert.deepEqual(await pages({ Limit: 2, ScanIndexForward: false }), ['32', '10', '']);
  });
}
