/** Finds the variables of a file that reach no service and no build. */

import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { shortList } from '../../../base/text/few.ts';
import type { Bundle } from '../../compose/bundle.ts';
import type { LocalSecrets } from '../../compose/secret-source.ts';
import { fieldAt, fieldsOf, servicesOfTree, textOf, textsIn } from '../../compose/values/tree.ts';
import { variablesOfStoredFile } from './differences.ts';

export interface ReadSecrets {
  readonly bundle: Bundle;
  readonly folder: string;
  /** All files of secrets that were read for the Compose files, such as `.env`. */
  readonly used: readonly LocalSecrets[];
}

/**
 * Lists the variables of a file that reach no service. That includes a line which `environment` or a later `env_file`
 * overrides.
 */
export function unreadVariables({ path, uses: fileUses, file }: LocalSecrets, read: ReadSecrets): readonly string[] {
  const { tree, cargo, results } = read.bundle;
  const uses = results.uses ?? [];
  const isSentWhole =
    file !== undefined && [...cargo.values()].some((content) => Buffer.compare(content, file.content) === 0);
  if (isSentWhole || fileUses.has('secret')) return [];
  const references = [...uses, ...textsIn(tree).flatMap((text) => text.uses ?? [])].filter(
    (use) => !use.file || use.isBare,
  );
  const ofLines = read.used
    .flatMap((one) => [...variablesOfStoredFile(one.file).values()])
    .flatMap((typed) => typed.match(/(?<=\$\{?)\w+/g) ?? []);
  // Finds the variables that services get from this `env_file`. Such a value is recognised by its file and line
  // (`place`), which are those of the service's `env_file` entry.
  const passed = uses
    .filter((use) => use.path[0] === 'env_file' && resolve(read.folder, use.name) === path)
    .flatMap(({ service, place }) =>
      [...fieldsOf(fieldAt(tree, 'services', service, 'environment'))].filter(([, value]) =>
        isDeepStrictEqual(value.place, place),
      ),
    );
  const reached = new Set([
    ...(fileUses.has('variables') ? references.map(({ name }) => name) : []),
    ...ofLines,
    ...passed.map(([name]) => name),
  ]);
  return [...variablesOfStoredFile(file).keys()].filter((name) => !reached.has(name) && !name.startsWith('COMPOSE_'));
}

export function describeUnreadVariables(
  { key, uses }: Pick<LocalSecrets, 'key' | 'uses'>,
  names: readonly string[],
): string {
  const [these, it] = names.length === 1 ? ['this variable', 'it'] : ['these variables', 'them'];
  const found = `no service gets ${these} of ${key}: ${shortList(names)}`;
  return uses.has('env_file')
    ? `${found}. \`environment\` or another env_file sets ${it}, and takes precedence`
    : `${found}. If your app needs ${it}, or reads ${key} itself, add \`env_file: ${key}\` to its service`;
}

export function unreadNotes(files: readonly LocalSecrets[], read: ReadSecrets): readonly string[] {
  const environments = servicesOfTree(read.bundle.tree).map(([, service]) => fieldAt(service, 'environment'));
  const isSet = (name: string): boolean => environments.some((all) => textOf(fieldAt(all, name)) !== undefined);
  return files.flatMap((one) => {
    // Lists the file's variables that no service gets, except those that a service's `environment` sets anyway. Those
    // need no note, because an app that reads `.env` itself prefers the value from its environment, as it does under
    // Compose.
    const names = unreadVariables(one, read).filter((name) => one.uses.has('env_file') || !isSet(name));
    return names.length === 0 ? [] : [describeUnreadVariables(one, names)];
  });
}
