import { basename } from 'node:path';
import { type TreeFields, textOf } from '../values/tree.ts';
import type { Variables } from '../variables/use.ts';
import { substitute } from '../variables/variables.ts';

/**
 * The name as `docker compose` finds it. But `name` counts more than COMPOSE_PROJECT_NAME, because stacks run under it.
 * @returns an empty text if the folder's name has no usable character
 */
export function nameOfStack(
  files: readonly TreeFields[],
  { folder, variables, notes }: { readonly folder: string; readonly variables: Variables; readonly notes: string[] },
): string {
  const { COMPOSE_PROJECT_NAME: variable = '' } = variables;
  const written = files.map(({ fields }) => textOf(fields.get('name'))).findLast((name) => name !== undefined);
  if (written !== undefined) {
    const { text, missing } = substitute(written, variables);
    if (variable !== '' && variable !== text) {
      notes.push(`the stack is called ${text}, as \`name\` says; COMPOSE_PROJECT_NAME counts only without a \`name\``);
    }
    // Half a name could be that of another stack.
    return missing.length === 0 ? text : written;
  }
  if (variable !== '') return variable;
  return basename(folder)
    .toLowerCase()
    .replaceAll(/[^a-z\d_-]/g, '')
    .replace(/^[_-]+/, '');
}

/** Whether nothing but its folder names the stack. */
export function isNamedByFolder(files: readonly TreeFields[], { COMPOSE_PROJECT_NAME }: Variables): boolean {
  return !COMPOSE_PROJECT_NAME && files.every(({ fields }) => textOf(fields.get('name')) === undefined);
}
