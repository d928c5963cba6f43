import { SpecError } from '../error.ts';
import { readYaml } from '../yaml/read-yaml.ts';
import { isObject } from './is-object.ts';
import { createProblems, type SpecPath, type SpecProblems } from './problems.ts';
import { kindInSpec } from './text-fields.ts';

/**
 * Parses the YAML of `swarm.yaml` into plain objects and lists, without validating its fields yet. Also returns the
 * problems found so far, to which the validation adds.
 * @throws SpecError if the text can't be parsed at all
 */
export function readSpecText(
  text: string,
  source: string,
): { readonly value: unknown; readonly problems: SpecProblems } {
  const { problems, document } = readYaml(text, { problemsAt: createProblems, kindOf: kindInSpec });
  if (document === undefined) throw new SpecError(problems.all, source);
  return { value: withoutFlavors(document.value, problems), problems };
}

/**
 * Refuses and removes a group's field `flavors`, which exists only in the stored configuration. In `swarm.yaml`, users
 * list their software folders in `flavor`.
 */
function withoutFlavors(value: unknown, problems: SpecProblems): unknown {
  if (!isObject(value) || !isObject(value['groups'])) return value;
  const groups = Object.entries(value['groups']).map(([name, group]) => {
    if (!isObject(group) || !Object.hasOwn(group, 'flavors')) return [name, group];
    const { flavors, ...others } = group;
    refuseFlavorsField(['groups', name, 'flavors'], [group['flavor'] ?? 'vanilla', flavors], problems);
    return [name, others];
  });
  return { ...value, groups: Object.fromEntries(groups) };
}

function refuseFlavorsField(path: SpecPath, named: readonly unknown[], problems: SpecProblems): void {
  const all = named.flat(2).filter((entry) => typeof entry === 'string');
  problems.add(path, undefined, 'is not a known field', `\`flavor: [${[...new Set(all)].join(', ')}]\``);
}
