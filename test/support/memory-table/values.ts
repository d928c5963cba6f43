import type { TableItem } from '../../../lib/aws/store/items.ts';

/** Source of the limits: https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Constraints.html */
const DEEPEST = 32;
const SMALLEST_NUMBER = 1e-130;

export function dynamoError(name: string, message: string, more: object = {}): Error {
  return Object.assign(new Error(message), { name, $metadata: { httpStatusCode: 400 }, ...more });
}

export const invalid = (message: string): Error => dynamoError('ValidationException', message);

/**
 * Returns attributes as they come back from DynamoDB: copied, and with the keys of maps in another order. The copy is
 * frozen, because all readers share it. The document client leaves out `undefined` only at the top.
 * @throws what the document client or DynamoDB throws for a value that it can't store
 */
export function stored(attributes: TableItem): TableItem {
  return storedMap(attributes, 1);
}

function storedMap(map: TableItem, depth: number): TableItem {
  const copy: Record<string, unknown> = {};
  for (const name of Object.keys(map).sort()) {
    if (name === '') throw invalid('Empty attribute name');
    if (depth > 1 || map[name] !== undefined) copy[name] = storedValue(map[name], depth);
  }
  return Object.freeze(copy);
}

function storedValue(value: unknown, depth: number): unknown {
  if (depth > DEEPEST) throw invalid('Nesting Levels have exceeded supported limits');
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return value;
  if (typeof value === 'number' && Math.abs(value) <= Number.MAX_SAFE_INTEGER) {
    if (value !== 0 && Math.abs(value) < SMALLEST_NUMBER) throw invalid('Number underflow');
    return value || 0;
  }
  if (Array.isArray(value)) return Object.freeze(value.map((one) => storedValue(one, depth + 1)));
  // The document client asks for the constructor too. So it refuses a map with the key `constructor`.
  const isMap = typeof value === 'object' && (!value.constructor || value.constructor.name === 'Object');
  if (isMap) return storedMap(Object(value), depth + 1);
  throw new Error(`The document client can't convert this ${typeof value}: ${String(value)}`);
}

/** The bytes that count against DynamoDB's limits. */
export function sizeOf(item: TableItem): number {
  let size = 0;
  for (const name in item) size += Buffer.byteLength(name) + sizeOfValue(item[name]);
  return size;
}

function sizeOfValue(value: unknown): number {
  if (typeof value === 'string') return Buffer.byteLength(value);
  if (typeof value === 'number') return 1 + Math.ceil(String(value).length / 2);
  if (typeof value !== 'object' || value === null) return 1;
  if (Array.isArray(value)) return value.reduce((sum, one) => sum + 1 + sizeOfValue(one), 3);
  return 3 + Object.keys(value).length + sizeOf(Object(value));
}

/** An item in DynamoDB's own format, as errors carry it. */
export function marshalled(item: TableItem): TableItem {
  return Object.fromEntries(Object.entries(item).map(([name, value]) => [name, attributeOf(value)]));
}

export function attributeOf(value: unknown): object {
  if (value === null) return { NULL: true };
  if (typeof value === 'string') return { S: value };
  if (typeof value === 'number') return { N: String(value) };
  if (typeof value === 'boolean') return { BOOL: value };
  return Array.isArray(value) ? { L: value.map(attributeOf) } : { M: marshalled(Object(value)) };
}
