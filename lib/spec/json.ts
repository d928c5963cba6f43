import { SpecError } from './error.ts';
import { withSoftware } from './flavors/check-flavors.ts';
import { rangeOf } from './groups/groups.ts';
import { isObject } from './read/is-object.ts';
import { createProblems, type SpecPath, type SpecProblems } from './read/problems.ts';
import { validateSpec } from './read/validate.ts';
import { serializeSpec } from './serialize.ts';
import type { ClusterSpec } from './spec.ts';
import { isStoredSpec } from './stored/is-stored-spec.ts';

export { serializeSpec };

/**
 * Reads a cluster's configuration from the JSON that `serializeSpec` wrote, with the same checks as for `swarm.yaml`.
 * @throws SpecError
 */
export function deserializeSpec(text: string, source = 'stored spec'): ClusterSpec {
  const problems = createProblems(() => undefined);
  const stored = parseJson(text, problems, source);
  return restoreServesRoles(validateSpec(toDeclaredForm(stored, problems), problems, source), stored);
}

/**
 * Reads a stored cluster configuration that was accepted earlier, even if `swarm.yaml` has stricter rules by now.
 * @throws SpecError
 */
export function readStoredSpec(text: string, source = 'stored spec'): ClusterSpec {
  const ignored = createProblems(() => undefined);
  const stored = parseJson(text, ignored, source);
  // The oldest stored configurations lack some fields, and fail `isStoredSpec`. `deserializeSpec` adds those fields, or
  // says what is wrong.
  return isStoredSpec(stored) ? withSoftware(withMinimumSizes(stored), ignored) : deserializeSpec(text, source);
}

/**
 * Resets the size of each autoscaled group to its declared minimum, because a command may have stored the size that the
 * controller chose.
 */
function withMinimumSizes(spec: ClusterSpec): ClusterSpec {
  const groups = Object.entries(spec.groups).map(([name, group]) => {
    const range = rangeOf(group);
    return [name, range === undefined ? group : { ...group, allocation: { kind: 'size', size: range.min, range } }];
  });
  return { ...spec, groups: Object.fromEntries(groups) };
}

/**
 * Validates a change to the cluster's stored configuration. It refuses only the problems that the change adds, and
 * tolerates those that the stored configuration had already.
 * @throws SpecError
 */
export function checkChange(before: ClusterSpec, after: ClusterSpec, source: string): void {
  const problems = findProblems(after);
  const old = new Set(problems.length === 0 ? [] : findProblems(before).map((problem) => JSON.stringify(problem)));
  const added = problems.filter((problem) => !old.has(JSON.stringify(problem)));
  if (added.length > 0) throw new SpecError(added, source);
}

function findProblems(spec: ClusterSpec): SpecError['problems'] {
  try {
    deserializeSpec(serializeSpec(spec));
    return [];
  } catch (error) {
    if (error instanceof SpecError) return error.problems;
    throw error;
  }
}

/**
 * A cluster's configuration, stored as two texts. The IAM roles and S3 buckets are separate, so that a version of
 * Everswarm that knows no roles can still read the rest.
 */
interface SplitSpec {
  readonly spec: string;
  /**
   * The IAM roles, the S3 buckets, and the groups whose machines give the roles' credentials to containers, as JSON.
   * Missing if there are none.
   */
  readonly access?: string | undefined;
}

export function splitSpec({ roles, buckets, ...rest }: ClusterSpec): SplitSpec {
  const all = Object.entries(rest.groups);
  const serving = all.flatMap(([name, { servesRoles }]) => (servesRoles ? [name] : []));
  const groups = Object.fromEntries(all.map(([name, { servesRoles: _, ...group }]) => [name, group]));
  const spec = serializeSpec({ ...rest, groups });
  return roles || buckets || serving.length > 0
    ? { spec, access: JSON.stringify({ roles, buckets, serving }) }
    : { spec };
}

