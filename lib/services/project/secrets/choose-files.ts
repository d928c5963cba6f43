/** Decides which files of this computer `everswarm secrets import` stores, and under which names. */

import { basename, isAbsolute, resolve } from 'node:path';
import { OperateError } from '../../../operate/errors.ts';
import { SpecError } from '../../../spec/error.ts';
import type { Bundle } from '../../compose/bundle.ts';
import { STANDARD_INPUT } from '../../compose/read/parse-files.ts';
import type { LocalSecrets, StoredFile } from '../../compose/secret-source.ts';
import type { ComposeFiles } from '../../model/options.ts';
import { bundleStack } from '../read-stack.ts';
import { diskOf, folderOf, readLocal, SecretFiles, selectUntrackedSecrets } from './local-secrets.ts';
import type { LocalFileReader } from './overlay.ts';
import { fileOfVariables, type StoredFiles, storedFileKeyOf } from './stored-files.ts';
import { findEnvFileMistake } from './variables.ts';

/** What the Compose files of this computer say about secrets. */
export interface SecretsProject extends LocalFileReader {
  readonly folder: string;
  /** The translated Compose files. @default this directory has no Compose file that can be read */
  readonly bundle?: Bundle | undefined;
  /** The absolute paths of the Compose files. The list is empty if this directory has none. */
  readonly composeFiles: readonly string[];
  /** The absolute paths of all files that the Compose files read, including those of mounts and configs. */
  readonly touched: ReadonlySet<string>;
  readonly used: readonly LocalSecrets[];
  /** The project's files of secrets (`used`) that exist on this computer, and that Git doesn't track. */
  readonly untracked: readonly LocalSecrets[];
}

/**
 * Reads which files of secrets a project uses. Mistakes in the Compose files are ignored, because the mistake may be
 * just the missing secret that the user is about to store.
 */
export async function readSecretsProject(files: ComposeFiles, disk: LocalFileReader): Promise<SecretsProject> {
  const seen = new SecretFiles(files);
  const touched = new Set<string>();
  const read = (path: string) => {
    touched.add(path);
    return files.read(path);
  };
  // The search for secrets in builds reads from `stored.disk`. It must bypass `read`, because it also opens files such as
  // `.env.staging` that the Compose files don't use.
  const stored = files.stored ?? { paths: [], disk: diskOf(files) };
  const bundle = await bundleStack({ ...files, read, stored, onSecrets: seen.onSecrets }).catch((error: unknown) => {
    if (error instanceof SpecError) return undefined;
    throw error;
  });
  const composeFiles = files.paths.map((path) => resolve(path));
  const used = await seen.list(bundle);
  for (const { path } of used) touched.add(path);
  return {
    ...disk,
    bundle,
    folder: folderOf(files),
    composeFiles,
    touched,
    used,
    untracked: await selectUntrackedSecrets(used),
  };
}

const DEFAULT_ENV_FILE = '.env';

/** Whether a file consists of `NAME=value` lines, like `.env`. `key` is the file's path relative to the project. */
export function hasVariables({ used }: SecretsProject, key: string): boolean {
  const uses = used.find((one) => one.key === key)?.uses;
  return uses === undefined ? /(^|\.)env($|[.-])/i.test(basename(key)) : uses.has('variables') || uses.has('env_file');
}

export interface ImportChoice {
  /**
   * The paths to import, relative to the current directory. If there are none, all untracked files of secrets are
   * imported.
   */
  readonly names: readonly string[];
  /** Further files to import if the user has named none, as paths relative to the project. */
  readonly mounted: readonly string[];
  /** The value of `--as`: the path in the project under which the one imported file is stored. */
  readonly as: string | undefined;
}

/**
 * Reads the files that `secrets import` stores, by their paths relative to the project. @throws OperateError
 * `SecretsRefused`
 */
