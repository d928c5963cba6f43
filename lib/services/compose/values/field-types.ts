import type { ComposeProblems } from '../problems.ts';
import { describeMissingVariable } from '../variables/interpolate.ts';
import { isBoolean, isValue } from './scalars.ts';
import { findUnsetVariables, isNothing, mapTexts, type TreeFields, type TreePath, type TreeText } from './tree.ts';

/**
 * The type that Swarm needs for a field. Docker refuses any other type there.
 * - `bytes`: a whole number. People also write 64m.
 * - `scalar`: text or a number, which Docker reads by YAML's rules.
 */
type Type = 'text' | 'integer' | 'number' | 'boolean' | 'bytes' | 'scalar';
interface Types {
  /**
   * The type that Docker requires for each Compose field, or the types of the fields below it, by the field's name. `*`
   * stands for every other name or item.
   */
  readonly [name: string]: Type | Types;
}

const SCALARS: Types = { '*': 'scalar' };
const UPDATE: Types = { parallelism: 'integer', max_failure_ratio: 'number' };
const REFERENCE: Types = { '*': { mode: 'integer' } };
const OBJECT: Types = { external: 'boolean', labels: SCALARS, driver_opts: SCALARS };
/** The types from Docker's schema of Compose files, version 3.13. All other fields are text. */
const TYPES: Types = {
  services: {
    '*': {
      configs: REFERENCE,
      deploy: {
        labels: SCALARS,
        placement: { max_replicas_per_node: 'integer' },
        replicas: 'integer',
        resources: {
          limits: { pids: 'integer' },
          reservations: { generic_resources: { '*': { discrete_resource_spec: { value: 'number' } } } },
        },
        restart_policy: { max_attempts: 'integer' },
        rollback_config: UPDATE,
        update_config: UPDATE,
      },
      environment: SCALARS,
      expose: SCALARS,
      extra_hosts: SCALARS,
      healthcheck: { disable: 'boolean', retries: 'integer' },
      init: 'boolean',
      labels: SCALARS,
      logging: { options: SCALARS },
      networks: { '*': { driver_opts: SCALARS } },
      oom_score_adj: 'integer',
      ports: { '*': { published: 'integer', target: 'integer' } },
      privileged: 'boolean',
      read_only: 'boolean',
      secrets: REFERENCE,
      stdin_open: 'boolean',
      sysctls: SCALARS,
      tty: 'boolean',
      ulimits: { '*': 'integer' },
      volumes: { '*': { read_only: 'boolean', tmpfs: { size: 'bytes' }, volume: { nocopy: 'boolean' } } },
    },
  },
  networks: { '*': { ...OBJECT, attachable: 'boolean', internal: 'boolean' } },
  volumes: { '*': { ...OBJECT, 'x-cluster-spec': 'scalar' } },
  secrets: { '*': OBJECT },
  configs: { '*': OBJECT },
};

/** Gives each value the type that Swarm needs, also if it has quotes, or comes from a variable, which is always text. */
export function withTypes(tree: TreeFields, problems: ComposeProblems): TreeFields {
  return mapTexts(tree, (value, path) => {
    if (isNothing(value)) return value;
    const type = findType(path);
    if (type === 'text' || type === 'scalar') return asText(value, type);
    // A value that still contains `$` is not checked for its type, because its unresolved variable was reported before.
    return value.text.includes('$') ? value : convertToType(value, type, path, problems);
  });
}

/**
 * Looks up which type Docker requires for the Compose field at this path. Some fields can also be written as a mapping.
 * The values in it are numbers if the field is a number (`soft` and `hard` of a `ulimits` entry), and text if the field
 * is a boolean (`external.name`).
 */
function findType(path: TreePath): Type {
  let type: Type | Types = TYPES;
  for (const part of path) {
    if (typeof type === 'string') return type === 'boolean' ? 'text' : type;
    const name = String(part);
    type = (Object.hasOwn(type, name) ? type[name] : type['*']) ?? 'text';
  }
  return typeof type === 'string' ? type : 'text';
}

function asText(value: TreeText, type: 'text' | 'scalar'): TreeText {
  if (!value.plain || !isValue(value.text)) return value;
  if (isBoolean(value.text)) return { ...value, text: value.text.toLowerCase(), plain: false };
  return type === 'text' ? { ...value, plain: false } : value;
}

const INTEGER = /^[-+]?(0x[\da-f_]+|0o?[0-7_]*|[1-9][\d_]*)$/i;
const BYTES = /^(\d+(?:\.\d+)?) ?([kmgtp]?)i?b?$/i;
const BOOLEANS: Readonly<Record<string, string>> = {
  y: 'true',
  yes: 'true',
  on: 'true',
  n: 'false',
  no: 'false',
  off: 'false',
};

/** Reads a size such as 64m. */
export function parseByteSize(text: string): number | undefined {
  const [, amount, unit = ''] = BYTES.exec(text) ?? [];
  if (amount === undefined) return undefined;
  return Math.trunc(Number(amount) * 1024 ** ['', 'k', 'm', 'g', 't', 'p'].indexOf(unit.toLowerCase()));
}

/**
 * Converts the text of a Compose value into a number or boolean, and removes its quotes, so that Docker reads it as
 * that type. It reports a text that can't be converted.
 */
function convertToType(
  value: TreeText,
  type: 'integer' | 'number' | 'boolean' | 'bytes',
  path: TreePath,
  problems: ComposeProblems,
): TreeText {
  const text = value.text.trim();
  const refuse = (remedy: string): TreeText => {
    const [unset] = findUnsetVariables(value);
    const mistake = unset === undefined ? { found: 'has the wrong type', remedy } : describeMissingVariable(unset);
    problems.add(value.place, path, value.text, mistake.found, mistake.remedy);
    return value;
  };
  if (type === 'boolean') {
    const lower = text.toLowerCase();
    const booleanText = BOOLEANS[lower] ?? lower;
    return booleanText === 'true' || booleanText === 'false'
      ? { ...value, text: booleanText, plain: true }
      : refuse('true or false');
  }
  if (type === 'bytes' && !INTEGER.test(text)) {
    const bytes = parseByteSize(text);
    return bytes === undefined ? refuse('a size such as 64m') : { ...value, text: `${bytes}`, plain: true };
  }
  if (type === 'integer' && !INTEGER.test(text)) return refuse('a whole number');
  // An octal number such as `0o440` is written as `0440`, because old releases of Docker don't know the prefix `0o`.
  if (type === 'integer') return { ...value, text: text.replace(/^0o/i, '0'), plain: true };
  if (type === 'number' && (text === '' || !Number.isFinite(Number(text)))) return refuse('a number');
  return { ...value, text, plain: true };
}
