/**
 * Finds the files that a build gets from this computer, and that Git doesn't track. The folders are searched, and not
 * Git's index, because Docker also copies from submodules and from projects without Git.
 */

import { posix } from 'node:path';
import type { GitFacts, LocalEntry, LocalFiles } from '../local-files.ts';
import { mayMatchBelow } from '../mounts/evidence/ignore-file.ts';
import { isPlaceholder } from '../mounts/hints.ts';
import { normalizeMountPath, pathBelow } from '../mounts/paths.ts';
import { type ContextFolder, isGivenToBuild, reachesImage } from './contexts.ts';
import { isHomeOfTool, isNamedForOutput, isNamedForPackages, listsPackages } from './untracked/folders.ts';
import {
  classifySecret,
  isEnvFileName,
  marksDatabaseFolder,
  maySecretBeIn,
  SEARCHED_BYTES,
  type SecretKind,
  type SecretVerdict,
} from './untracked/kinds.ts';

/** A folder from which a build may get files. */
interface SearchedFolder {
  /** The folder's path below the context. */
  readonly path: string;
  /** The names in the folder, without those of its subfolders. */
  readonly names: readonly string[];
  /** The folder itself, or the nearest folder above it, that is named like the output of a build. */
  readonly output: string | undefined;
}

export interface UntrackedSecret {
  /** The path below the context. For the database of a server, it is the path of the folder. */
  readonly file: string;
  readonly kind: SecretKind;
}

/**
 * Searches build contexts. Builds often share a context, so each folder is listed only once, each file is read only
 * once, and each repository is asked only once.
 */
export class ContextSearch {
  readonly #files: LocalFiles;
  readonly #entries = new Map<string, Promise<LocalEntry | undefined>>();
  readonly #repositories = new Map<string, Promise<GitFacts | undefined>>();
  readonly #trackedFolders = new Map<GitFacts, ReadonlySet<string>>();
  readonly #verdicts = new Map<string, SecretVerdict | undefined>();

  constructor(files: LocalFiles) {
    this.#files = files;
  }

  /** Lists the untracked files of variables that a build gets from a context, by their paths below the context. */
  async listEnvFiles(context: ContextFolder): Promise<readonly string[]> {
    const found: string[] = [];
    for await (const { path, names } of this.#walk(context)) {
      for (const file of names.filter(isEnvFileName).map((name) => posix.join(path, name))) {
        if (isGivenToBuild(context, file) && !(await this.isTracked(context, file))) found.push(file);
      }
    }
    return found;
  }

