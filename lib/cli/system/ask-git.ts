import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, posix, relative, resolve, sep } from 'node:path';
import { findFolderToAskGit, type GitRepository, openGitRepository } from '../../base/git/repository.ts';
import { listWithGit, runGit } from '../../base/git/run-git.ts';
import { printableLine } from '../../base/text/printable.ts';
import { shortHash } from '../../base/text/text-hash.ts';
import type { GitFacts, LocalEntry } from '../../services/compose/local-files.ts';
import { pathBelow } from '../../services/compose/mounts/paths.ts';
import { nameOfGitRemote, type OriginMarks } from '../../services/compose/read/origin.ts';
import type { CommitDetails } from '../../services/model/options.ts';

/**
 * Asks Git which files at a local path it tracks, and which it ignores. Returns `undefined` if Git is missing, if the
 * path is in no repository, or if the repository ignores the whole project.
 */
export type AskGit = (entry: LocalEntry, project: string) => Promise<GitFacts | undefined>;

/** Creates an `AskGit` that lists the tracked files of each repository only once, so it doesn't see a later `git add`. */
export function createAskGit(): AskGit {
  const repositories = new Map<string, GitRepository>();
  const ignoredProjects = new Map<string, Promise<boolean>>();
  return async ({ kind, realPath }, project) => {
    const top = findFolderToAskGit(kind === 'folder' ? realPath : dirname(realPath), project);
    const repository = repositories.getOrInsertComputed(top, openGitRepository);
    const [all, isProjectIgnored] = await Promise.all([
      repository.listTracked(),
      ignoredProjects.getOrInsertComputed(project, ignoresNewFiles),
    ]);
    if (all === undefined) return undefined;

    const path = spellAsGit(relative(top, realPath).split(sep).join('/'), all);
    const tracked = selectBelow(all, path, kind);
    if (isProjectIgnored && tracked.size === 0) return undefined;
    return {
      tracked,
      checkout: async () => selectBelow(await repository.readCheckout(path), path, kind),
      async ignored(paths) {
        const fromTop = (inner: string) => (inner === '' ? path : posix.join(path, inner));
        const ignored = await repository.listIgnored(paths.map(fromTop));
        return new Set(paths.filter((inner) => ignored.has(fromTop(inner))));
      },
    };
  };
}

async function ignoresNewFiles(folder: string): Promise<boolean> {
  return (await runGit(folder, ['check-ignore', './any-project'])) !== undefined;
}

/**
 * Whether the surrounding repository, such as one of dotfiles, ignores the whole project. Git must also track no file
 * in the folder, because a project's own `.gitignore` may begin with `*` and then list what to track.
 */
async function isIgnoredProject(folder: string): Promise<boolean> {
  return (await ignoresNewFiles(folder)) && !(await runGit(folder, ['ls-files']));
}

/** A Mac's disk may store `ü` as two characters, while Git stores it as one (`core.precomposeUnicode`). */
function spellAsGit(path: string, tracked: ReadonlyMap<string, unknown>): string {
  const composed = path.normalize('NFC');
  if (process.platform !== 'darwin' || composed === path) return path;
  return selectBelow(tracked, path, 'folder').size > 0 ? path : composed;
}

/** Selects the entries of one file or folder, by their paths below it. The path of a single file is then empty. */
function selectBelow<T>(all: ReadonlyMap<string, T>, top: string, kind: LocalEntry['kind']): ReadonlyMap<string, T> {
  if (top === '') return all;
  const selected = new Map<string, T>();
  for (const path of kind === 'folder' ? all.keys() : [top]) {
    const [rest, value] = [pathBelow(top, path), all.get(path)];
    if (rest !== undefined && value !== undefined) selected.set(rest, value);
  }
  return selected;
}

/**
 * Reads what distinguishes this folder's project from other projects, such as its Git remotes and first commits. No
 * remote is contacted.
 */
