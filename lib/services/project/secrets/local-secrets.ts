import { dirname, resolve } from 'node:path';
import type { Bundle } from '../../compose/bundle.ts';
import { inspectByReading, type SecretUse } from '../../compose/local-files.ts';
import { STANDARD_INPUT } from '../../compose/read/parse-files.ts';
import type { ProjectOptions } from '../../compose/read/project.ts';
import type { LocalSecrets, StoredFile } from '../../compose/secret-source.ts';
import type { LocalFileReader } from './overlay.ts';
import { fileOfVariables, keyOf } from './stored-files.ts';

/** The files that this computer has, and Git lacks. */
export async function onlyHere(all: readonly LocalSecrets[]): Promise<readonly LocalSecrets[]> {
  const tracked = await Promise.all(all.map((one) => one.isTracked()));
  return all.filter(({ file }, index) => file !== undefined && !tracked[index]);
}

export const folderOf = ({ paths }: Pick<ProjectOptions, 'paths'>): string => dirname(resolve(paths[0]));

export function diskOf({
  read,
  inspect = inspectByReading(read),
}: Pick<ProjectOptions, 'read' | 'inspect'>): LocalFileReader {
  return { read, inspect };
}

/** Notes the files of secrets while a project is read. */
export class SecretFiles {
  readonly #options: ProjectOptions;
  readonly #uses = new Map<string, Set<SecretUse>>();

  constructor(options: ProjectOptions) {
    this.#options = options;
  }

  readonly onSecrets = (path: string, use: SecretUse): void => {
    this.#uses.set(path, (this.#uses.get(path) ?? new Set<SecretUse>()).add(use));
  };

  /** @param bundle Docker itself reads the secrets of its builds */
  async list(bundle?: Bundle): Promise<readonly LocalSecrets[]> {
    for (const { recipe } of bundle?.results.builds?.values() ?? []) {
      for (const secret of recipe.secrets) if ('file' in secret) this.onSecrets(secret.file, 'secret');
    }
    const folder = folderOf(this.#options);
    const disk = diskOf(this.#options);
    const named = (this.#options.envFiles ?? []).map((name) => resolve(name));
    return await Promise.all(
      [...this.#uses].map(async ([path, uses]) => {
        // A `.env` may be a folder. The reader has reported all other errors.
        const content = await disk.read(path).catch(() => undefined);
        const hasVariables = uses.has('variables') || uses.has('env_file');
        const file = content && { ...fileOfVariables(''), content, hasVariables };
        const isTracked = async () => (await readLocal(disk, { folder, path, hasVariables }))?.git === 'tracked';
        return { path, key: keyOf(folder, path), uses, isNamed: named.includes(path), file, isTracked };
      }),
    );
  }

  /** Those that the project has, or misses. Without a `$`, it doesn't miss a `.env`. */
  async needed(bundle?: Bundle): Promise<readonly LocalSecrets[]> {
    const { paths, read } = this.#options;
    const texts = await Promise.all(paths.map((path) => read(path === STANDARD_INPUT ? path : resolve(path))));
    const hasReferences = texts.some((text) => text?.includes('$'.charCodeAt(0)));
    const all = await this.list(bundle);
    return all.filter(({ uses, isNamed }) => hasReferences || isNamed || uses.has('env_file') || uses.has('secret'));
  }
}

/** A file of this computer as the store would have it. @returns `undefined` if there is none that the user may read */
export async function readLocal(
  { read, inspect }: LocalFileReader,
  { folder, path, hasVariables }: { readonly folder: string; readonly path: string; readonly hasVariables: boolean },
): Promise<StoredFile | undefined> {
  const entry = await inspect(path);
  if (entry !== undefined && (entry.kind === 'folder' || entry.names === undefined)) return undefined;
  const [content, facts] = await Promise.all([read(path), entry?.git?.(folder)]);
  if (content === undefined) return undefined;
  const git = facts?.tracked.has('') ? 'tracked' : (await facts?.ignored(['']))?.has('') ? 'ignored' : 'new';
  return { content, hasVariables, mode: entry?.mode ?? 0o600, git };
}