/** Joins the two texts that `splitSpec` stored into one cluster configuration again. @throws SpecError */
export function joinSpec({ spec, access }: SplitSpec, source: string): ClusterSpec {
  if (access === undefined) return readStoredSpec(spec, source);
  const problems = createProblems(() => undefined);
  const [mainFields, { serving, ...declared } = {}] = [spec, access].map((text) =>
    toObjectOrEmpty(parseJson(text, problems, source)),
  );
  const groups = Object.entries(toObjectOrEmpty(mainFields?.['groups'])).map(([name, group]) => {
    return [
      name,
      { ...toObjectOrEmpty(group), ...(Array.isArray(serving) && serving.includes(name) && { servesRoles: true }) },
    ];
  });
  return readStoredSpec(JSON.stringify({ ...mainFields, ...declared, groups: Object.fromEntries(groups) }), source);
}

const toObjectOrEmpty = (value: unknown): Record<string, unknown> => (isObject(value) ? value : {});

/**
 * Copies each group's `servesRoles` (whether its machines give IAM credentials to containers) from the stored JSON,
 * instead of deriving it from `roles`. The stored and the derived value can differ after a change of the group's
 * machines was rolled back.
 */
function restoreServesRoles(spec: ClusterSpec, stored: unknown): ClusterSpec {
  const all = isObject(stored) && isObject(stored['groups']) ? stored['groups'] : {};
  const groups = Object.entries(spec.groups).map(([name, { servesRoles: _, ...group }]) => {
    const storedGroup = all[name];
    return [
      name,
      isObject(storedGroup) && storedGroup['servesRoles'] === true ? { ...group, servesRoles: true } : group,
    ];
  });
  return { ...spec, groups: Object.fromEntries(groups) };
}

function parseJson(text: string, problems: SpecProblems, source: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    problems.add([], undefined, `the text is not valid JSON: ${error.message}`, 'a cluster as JSON');
    throw new SpecError(problems.all, source);
  }
}

/**
 * Converts stored values such as `{ kind: 'percent', percent: 25 }` to their short form in `swarm.yaml`, such as `25%`.
 * Leaves unexpected values for the validation to refuse.
 */
function toDeclaredForm(value: unknown, problems: SpecProblems): unknown {
  if (!isObject(value) || !isObject(value['groups'])) return value;
  const groups = Object.entries(value['groups']).map(([name, group]) => {
    if (!isObject(group)) return [name, group];
    const form = { ...group };
    if (isObject(form['allocation'])) {
      form['allocation'] = toDeclaredAllocation(form['allocation'], ['groups', name, 'allocation'], problems);
    }
    if (isObject(form['ami'])) form['ami'] = toDeclaredAmi(form['ami']);
    if (isObject(form['update'])) form['update'] = toDeclaredUpdate(form['update']);
    // The following fields are derived, and `swarm.yaml` doesn't allow them.
    delete form['softwareHash'];
    delete form['servesRoles'];
    return [name, form];
  });
  return { ...value, groups: Object.fromEntries(groups) };
}

function toDeclaredAllocation(value: Record<string, unknown>, path: SpecPath, problems: SpecProblems): unknown {
  const { kind, range, ...rest } = value;
  if (typeof kind !== 'string' || !['logicalIds', 'size'].includes(kind) || !Object.hasOwn(rest, kind)) {
    problems.add([...path, 'kind'], kind, 'does not match the content of the allocation', 'logicalIds or size');
  }
  return isObject(range) ? { size: range } : rest;
}

function toDeclaredAmi(value: Record<string, unknown>): unknown {
  const { source, ...rest } = value;
  if (!isObject(source)) return value;
  const { kind, ...named } = source;
  if (kind === 'parameter') {
    const { name, ...more } = named;
    return { ...rest, ...more, parameter: name };
  }
  if (kind === 'id') {
    const { imageId, ...more } = named;
    return { ...rest, ...more, id: imageId };
  }
  return value;
}

function toDeclaredUpdate(value: Record<string, unknown>): unknown {
  return Object.fromEntries(Object.entries(value).map(([name, setting]) => [name, toDeclaredAmount(setting)]));
}

function toDeclaredAmount(value: unknown): unknown {
  if (!isObject(value)) return value;
  const { kind, ...named } = value;
  if (Object.keys(named).length !== 1) return value;
  if (kind === 'count' && typeof named['count'] === 'number') return named['count'];
  if (kind === 'percent' && typeof named['percent'] === 'number') return `${named['percent']}%`;
  return value;
}
