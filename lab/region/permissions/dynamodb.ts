import { z } from 'zod';
import { parseJsonObject } from '../protocol/json-service.ts';
import type { RegionContext } from '../service.ts';
import { arn, type Check, type Context, checkWithoutResource } from './check.ts';

const Table = z.object({ TableName: z.string() });
const Key = z.object({ pk: z.object({ S: z.string() }) });
const Writes = z.array(
  z.object({ PutRequest: z.object({ Item: Key }).optional(), DeleteRequest: z.object({ Key }).optional() }),
);
const Request = z.object({
  TableName: z.string().optional().catch(undefined),
  IndexName: z.string().optional().catch(undefined),
  Key: Key.optional().catch(undefined),
  Item: Key.optional().catch(undefined),
  RequestItems: z.record(z.string(), z.unknown()).catch({}),
  TransactItems: z.array(z.record(z.string(), Table)).catch([]),
});

/** IAM checks each part of a transaction as its own action. */
const PARTS: Readonly<Record<string, string>> = {
  ConditionCheck: 'ConditionCheckItem',
  Delete: 'DeleteItem',
  Get: 'GetItem',
  Put: 'PutItem',
  Update: 'UpdateItem',
};

/**
 * Sources: https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazondynamodb.html, and for
 * transactions https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/transaction-apis-iam.html
 */
export function dynamodbChecks(context: RegionContext, action: string, body: string): readonly Check[] {
  const request = Request.parse(parseJsonObject(body));
  const check = (name: string, table: string, index?: string): Check => {
    const own = table.startsWith('arn:') ? table : arn(context, 'dynamodb', `table/${table}`);
    const resource = index === undefined ? own : `${own}/index/${index}`;
    return { action: `dynamodb:${name}`, resource, context: {} };
  };
  if (request.TransactItems.length > 0) {
    return request.TransactItems.flatMap((item) =>
      Object.entries(item).map(([part, { TableName }]) => check(PARTS[part] ?? part, TableName)),
    );
  }
  const tables = Object.entries(request.RequestItems);
  if (tables.length > 0) {
    return tables.map(([table, items]) => ({ ...check(action, table), context: leadingKeys(keysOfBatch(items)) }));
  }
  if (request.TableName === undefined) return [checkWithoutResource(`dynamodb:${action}`)];
  const key = request.Key ?? request.Item;
  return [{ ...check(action, request.TableName, request.IndexName), context: leadingKeys(key ? [key] : []) }];
}

/** The keys of the items that a BatchWriteItem puts into one table, or deletes from it. */
function keysOfBatch(items: unknown): readonly z.infer<typeof Key>[] {
  const writes = Writes.safeParse(items).data ?? [];
  return writes.flatMap(({ PutRequest, DeleteRequest }) => PutRequest?.Item ?? DeleteRequest?.Key ?? []);
}

/**
 * The partitions of these items, as `dynamodb:LeadingKeys`. The lab knows only tables with the partition key `pk`, and
 * doesn't set the condition key for queries and transactions.
 * Source: https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/specifying-conditions.html
 */
function leadingKeys(keys: readonly z.infer<typeof Key>[]): Context {
  return keys.length === 0 ? {} : { 'dynamodb:LeadingKeys': [...new Set(keys.map(({ pk }) => pk.S))] };
}
