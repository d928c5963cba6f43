import { isAbsolute, posix, relative, resolve, sep } from 'node:path';
import { portableShellWord } from '../../base/text/shell-words.ts';
import { STANDARD_INPUT } from '../compose/read/parse-files.ts';

/** The values of `-f`, `--env-file` and `--compose-profile`, which together choose what a command reads. */
export interface ComposeOptions {
  readonly files: readonly [string, ...string[]];
  readonly envFiles: readonly string[];
  readonly profiles: readonly string[];
}

/** The default names of a Compose file, in the order in which `docker compose` looks for them. */
export const DEFAULT_COMPOSE_FILES = [
  'compose.yaml',
  'compose.yml',
  'docker-compose.yaml',
  'docker-compose.yml',
] as const;

export function mapComposePaths(
  { files: [first, ...others], envFiles, profiles }: ComposeOptions,
  change: (path: string) => string,
): ComposeOptions {
  const changeFile = (path: string): string => (path === STANDARD_INPUT ? path : change(path));
  return { files: [changeFile(first), ...others.map(changeFile)], envFiles: envFiles.map(change), profiles };
}

/**
 * Rewrites a path that starts in one folder so that it starts in another, with forward slashes. An absolute path
 * outside the new folder stays absolute, because it doesn't move with a clone of the project.
 */
export function rebaseLocalPath(path: string, { from, to }: Readonly<Record<'from' | 'to', string>>): string {
  const rebased = relative(to, resolve(from, path)).split(sep).join('/');
  return isAbsolute(path) && rebased.startsWith('../') ? path.split(sep).join('/') : rebased || '.';
}

export function haveSamePaths(some: readonly string[], others: readonly string[]): boolean {
  return some.length === others.length && some.every((path, index) => path === others[index]);
}

/** Naming the `.env` beside the first Compose file reads the same file as naming none. */
function listEnvFilesRead({ files, envFiles }: ComposeOptions): readonly string[] {
  return envFiles.length > 0 ? envFiles : [posix.join(posix.dirname(files[0]), '.env')];
}

export function readSameFiles(one: ComposeOptions, other: ComposeOptions): boolean {
  return haveSamePaths(one.files, other.files) && haveSamePaths(listEnvFilesRead(one), listEnvFilesRead(other));
}

/** Writes the options as a user can paste them into a shell. */
export function formatComposeOptions({
  files = [],
  envFiles = [],
  profiles = [],
}: Partial<Record<keyof ComposeOptions, readonly string[]>>): string {
  const format = (flag: string, values: readonly string[]) => values.map((one) => `${flag} ${portableShellWord(one)}`);
  return [...format('-f', files), ...format('--compose-profile', profiles), ...format('--env-file', envFiles)].join(
    ' ',
  );
}
