import * as z from 'zod';
import { suggest } from '../../base/text/suggest.ts';
import type { SpecPath, SpecProblems } from './problems.ts';
import { isPrototypeKey } from './prototype-keys.ts';

type Shape<S> = { readonly [K in keyof S]: z.ZodType };
type Values<S extends Shape<S>> = { -readonly [K in keyof S]?: z.output<S[K]> };

/**
 * Reads an object field by field. Returns the valid fields, and reports invalid and unknown ones to `problems`.
 * One schema for the whole object would report only the first problem.
 */
export function readFields<S extends Shape<S>>(
  shape: S,
  required: readonly (keyof S & string)[],
  value: Readonly<Record<string, unknown>>,
  path: SpecPath,
  problems: SpecProblems,
): Values<S> {
  const allowedKeys = Object.keys(shape);
  for (const key of Object.keys(value)) {
    if (!allowedKeys.includes(key) && !isExtension(key)) refuseUnknown(key, allowedKeys, path, problems);
  }
  const values: Values<S> = {};
  for (const key in shape) {
    const fieldValue = Object.hasOwn(value, key) ? value[key] : undefined;
    if (fieldValue === undefined && !required.includes(key)) continue;
    const read = readValue(shape[key], fieldValue, [...path, key], problems);
    if (read !== undefined) values[key] = read;
  }
  return values;
}

/** Whether a key is an extension field. As in Compose files, `x-` fields hold values that other fields share. */
function isExtension(key: string): boolean {
  return key.startsWith('x-');
}

/**
 * Reads one value; `undefined` if it was refused. An empty section, such as `engine:` with only a comment below, is an
 * empty mapping or list.
 */
export function readValue<T extends z.ZodType>(
  schema: T,
  value: unknown,
  path: SpecPath,
  problems: SpecProblems,
): z.output<T> | undefined {
  const result = z.safeParse(schema, value);
  if (result.success) return result.data;
  if (value === null) {
    const empty = [{}, []].map((emptyValue) => z.safeParse(schema, emptyValue)).find(({ success }) => success);
    if (empty?.success === true) return empty.data;
    problems.add(path, undefined, 'is empty', joinMessages(result.error));
    return undefined;
  }
  if (refuseItems(result.error, value, path, problems)) return undefined;
  const messages = joinMessages(result.error);
  // Users often put numbers and booleans in quotes. If that is the only mistake, the remedy says so.
  const isQuoted = typeof value === 'string' && /^(-?\d+|true|false)$/.test(value);
  const isOnlyQuoted = isQuoted && z.safeParse(schema, JSON.parse(value.replace(/^(-?)0+(?=\d)/, '$1'))).success;
  const remedy = isOnlyQuoted ? `${messages}, without quotes` : messages;
  problems.add(path, value, value === undefined ? 'is missing' : 'is not allowed', remedy);
  return undefined;
}

/** Reports each invalid item of a list separately. @returns false if the value itself is not an acceptable list */
function refuseItems({ issues }: z.ZodError, list: unknown, path: SpecPath, problems: SpecProblems): boolean {
  if (!Array.isArray(list) || issues.some((issue) => issue.path.length === 0)) return false;
  for (const [index, item] of list.entries()) {
    const itemIssues = issues.filter((issue) => issue.path[0] === index);
    const found = item === null ? 'is empty' : 'is not allowed';
    if (itemIssues.length > 0)
      problems.add([...path, index], item ?? undefined, found, joinMessages({ issues: itemIssues }));
  }
  return true;
}

function joinMessages({ issues }: Pick<z.ZodError, 'issues'>): string {
  return [...new Set(issues.map((issue) => issue.message))].join('; ');
}

function refuseUnknown(key: string, known: readonly string[], path: SpecPath, problems: SpecProblems): void {
  if (isPrototypeKey(key)) {
    problems.add([...path, key], undefined, 'is a name that JavaScript reserves', 'another name');
    return;
  }
  const suggestion = suggest(key, known);
  const hint = suggestion === undefined ? '' : ` (did you mean \`${suggestion}\`?)`;
  problems.add([...path, key], undefined, `is not a known field${hint}`, `one of ${known.join(', ')}`);
}