export async function chooseFiles(
  project: SecretsProject,
  { names, as, mounted }: ImportChoice,
  stored: StoredFiles,
): Promise<StoredFiles> {
  const { folder, untracked } = project;
  if (as !== undefined && names.length !== 1)
    throw createSecretsRefusal('--as names one file', 'Import the other files separately.');
  const paths =
    names.length > 0
      ? names.map((name) => (name === STANDARD_INPUT ? name : resolve(name)))
      : [...untracked.map(({ path }) => path), ...mounted.map((key) => resolve(folder, key))];
  if (paths.length === 0)
    throw createSecretsRefusal(
      'the Compose files use no .env, env_file or secret that is only on this computer',
      'Name the files.',
    );
  const keys = paths.map((path) => storedFileKeyOf(folder, path));
  const chosen = new Map<string, StoredFile>();
  for (const path of paths) {
    const localKey = path === STANDARD_INPUT ? undefined : storedFileKeyOf(folder, path);
    const key =
      as === undefined ? localKey && chooseKey(localKey, project, { keys, stored }) : storedFileKeyOf(folder, as);
    if (!key) throw createSecretsRefusal('the file has no name in the project', 'Add e.g. `--as .env`.');
    checkPlace(key, project, as);
    const file = await readChosen(project, path, hasVariables(project, key));
    const isMoved = localKey !== undefined && localKey !== key && !isAbsolute(localKey) && !localKey.startsWith('../');
    chosen.set(key, isMoved ? { ...file, from: localKey } : file);
  }
  return chosen;
}

/**
 * Chooses the path (key) under which an imported file is stored. A stack's only file of variables, such as
 * `.env.staging`, is stored as `.env`, because the stack would otherwise get this computer's `.env`.
 */
function chooseKey(
  localKey: string,
  project: SecretsProject,
  others: { readonly keys: readonly string[]; readonly stored: StoredFiles },
): string {
  const { keys, stored } = others;
  const [former] = [...stored].find(([, { from }]) => from === localKey) ?? [];
  if (stored.has(localKey) || project.touched.has(resolve(project.folder, localKey))) return localKey;
  if (former !== undefined) return former;
  const defaultFile = project.used.find(({ key }) => key === DEFAULT_ENV_FILE);
  const isFree =
    !stored.has(DEFAULT_ENV_FILE) && (defaultFile?.file === undefined || project.untracked.includes(defaultFile));
  const isOnly = keys.filter((key) => hasVariables(project, key)).join() === localKey;
  return isFree && isOnly && project.composeFiles.length > 0 ? DEFAULT_ENV_FILE : localKey;
}

function checkPlace(key: string, { folder, composeFiles }: SecretsProject, as: string | undefined): void {
  if (composeFiles.includes(resolve(folder, key)))
    throw createSecretsRefusal(`${key} is a Compose file`, 'Keep it in Git, and import the files that it names.');
  if (isAbsolute(key))
    throw createSecretsRefusal(
      `${key} is on another drive than the project`,
      'Give it a name in the project with --as.',
    );
  if (composeFiles.length === 0 && as === undefined && key.includes('/')) {
    throw createSecretsRefusal(
      `this directory has no Compose file, so the place of ${key} in the project is unknown`,
      'Name the Compose file with -f.',
    );
  }
}

async function readChosen(project: SecretsProject, path: string, hasVariables: boolean): Promise<StoredFile> {
  const piped = path === STANDARD_INPUT ? await project.read(path) : undefined;
  const file = piped
    ? { ...fileOfVariables(''), content: piped, hasVariables }
    : await readLocal(project, { folder: project.folder, path, hasVariables });
  if (file === undefined)
    throw createSecretsRefusal(
      `${path} is not a file that you can read`,
      'Check the path. Import a folder file by file.',
    );
  // Empty input probably means that the program before the pipe has failed.
  if (file.content.length === 0 && (piped || !hasVariables))
    throw createSecretsRefusal(`${piped ? 'standard input' : path} is empty`, 'A secret needs at least one byte.');
  const mistake = hasVariables ? findEnvFileMistake(file.content) : undefined;
  if (mistake !== undefined)
    throw createSecretsRefusal(`${path}: ${mistake}`, 'Write NAME=value, or # before a comment.');
  return file;
}

export function createSecretsRefusal(found: string, remedy: string): OperateError {
  return new OperateError('SecretsRefused', found, remedy);
}
