import { dirname, join, resolve } from 'node:path';
import type { Bundle } from '../../compose/bundle.ts';
import { type GitFacts, inspectByReading, type SecretUse } from '../../compose/local-files.ts';
import { STANDARD_INPUT } from '../../compose/read/parse-files.ts';
import type { ProjectOptions } from '../../compose/read/project.ts';
import type { LocalSecrets, StoredFile } from '../../compose/secret-source.ts';
import type { LocalFileReader } from './overlay.ts';
import { fileOfVariables, storedFileKeyOf } from './stored-files.ts';

/** Selects the files that this computer has, and that Git doesn't track. */
export async function selectUntrackedSecrets(all: readonly LocalSecrets[]): Promise<readonly LocalSecrets[]> {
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

/** Collects which files of secrets, such as `.env`, are used while the Compose files are read. */
export class SecretFiles {
  readonly #options: ProjectOptions;
  readonly #uses = new Map<string, Set<SecretUse>>();

  constructor(options: ProjectOptions) {
    this.#options = options;
  }

  readonly onSecrets = (path: string, use: SecretUse): void => {
    this.#uses.getOrInsert(path, new Set()).add(use);
  };

  /**
   * Lists the files of secrets, such as `.env`, that the Compose files have used so far, each with its content if this
   * computer has it.
   * @param bundle the translated Compose files. With them, the list also has the secrets of builds, which only Docker
   * reads.
   */
  async list(bundle?: Bundle): Promise<readonly LocalSecrets[]> {
    for (const { recipe } of bundle?.results.builds?.values() ?? []) {
      for (const secret of recipe.secrets) if ('file' in secret) this.onSecrets(secret.file, 'secret');
    }
    const folder = folderOf(this.#options);
    const disk = diskOf(this.#options);
    const named = (this.#options.envFiles ?? []).map((name) => resolve(name));
    return await Promise.all(
      [...this.#uses].map(async ([path, uses]) => {
        // Read errors are ignored here: `.env` may be a folder, and all other errors were already reported while the
        // Compose files were read.
        const content = await disk.read(path).catch(() => undefined);
        const hasVariables = uses.has('variables') || uses.has('env_file');
        const file = content && { ...fileOfVariables(''), content, hasVariables };
        const isTracked = async () => (await readLocal(disk, { folder, path, hasVariables }))?.git === 'tracked';
        const isNamed = named.includes(path);
        const isTyped = isNamed && !this.#options.areEnvFilesRecorded;
        return { path, key: storedFileKeyOf(folder, path), uses, isNamed, isTyped, file, isTracked };
      }),
    );
  }

  /** Lists the files of secrets that the project needs. Compose files without any `$` don't need a `.env`. */
  async needed(bundle?: Bundle): Promise<readonly LocalSecrets[]> {
    const { paths, read } = this.#options;
    const texts = await Promise.all(paths.map((path) => read(path === STANDARD_INPUT ? path : resolve(path))));
    const hasReferences = texts.some((text) => text?.includes('$'.charCodeAt(0)));
    const all = await this.list(bundle);
    return all.filter(({ uses, isNamed }) => hasReferences || isNamed || uses.has('env_file') || uses.has('secret'));
  }
}

/**
 * Returns the project's `.env` if the deployment ignores it because of `--env-file`, and otherwise an empty list. It must
 * be a regular file, because reading a named pipe can block forever.
 */
export async function listDisplacedEnvFile(options: ProjectOptions): Promise<readonly LocalSecrets[]> {
  const path = join(folderOf(options), '.env');
  if (!options.envFiles?.length || (await diskOf(options).inspect(path))?.kind !== 'file') return [];
  const files = new SecretFiles(options);
  files.onSecrets(path, 'variables');
  return await files.list();
}

/** Reads a local file in the form in which it would be stored. Returns `undefined` if it is missing or unreadable. */
export async function readLocal(
  { read, inspect }: LocalFileReader,
  { folder, path, hasVariables }: { readonly folder: string; readonly path: string; readonly hasVariables: boolean },
): Promise<StoredFile | undefined> {
  const entry = await inspect(path);
  if (entry !== undefined && (entry.kind === 'folder' || entry.names === undefined)) return undefined;
  const [content, facts] = await Promise.all([read(path), entry?.git?.(folder)]);
  if (content === undefined) return undefined;
  return { content, hasVariables, mode: entry?.mode ?? 0o600, git: await readGitState(facts) };
}

async function readGitState(facts: GitFacts | undefined): Promise<StoredFile['git']> {
  if (facts?.tracked.has('')) return 'tracked';
  return (await facts?.ignored(['']))?.has('') ? 'ignored' : 'new';
}
