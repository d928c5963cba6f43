import { resolve } from 'node:path';
import { STACK_NAME } from '../../../base/names.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { LocalFiles } from '../../compose/local-files.ts';
import type { StoredFile } from '../../compose/secret-source.ts';
import type { ComposeFiles, LocalProject } from '../../model/options.ts';
import type { CommandTools } from '../../model/tools.ts';
import { createSecretsRefusal, readSecretsProject, type SecretsProject } from '../../project/secrets/choose-files.ts';
import { type SecretFileChange, variablesOfStoredFile } from '../../project/secrets/differences.ts';
import { folderOf } from '../../project/secrets/local-secrets.ts';
import { overlayStoredSecrets } from '../../project/secrets/overlay.ts';
import {
  readSecretsRecord,
  readStoredSecrets,
  type StackStore,
  type StoredSecrets,
} from '../../project/secrets/store.ts';
import { type StoredFiles, storedFileKeyOf } from '../../project/secrets/stored-files.ts';

/** What the commands about secrets need from the computer that runs them. */
export interface SecretsTools extends Pick<CommandTools, 'person' | 'connect'> {
  /** Finds the project in the working directory. `files` is `undefined` if that folder has no Compose file. */
  findProject(): Promise<{ readonly disk: Pick<LocalFiles, 'read' | 'inspect'>; readonly files?: ComposeFiles }>;
  /** Finds the project around the working directory, even if its Compose files are missing or have mistakes. */
  findLocalProject(): Promise<LocalProject>;
  /**
   * Shows a change by the names of its files and variables, and never shows a value.
   * @param files the stored files after the change
   */
  showChanges(changes: readonly SecretFileChange[], files: StoredFiles): void;
}

export type OpenStore = StackStore & StoredSecrets & SecretsTools;

/** Connects to the cluster, and reads a stack's stored secrets. @throws OperateError, AWS's errors */
export async function openStackSecrets(tools: SecretsTools, stack: string): Promise<OpenStore> {
  // An invalid stack name isn't quoted in the error, because it may be a secret value that was typed in the wrong
  // place.
  if (!STACK_NAME.test(stack))
    throw new OperateError(
      'WrongArguments',
      'the first word is not the name of a stack',
      'Begin with the stack, e.g. shop.',
    );
  const { operator, secrets } = await tools.connect();
  if (secrets === undefined) throw new Error('the connection has no store for secrets');
  const store = { stack, operator, secrets };
  return { ...tools, ...store, ...(await readStoredSecrets(store, await readSecretsRecord(store))) };
}

/**
 * Reads which secret files the project in the working directory uses.
 * @param stored files that take the place of this computer's files; by default, none
 */
export async function readLocalProject({ findProject }: SecretsTools, stored?: StoredFiles): Promise<SecretsProject> {
  const { disk, files } = await findProject();
  if (files === undefined) {
    return { ...disk, folder: resolve(), composeFiles: [], touched: new Set(), used: [], untracked: [] };
  }
  if (stored === undefined) return await readSecretsProject(files, disk);
  const { read, inspect, paths } = await overlayStoredSecrets(disk, folderOf(files), stored);
  return await readSecretsProject({ ...files, read, inspect, stored: { paths, disk } }, disk);
}

/** Finds the key of a stored file. The name may be as `secrets list` shows it, or as a Windows shell completes it. */
export function findStoredKey(files: StoredFiles, name: string): string {
  const key = storedFileKeyOf(resolve(), name.replaceAll('\\', '/'));
  return files.has(key) ? key : ([...files].find(([, { from }]) => from === key)?.[0] ?? key);
}

/** The file of variables that a command means if the person names none: the only such file, or else `.env`. */
export function defaultVariablesKey(files: StoredFiles): string {
  const [only, ...others] = [...files].filter(([, file]) => file.hasVariables).map(([key]) => key);
  return only !== undefined && others.length === 0 ? only : '.env';
}

/**
 * Finds the stored file that has a variable, or that should get it.
 * @throws OperateError if several files have the variable
 */
export function findFileOfVariable(files: StoredFiles, name: string, chosen: string | undefined): string {
  if (chosen !== undefined) return findStoredKey(files, chosen);
  const keys = [...files].filter(([, file]) => variablesOfStoredFile(file).has(name)).map(([key]) => key);
  if (keys.length > 1)
    throw new OperateError('WrongArguments', `${name} is in ${keys.join(' and ')}`, 'Choose one with --in.');
  return keys[0] ?? defaultVariablesKey(files);
}

export const withStoredFile = (files: StoredFiles, key: string, file: StoredFile): StoredFiles =>
  new Map(files).set(key, file);

export function createNoSecretsError(stack: string): OperateError {
  return createSecretsRefusal(
    `${stack} has no stored secrets`,
    `Store them with \`everswarm secrets import ${stack}\`.`,
  );
}
