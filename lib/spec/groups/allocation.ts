import { ALLOCATION_FIELDS, LOGICAL_ID, wholeNumberSchema } from '../read/fields.ts';
import type { SpecPath, SpecProblems } from '../read/problems.ts';
import { readFields, readValue } from '../read/read-fields.ts';
import type { Allocation } from '../spec.ts';

export const RANGE_FIELDS = { min: wholeNumberSchema(0, 1000), max: wholeNumberSchema(1, 1000) };

/**
 * Reads a group's `allocation`: a list of fixed IP addresses (`logicalIds`), or a number of machines (`size`).
 * @returns `undefined` if the field is invalid
 */
export function readAllocation(
  value: Record<string, unknown>,
  path: SpecPath,
  problems: SpecProblems,
): Allocation | undefined {
  const { logicalIds, size } = readFields(ALLOCATION_FIELDS, [], value, path, problems);
  const presentKeys = ['logicalIds', 'size'].filter((key) => Object.hasOwn(value, key));
  if (presentKeys.length !== 1) {
    const found = presentKeys.length === 0 ? 'has neither `logicalIds` nor `size`' : 'has both `logicalIds` and `size`';
    const remedy = '`logicalIds: [addresses]` for machines that keep their address and volume, or `size: number`';
    problems.add(path, undefined, found, remedy);
    return undefined;
  }
  if (typeof size === 'number') return { kind: 'size', size };
  if (size !== undefined) return readRange(size, [...path, 'size'], problems);
  if (logicalIds === undefined) return undefined;
  const read = logicalIds.map((id, index) => readValue(LOGICAL_ID, id, [...path, 'logicalIds', index], problems));
  // An invalid IP address stays in `logicalIds` as '', so that errors about the other addresses name the right index.
  // Later checks skip the empty entry.
  return { kind: 'logicalIds', logicalIds: read.map((id) => id ?? '') };
}

function readRange(value: Record<string, unknown>, path: SpecPath, problems: SpecProblems): Allocation | undefined {
  const { min, max } = readFields(RANGE_FIELDS, ['min', 'max'], value, path, problems);
  if (min === undefined || max === undefined) return undefined;
  if (min >= max) {
    const found = min === max ? `is the same as \`min\`` : `is less than \`min: ${min}\``;
    problems.add([...path, 'max'], max, found, `a larger number, or \`size: ${min}\` for a fixed one`);
    return undefined;
  }
  return { kind: 'size', size: min, range: { min, max } };
}
