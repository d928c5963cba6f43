/**
 * Finds the files such as `apps/web/.env.production` that a build gets from this computer, and that Git doesn't track.
 * The folders are searched, and not Git's index, because Docker also copies from submodules and from projects without Git.
 */

import { posix } from 'node:path';
import type { GitFacts, LocalEntry, LocalFiles } from '../local-files.ts';
import { mayMatchBelow } from '../mounts/evidence/ignore-file.ts';
import { normalizeMountPath, pathBelow } from '../mounts/paths.ts';
import { type ContextFolder, isGivenToBuild } from './contexts.ts';

const ENV_FILE_NAME = /^\.env|\.env$/;
const EXAMPLE = /example|sample|template|\.dist$/i;

export const isEnvFileName = (name: string): boolean => ENV_FILE_NAME.test(name) && !EXAMPLE.test(name);

/** Matches the folders in which package managers and other tools keep files that aren't the project's own. */
const FOLDER_OF_TOOL =
  /^(node_modules|bower_components|site-packages|\.(git|venv|tox|yarn|pnpm-store|npm|bundle|cargo|gradle|m2|terraform))$/;
/** Folders that have dependencies only if one of these files lies beside them. `apps/vendor` may well be an app. */
const MANIFESTS_BY_FOLDER: ReadonlyMap<string, readonly string[]> = new Map([
  ['vendor', ['composer.json', 'go.mod', 'Gemfile', 'Cargo.toml']],
  ['deps', ['mix.exs']],
]);

function hasDependencies(name: string, siblings: readonly string[]): boolean {
  return FOLDER_OF_TOOL.test(name) || (MANIFESTS_BY_FOLDER.get(name) ?? []).some((one) => siblings.includes(one));
}

/**
 * Searches build contexts. Builds often share a context, so each folder is listed only once, and each repository is
 * asked only once.
 */
export class ContextSearch {
  readonly #files: LocalFiles;
  readonly #entries = new Map<string, Promise<LocalEntry | undefined>>();
  readonly #repositories = new Map<string, Promise<GitFacts | undefined>>();

  constructor(files: LocalFiles) {
    this.#files = files;
  }

  /** Lists the untracked files of variables that a build gets from a context, by their paths below the context. */
  async listEnvFiles(context: ContextFolder, folder = ''): Promise<readonly string[]> {
    const { names = [], folders = [] } = (await this.#inspect(posix.join(context.realPath, folder))) ?? {};
    const found: string[] = [];
    for (const name of names.filter((one) => isEnvFileName(one) && !folders.includes(one))) {
      const file = posix.join(folder, name);
      if (isGivenToBuild(context, file) && !(await this.isTracked(context, file))) found.push(file);
    }
    for (const name of folders.filter((one) => !hasDependencies(one, names))) {
      const inner = posix.join(folder, name);
      if (mayGetFilesFrom(context, inner)) found.push(...(await this.listEnvFiles(context, inner)));
    }
    return found;
  }

  /** Whether Git tracks a file. @param file the file's path below the context */
  async isTracked(context: ContextFolder, file: string): Promise<boolean> {
    const { pathInFolder, git } = await this.#askGit(context, file);
    // macOS may list an accent as a character of its own, while Git joins the accent with its letter.
    return [pathInFolder, pathInFolder.normalize()].some((path) => git?.tracked.has(path));
  }

  /** Whether a file lies in a Git repository, so that it is known what a fresh clone has. */
  async isInRepository(context: ContextFolder, file: string): Promise<boolean> {
    return (await this.#askGit(context, file)).git !== undefined;
  }

  /** Asks Git about the context, or about the submodule or other repository in the context that has the file. */
  async #askGit({ realPath }: ContextFolder, file: string) {
    const path = posix.join(realPath, file);
    let folder = normalizeMountPath(posix.dirname(path));
    while (pathBelow(realPath, folder) && !(await this.#inspect(folder))?.names?.includes('.git'))
      folder = posix.dirname(folder);
    const answer =
      this.#repositories.get(folder) ?? this.#inspect(folder).then((one) => one?.git?.(this.#files.folder));
    this.#repositories.set(folder, answer);
    return { pathInFolder: pathBelow(folder, path) ?? file, git: await answer };
  }

  #inspect(path: string): Promise<LocalEntry | undefined> {
    const entry = this.#entries.get(path) ?? this.#files.inspect(path);
    this.#entries.set(path, entry);
    return entry;
  }
}

function mayGetFilesFrom({ taken, mounted, ignoreFile }: ContextFolder, folder: string): boolean {
  return [...taken, ...mounted].some(({ from }) => mayMatchBelow(from, folder)) && !ignoreFile.ignoresAllIn(folder);
}
