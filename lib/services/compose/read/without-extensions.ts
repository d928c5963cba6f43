import { filterFields, mapFields, type TreeFields } from '../values/tree.ts';

/** Sections whose entries have names of the user's own. */
const SECTIONS = ['services', 'networks', 'volumes', 'secrets', 'configs'] as const;

/** Whether an `x-` field is for Everswarm. A name such as `x-everswarm-defaults` is the user's own. */
export function isOurs(name: string): boolean {
  return /^x-everswarm($|[ ./~])/.test(name);
}

/** Leaves out the `x-` fields, so their variables need no value. Everswarm's own stay, also misplaced ones. */
export function withoutExtensions(tree: TreeFields): TreeFields {
  const isKept = (name: string): boolean => !name.startsWith('x-') || name === 'x-cluster-spec' || isOurs(name);
  const top = filterFields(tree, isKept);
  return mapFields(top, (section, name) => {
    if (section.kind !== 'fields' || !SECTIONS.some((one) => one === name)) return section;
    return mapFields(section, (entry) => (entry.kind === 'fields' ? filterFields(entry, isKept) : entry));
  });
}
