import { hostname } from 'node:os';
import { basename, dirname } from 'node:path';
import { readCheckout } from '../../base/git/checkout.ts';
import { listWithGit, runGit } from '../../base/git/run-git.ts';
import type { GitFacts, LocalEntry } from '../../services/compose/local-files.ts';
import { shortHash } from '../../services/compose/mounts/paths.ts';
import { nameOfGitRemote, type OriginMarks } from '../../services/compose/read/origin.ts';

/**
 * Asks Git which files at a local path it tracks, and which it ignores. Returns `undefined` if Git is missing, if the
 * path is in no repository, or if the repository ignores the whole project.
 */
export async function askGit({ kind, realPath }: LocalEntry, project: string): Promise<GitFacts | undefined> {
  const [cwd, fileName] = kind === 'folder' ? [realPath, ''] : [dirname(realPath), basename(realPath)];
  const [listed, projectIgnoreMatch] = await Promise.all([
    listWithGit(cwd, ['--literal-pathspecs', 'ls-files', '-z', '--stage', '--', fileName || '.']),
    listWithGit(project, ['check-ignore', '-z', '--stdin'], ['./any-project']),
  ]);
  const tracked = new Map(
    listed?.map((line) => {
      const path = fileName === '' ? line.slice(line.indexOf('\t') + 1) : '';
      return [path, line.startsWith('100755') ? 'executable' : 'plain'] as const;
    }),
  );
  if (listed === undefined || (projectIgnoreMatch !== undefined && tracked.size === 0)) return undefined;
  return {
    tracked,
    checkout: () => readCheckout(cwd, fileName),
    async ignored(paths) {
      const relativePaths = paths.map((path) => `./${path || fileName}`);
      const ignoredPaths = new Set(await listWithGit(cwd, ['check-ignore', '-z', '--stdin'], relativePaths));
      return new Set(paths.filter((_, index) => ignoredPaths.has(relativePaths[index] ?? '')));
    },
  };
}

/**
 * Reads what distinguishes this folder's project from other projects, such as its Git remotes and first commits. No
 * remote is contacted.
 */
export async function readOriginMarks(folder: string): Promise<OriginMarks> {
  const lines = async (...words: string[]) => (await runGit(folder, words))?.split('\n').filter(Boolean) ?? [];
  const [[isShallow, path = ''], remotes, roots, ignored] = await Promise.all([
    lines('rev-parse', '--is-shallow-repository', '--show-prefix'),
    lines('config', '--get-regexp', '^remote\\..*\\.url$'),
    lines('rev-list', '--max-parents=0', 'HEAD'),
    lines('check-ignore', './any-project'),
  ]);
  const isEmpty = remotes.length + roots.length === 0;
  if (isShallow === undefined || isEmpty || ignored.length > 0)
    return { computer: shortHash(hostname()), path: shortHash(folder) };
  return {
    path: `/${path}`,
    names: remotes.flatMap((line) => nameOfGitRemote(line.slice(line.indexOf(' ') + 1)) ?? []),
    // The IDs of the repository's root commits, which all clones of a project share. A shallow clone gets an empty
    // list, because Git reports its oldest fetched commit as a root although it is none.
    roots: isShallow === 'true' ? [] : roots.slice(-5).map((commit) => commit.slice(0, 12)),
  };
}

/** The commit of the project in this folder, with `+` if a file that Git knows has changed since. */
export async function readProjectCommit(folder: string): Promise<string | undefined> {
  const [commit, changed, ignored] = await Promise.all([
    runGit(folder, ['rev-parse', '--verify', '--quiet', '--short=7', 'HEAD']),
    runGit(folder, ['--no-optional-locks', 'status', '--porcelain', '--untracked-files=no']),
    runGit(folder, ['check-ignore', './any-project']),
  ]);
  return commit === undefined || ignored !== undefined ? undefined : `${commit.trim()}${changed ? '+' : ''}`;
}

/** Counts the commits from the checkout to a later commit. An unknown commit or another branch has no count. */
export async function countCommitsBehind(folder: string, commit: string): Promise<number | undefined> {
  if (!/^[0-9a-f]+$/.test(commit)) return undefined;
  const counts = await runGit(folder, ['rev-list', '--left-right', '--count', `HEAD...${commit}`, '--']);
  const [ahead, behind] = counts?.trim().split('\t').map(Number) ?? [];
  return ahead === 0 ? behind : undefined;
}
