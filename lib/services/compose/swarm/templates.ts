import { mapFields, type Tree } from '../values/tree.ts';

/** What a template for Swarm has: one of its three facts, a text, or a comment. */
const FOR_SWARM = /\{\{(-?\s*("|`|\/\*)|[^}]{0,1000}\.(Service|Node|Task)\b)/;

export const isTemplate = (text: string): boolean => FOR_SWARM.test(text);

/** Whether a value has braces for another program. Swarm would take them for a template, and refuse it. */
export function hasForeignBraces(value: Tree): boolean {
  return value.kind === 'text' && value.text.includes('{{') && !isTemplate(value.text);
}

/** Writes such values of variables so that the container gets them as they are. */
export function withBracesKept(values: Tree | undefined): Tree | undefined {
  if (values?.kind !== 'fields') return values;
  return mapFields(values, (value) =>
    value.kind === 'text' && hasForeignBraces(value)
      ? { ...value, text: value.text.replaceAll('{{', '{{"{{"}}') }
      : value,
  );
}
