import { type Note, remark } from '../../../base/text/remarks.ts';
import type { ComposeProblem } from '../problems.ts';
import type { Translation } from '../translation.ts';
import {
  fieldAt,
  mapServices,
  type Tree,
  type TreeFields,
  textOf,
  textTree,
  withFields,
  withPath,
} from '../values/tree.ts';

const AMOUNT = { pattern: /^\d+(\.\d+)? ?[kmgtp]?i?b?$/i, remedy: 'a size such as 512m' };
const NUMBER = { pattern: /^(\d+\.?\d*|\.\d+)$/, remedy: 'a number such as 0.5' };
const INTEGER = { pattern: /^\d+$/, remedy: 'a whole number' };

const MOVED_FIELDS = [
  { field: 'scale', path: ['replicas'], form: INTEGER },
  { field: 'mem_limit', path: ['resources', 'limits', 'memory'], form: AMOUNT },
  { field: 'mem_reservation', path: ['resources', 'reservations', 'memory'], form: AMOUNT },
  { field: 'cpus', path: ['resources', 'limits', 'cpus'], form: NUMBER },
  { field: 'cpu_quota', path: ['resources', 'limits', 'cpus'], form: INTEGER },
  { field: 'pids_limit', path: ['resources', 'limits', 'pids'], form: INTEGER },
] as const;

/**
 * Docker's default for `cpu_period`, in microseconds. A `cpu_quota` is divided by it to get a number of CPUs. Source:
 * https://docs.docker.com/engine/containers/resource_constraints/#cpu
 */
const DEFAULT_CPU_PERIOD = 100_000;

/** Moves `scale` and the limits of a service below `deploy`. */
export const limits: Translation = {
  translate(original) {
    const reports: Reports = { notes: [], problems: [] };
    const tree = mapServices(original, (service, name) => moveLimits(service, name, reports));
    return { tree, ...reports };
  },
};

interface Reports {
  readonly notes: Note[];
  readonly problems: ComposeProblem[];
}

function moveLimits(service: TreeFields, name: string, { notes, problems }: Reports): TreeFields {
  let changed = withFields(service, { cpu_period: undefined });
  for (const { field, path, form } of MOVED_FIELDS) {
    const value = service.fields.get(field);
    const text = textOf(value);
    changed = withFields(changed, { [field]: undefined });
    if (value === undefined || setsNothing(field, text)) continue;
    if (text === undefined || !form.pattern.test(text)) {
      const mistake = { value: text, found: 'has the wrong type', remedy: form.remedy };
      problems.push({ place: value.place, path: ['services', name, field], ...mistake });
      continue;
    }
    const moved = convertLimit(field, textTree(text, value.place), service);
    const inDeploy = textOf(fieldAt(changed, 'deploy', ...path));
    if (inDeploy === undefined) changed = withPath(changed, ['deploy', ...path], moved);
    else if (inDeploy !== textOf(moved)) {
      const note = `${name}: \`${field}\` is left out, so deploy.${path.join('.')} counts: ${inDeploy}`;
      notes.push(remark('fieldLeftOut', note));
    }
  }
  return changed;
}

/** Whether a value is empty, or is 0 or -1, which mean "no limit" in every field but `scale`. */
function setsNothing(field: string, text: string | undefined): boolean {
  return text === '' || (field !== 'scale' && /^(-1|0(\.0+)?)$/.test(text ?? ''));
}

function convertLimit(
  field: (typeof MOVED_FIELDS)[number]['field'],
  value: Tree & { kind: 'text' },
  service: TreeFields,
): Tree {
  if (field === 'scale' || field === 'pids_limit') return textTree(`${Number(value.text)}`, value.place, true);
  if (field !== 'cpu_quota') return value;
  const period = Number(textOf(service.fields.get('cpu_period'))) || DEFAULT_CPU_PERIOD;
  return textTree(`${Number((Number(value.text) / period).toFixed(3))}`, value.place);
}
