import assert from 'node:assert/strict';

/** `deepEqual` for what a table returns, where a field that was `undefined` is absent. */
export function assertSameData(actual: unknown, expected: unknown, ...message: [] | [string]): void {
  assert.deepEqual(defined(actual), defined(expected), ...message);
}

function defined(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(defined);
  if (value instanceof Map) return new Map([...value].map(([key, part]) => [key, defined(part)]));
  if (typeof value !== 'object' || value?.constructor !== Object) return value;
  const entries = Object.entries(value).filter(([, part]) => part !== undefined);
  return Object.fromEntries(entries.map(([key, part]) => [key, defined(part)]));
}