  /** Lists the files that a build may get from a context, without installed packages and the output of builds. */
  async listOwnFiles(context: ContextFolder): Promise<readonly string[]> {
    const folders = await Array.fromAsync(this.#walkOwnFolders(context));
    const files = folders.flatMap(({ path, names }) => names.map((name) => posix.join(path, name)));
    return files.filter((file) => !context.ignoreFile.ignores(file));
  }

  /** Lists the untracked keys, logins, dumps and databases that reach the final image from a context. */
  async listSecrets(context: ContextFolder): Promise<readonly UntrackedSecret[]> {
    const found: (UntrackedSecret & SecretVerdict)[] = [];
    let database: string | undefined;
    for await (const folder of this.#walkOwnFolders(context)) {
      if (database !== undefined && pathBelow(database, folder.path) !== undefined) continue;
      const untracked = await this.#listUntracked(context, folder);
      const mark = untracked.find((file) => marksDatabaseFolder(posix.basename(file)));
      if (folder.path !== '' && mark !== undefined && reachesImage(context, mark)) {
        database = folder.path;
        found.push({ file: database, kind: 'database', needsIgnoring: false });
        continue;
      }
      for (const file of untracked) {
        const verdict = await this.#classify(context, file);
        if (verdict !== undefined && reachesImage(context, file)) found.push({ file, ...verdict });
      }
    }
    const counts = await Promise.all(found.map((one) => !one.needsIgnoring || this.#isIgnored(context, one.file)));
    return found.filter((_, index) => counts[index]);
  }

  /** Whether Git tracks a file. @param file the file's path below the context */
  async isTracked(context: ContextFolder, file: string): Promise<boolean> {
    const { prefix, git } = await this.#askGit(context, folderOf(file));
    return tracks(git, posix.join(prefix, posix.basename(file)));
  }

  /** Whether a file lies in a Git repository, so that it is known what a fresh clone has. */
  async isInRepository(context: ContextFolder, file: string): Promise<boolean> {
    return (await this.#askGit(context, folderOf(file))).git !== undefined;
  }

  async #isIgnored(context: ContextFolder, file: string): Promise<boolean> {
    const { prefix, git } = await this.#askGit(context, folderOf(file));
    return ((await git?.ignored([posix.join(prefix, posix.basename(file))]))?.size ?? 0) > 0;
  }

  /** Yields each folder before its subfolders. It enters no installed packages, and follows no symbolic links. */
  async *#walk(context: ContextFolder, path = '', output?: string): AsyncGenerator<SearchedFolder> {
    const { names = [], folders = [] } = (await this.#inspect(posix.join(context.realPath, path))) ?? {};
    const subfolders = new Set(folders);
    yield { path, output, names: names.filter((name) => !subfolders.has(name)) };
    // A project may install its packages among its own files, so the marks of packages don't count at its top.
    if (isHomeOfTool(posix.basename(path)) || (path !== '' && listsPackages(names))) return;
    for (const name of folders.filter((one) => !isNamedForPackages(one, names))) {
      const inner = posix.join(path, name);
      if (!mayGetFilesFrom(context, inner)) continue;
      yield* this.#walk(context, inner, isNamedForOutput(inner, names) ? inner : output);
    }
  }

  /** Leaves out the output of builds. A folder such as `build` is no output if Git tracks files in it. */
  async *#walkOwnFolders(context: ContextFolder): AsyncGenerator<SearchedFolder> {
    for await (const folder of this.#walk(context)) {
      if (folder.names.length === 0) continue;
      if (folder.output === undefined || (await this.#hasTrackedFiles(context, folder.output))) yield folder;
    }
  }

  async #hasTrackedFiles(context: ContextFolder, folder: string): Promise<boolean> {
    const { prefix, git } = await this.#askGit(context, folder);
    return git !== undefined && this.#trackedFolders.getOrInsertComputed(git, listTrackedFolders).has(prefix);
  }

  /** Lists the untracked files of a folder that may have a secret, and that `.dockerignore` doesn't exclude. */
  async #listUntracked(context: ContextFolder, { path, names }: SearchedFolder): Promise<readonly string[]> {
    const candidates = names.filter((name) => maySecretBeIn(`${path}/${name}`));
    if (candidates.length === 0) return [];
    const { prefix, git } = await this.#askGit(context, path);
    return candidates
      .filter((name) => !tracks(git, posix.join(prefix, name)))
      .map((name) => posix.join(path, name))
      .filter((file) => !context.ignoreFile.ignores(file));
  }

  async #classify({ realPath }: ContextFolder, file: string): Promise<SecretVerdict | undefined> {
    const path = posix.join(realPath, file);
    if (this.#verdicts.has(path)) return this.#verdicts.get(path);
    const entry = await this.#files.inspect(path);
    // Docker copies a symbolic link as a link. If the context has the link's target, the target is judged by itself.
    const isPlainFile = entry?.kind === 'file' && normalizeMountPath(entry.realPath) === path;
    const start = isPlainFile ? entry.readStart?.(SEARCHED_BYTES) : undefined;
    const verdict = start && classifySecret(file, start);
    this.#verdicts.set(path, verdict);
    return verdict;
  }

  /**
   * Asks Git about the context, or about the submodule or other repository in the context that has a folder.
   * `prefix` is the folder's path as Git's answer spells it.
   */
  async #askGit({ realPath }: ContextFolder, folder: string) {
    const path = normalizeMountPath(posix.join(realPath, folder));
    let top = path;
    while (pathBelow(realPath, top) && !(await this.#inspect(top))?.names?.includes('.git')) top = posix.dirname(top);
    const answer = this.#repositories.get(top) ?? this.#inspect(top).then((one) => one?.git?.(this.#files.folder));
    this.#repositories.set(top, answer);
    return { prefix: pathBelow(top, path) ?? folder, git: await answer };
  }

  #inspect(path: string): Promise<LocalEntry | undefined> {
    return this.#entries.getOrInsertComputed(path, () => this.#files.inspect(path));
  }
}

const folderOf = (file: string): string => posix.parse(file).dir;

/** Lists the folders in or below which Git tracks more than a placeholder such as `.gitkeep`. */
function listTrackedFolders({ tracked }: GitFacts): ReadonlySet<string> {
  const folders = new Set<string>();
  for (const path of tracked.keys().filter((one) => !isPlaceholder(one))) {
    for (let folder = folderOf(path); !folders.has(folder); folder = folderOf(folder)) folders.add(folder);
  }
  return folders;
}

/** macOS may list an accent as a character of its own, while Git joins the accent with its letter. */
function tracks(git: GitFacts | undefined, path: string): boolean {
  return git !== undefined && (git.tracked.has(path) || git.tracked.has(path.normalize()));
}

function mayGetFilesFrom({ taken, mounted, ignoreFile }: ContextFolder, folder: string): boolean {
  return [...taken, ...mounted].some(({ from }) => mayMatchBelow(from, folder)) && !ignoreFile.ignoresAllIn(folder);
}