export async function readOriginMarks(folder: string): Promise<OriginMarks> {
  const lines = async (...words: string[]) => (await runGit(folder, words))?.split('\n').filter(Boolean) ?? [];
  const [[isShallow, path = ''], remotes, roots, isIgnored] = await Promise.all([
    lines('rev-parse', '--is-shallow-repository', '--show-prefix'),
    lines('config', '--get-regexp', '^remote\\..*\\.url$'),
    lines('rev-list', '--max-parents=0', 'HEAD'),
    isIgnoredProject(folder),
  ]);
  const isEmpty = remotes.length + roots.length === 0;
  if (isShallow === undefined || isEmpty || isIgnored)
    return { computer: shortHash(hostname()), path: shortHash(folder) };
  return {
    path: `/${path}`,
    names: remotes.flatMap((line) => nameOfGitRemote(line.slice(line.indexOf(' ') + 1)) ?? []),
    // The IDs of the repository's root commits, which all clones of a project share. A shallow clone gets an empty
    // list, because Git reports its oldest fetched commit as a root although it is none.
    roots: isShallow === 'true' ? [] : roots.slice(-5).map((commit) => commit.slice(0, 12)),
  };
}

/** Reads the `user.email` that Git uses in a folder, which need not exist yet. Without Git, there is no address. */
export function readGitEmail(folder: string, env: NodeJS.ProcessEnv): Promise<string | undefined> {
  if (!existsSync(folder) && folder !== dirname(folder)) return readGitEmail(dirname(folder), env);
  return new Promise((resolve) => {
    execFile('git', ['config', 'user.email'], { cwd: folder, env }, (_error, output) =>
      resolve(output.trim() || undefined),
    );
  });
}

/** The commit of the project in this folder, with `+` if a file that Git knows has changed since. */
export async function readProjectCommit(folder: string): Promise<string | undefined> {
  const [commit, changed, isIgnored] = await Promise.all([
    runGit(folder, ['rev-parse', '--verify', '--quiet', '--short=7', 'HEAD']),
    runGit(folder, ['--no-optional-locks', 'status', '--porcelain', '--untracked-files=no']),
    isIgnoredProject(folder),
  ]);
  return commit === undefined || isIgnored ? undefined : `${commit.trim()}${changed ? '+' : ''}`;
}

/** Counts the commits from the checkout to a later commit. An unknown commit or another branch has no count. */
export async function countCommitsBehind(folder: string, commit: string): Promise<number | undefined> {
  if (!/^[0-9a-f]+$/.test(commit)) return undefined;
  const counts = await runGit(folder, ['rev-list', '--left-right', '--count', `HEAD...${commit}`, '--']);
  const [ahead, behind] = counts?.trim().split('\t').map(Number) ?? [];
  return ahead === 0 ? behind : undefined;
}

/** How many commits before a release's commit are recorded, for checkouts that have not fetched that commit yet. */
const MAX_ANCESTORS = 30;

/** Lists the short IDs of the commits before the checkout's. The raw format names a parent even in a shallow clone. */
export async function listAncestors(folder: string): Promise<readonly string[]> {
  const log = await runGit(folder, [
    'log',
    '--pretty=raw',
    '--no-show-signature',
    `--max-count=${MAX_ANCESTORS}`,
    'HEAD',
    '--',
  ]);
  return [...new Set(log?.match(/(?<=^parent )[0-9a-f]{7}/gm))];
}

/** The longest subject of a commit that a release stores, because each request for the releases returns it. */
const MAX_SUBJECT_LENGTH = 100;

/** Reads what a release stores about its commit, beside the short ID. @param commit as `readProjectCommit` returns it */
export async function readCommitDetails(folder: string, commit: string): Promise<CommitDetails | undefined> {
  const [log, untracked = []] = await Promise.all([
    runGit(folder, ['log', '-1', '--no-show-signature', '--format=%H %s', `${commit.replace('+', '')}^{commit}`, '--']),
    listWithGit(folder, ['ls-files', '-z', '--others', '--exclude-standard', ':/']),
  ]);
  const [, id, subject = ''] = /^([0-9a-f]+) (.*)/s.exec(log?.trimStart() ?? '') ?? [];
  if (id === undefined) return undefined;
  return {
    id,
    subject: [...printableLine(subject.trim())].slice(0, MAX_SUBJECT_LENGTH).join(''),
    untracked: untracked.map((path) => resolve(folder, path)),
  };
}
