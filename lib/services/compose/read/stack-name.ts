import { basename } from 'node:path';
import { fieldAt, type TreeFields, textOf } from '../values/tree.ts';
import type { Variables } from '../variables/use.ts';
import { substitute } from '../variables/variables.ts';

/**
 * The Compose field in which `everswarm init` writes the stack's name. `init` doesn't write the top-level `name`,
 * because that would also rename the project for `docker compose`, which would then start it with new, empty volumes.
 */
export const STACK_SETTING = ['x-everswarm', 'stack'] as const;

/** Returns the stack's name as one file writes it, before its variables are replaced. */
export function writtenName(file: TreeFields | undefined): string | undefined {
  return textOf(fieldAt(file, 'name')) ?? textOf(fieldAt(file, ...STACK_SETTING));
}

/** The line that names a stack only for Everswarm. */
export function stackLine(name: string): string {
  return `${STACK_SETTING[0]}: { ${STACK_SETTING[1]}: ${name} }`;
}

/**
 * Finds the stack's name as `docker compose` does. But a name in the files overrides COMPOSE_PROJECT_NAME, because
 * stacks already run under such names.
 * @returns an empty text if the folder's name has no usable character
 */
export function chooseStackName(
  files: readonly TreeFields[],
  { folder, variables, notes }: { readonly folder: string; readonly variables: Variables; readonly notes: string[] },
): string {
  const { COMPOSE_PROJECT_NAME: variable = '' } = variables;
  const file = files.findLast((candidate) => writtenName(candidate) !== undefined);
  const written = writtenName(file);
  if (written !== undefined) {
    const { text, missing } = substitute(written, variables);
    const setting = textOf(fieldAt(file, ...STACK_SETTING));
    const field = setting === written ? STACK_SETTING.join('.') : 'name';
    const nameNote = `the stack is called ${text}, as \`${field}\` says`;
    if (variable !== '' && variable !== text) {
      notes.push(`${nameNote}; COMPOSE_PROJECT_NAME counts only without a \`${field}\``);
    }
    if (setting !== undefined && setting !== written)
      notes.push(`${nameNote}; \`${stackLine(setting)}\` has no effect`);
    // If the stack's name uses a variable that has no value, the name is returned with its `${…}`, so that it is
    // refused later as invalid. An empty text in the variable's place could give the name of another stack.
    return missing.length === 0 ? text : written;
  }
  if (variable !== '') return variable;
  return basename(folder)
    .toLowerCase()
    .replaceAll(/[^a-z\d_-]/g, '')
    .replace(/^[_-]+/, '');
}

/** The name that COMPOSE_PROJECT_NAME gives the project, if the files give the stack another one. */
export function findRivalName(files: readonly TreeFields[], variables: Variables): string | undefined {
  const { COMPOSE_PROJECT_NAME: name = '' } = variables;
  return name === '' || name === chooseStackName(files, { folder: '', variables, notes: [] }) ? undefined : name;
}

/**
 * Whether the stack is named after the project's folder, because neither the Compose files nor COMPOSE_PROJECT_NAME
 * give it a name.
 */
export function isNamedByFolder(files: readonly TreeFields[], { COMPOSE_PROJECT_NAME }: Variables): boolean {
  return !COMPOSE_PROJECT_NAME && files.every((file) => writtenName(file) === undefined);
}
