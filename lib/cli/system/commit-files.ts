/** Shows a project as it is at a commit, without touching the working tree, for `deploy --from`. */

import { existsSync, realpathSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { isAbsolute, join, relative, resolve, sep } from 'node:path';
import { listWithGit, runGit, runGitForResult } from '../../base/git/run-git.ts';
import { readIfPresent } from '../../base/read-if-present.ts';
import { compareText } from '../../base/text/text-order.ts';
import type { LocalEntry, LocalFiles } from '../../services/compose/local-files.ts';
import { isOfProgram, looksSecret } from '../../services/compose/mounts/hints.ts';
import { createLocalInspector } from './inspect-local.ts';

/** Reads the usual paths of a project, but finds the commit's version of each tracked file there. */
export interface CommitFiles extends Pick<LocalFiles, 'read' | 'inspect'>, AsyncDisposable {
  /** A temporary checkout of the commit. */
  readonly checkout: string;
}

export type CommitFailure = 'noRepository' | 'noCommit' | 'noCheckout';

const succeeds = async (folder: string, ...words: string[]) =>
  (await runGitForResult(folder, words, [])).exitCode === 0;

/** Checks a commit out into a temporary folder, after fetching it if the repository of the working directory lacks it. */
export async function openCommitFiles(commitId: string): Promise<CommitFiles | CommitFailure> {
  const above = await runGit('.', ['rev-parse', '--show-cdup']);
  if (above === undefined) return 'noRepository';
  const top = resolve(above.trim());
  if (!/^[0-9a-f]+$/.test(commitId) || !(await fetchIfMissing(top, commitId))) return 'noCommit';
  const temporary = realpathSync.native(await mkdtemp(join(tmpdir(), 'everswarm-commit-')));
  const checkout = join(temporary, 'project');
  const remove = async () => {
    await runGit(top, ['worktree', 'remove', '--force', '--force', checkout]);
    await rm(temporary, { recursive: true, force: true });
  };
  // The project's hooks must not run, and a sparse checkout would lack tracked files.
  const settings = ['-c', `core.hooksPath=${join(temporary, 'no-hooks')}`, '-c', 'core.sparseCheckout=false'];
  const isComplete =
    (await succeeds(top, ...settings, 'worktree', 'add', '--detach', checkout, commitId)) &&
    (!existsSync(join(checkout, '.gitmodules')) ||
      (await succeeds(checkout, ...settings, 'submodule', 'update', '--init', '--recursive')));
  if (!isComplete) {
    await remove();
    return 'noCheckout';
  }
  const tracked = new Set(await listWithGit(top, ['ls-files', '-z', '--recurse-submodules']));
  return { ...createCommitReader({ top, checkout, tracked }), checkout, [Symbol.asyncDispose]: remove };
}

/** Asks each remote for the commit itself, and then for its branches, because some servers refuse the former. */
async function fetchIfMissing(top: string, commitId: string): Promise<boolean> {
  const hasCommit = () => succeeds(top, 'cat-file', '-e', `${commitId}^{commit}`);
  if (await hasCommit()) return true;
  const remotes = (await runGit(top, ['remote']))?.split('\n').filter(Boolean) ?? [];
  for (const wanted of [commitId, 'refs/heads/*:refs/everswarm/fetched/*']) {
    for (const remote of remotes) {
      await runGit(top, ['fetch', '--quiet', '--no-tags', '--', remote, wanted.replace(/^refs/, '+refs')]);
      if (await hasCommit()) return true;
    }
  }
  return false;
}

interface Checkouts {
  readonly top: string;
  readonly checkout: string;
  /** The files that Git tracks in the working tree, by their paths from `top`. */
  readonly tracked: ReadonlySet<string>;
}

/** Matches the untracked files that say how to deploy, and so count even if `.gitignore` lacks them. */
const SETTINGS_FILE = /(^|[/.])env($|[.-][^/]*$)|(^|\/)(cdk\.json|swarm\.yaml)$/;

function createCommitReader({ top, checkout, tracked }: Checkouts): Pick<LocalFiles, 'read' | 'inspect'> {
  const inspect = createLocalInspector();
  const nameOf = (path: string, folder = top): string | undefined => {
    const name = relative(folder, resolve(path)).split(sep).join('/');
    return isAbsolute(name) || /^(\.\.|\.git)(\/|$)/.test(name) ? undefined : name;
  };
  const inCheckout = (path: string): string => {
    const name = nameOf(path);
    return name === undefined ? path : join(checkout, name);
  };
  // Git's answers are remembered, because a mounted folder is first listed, and then each of its files is read.
  const answers = new Map<string, boolean>();
  const listIgnored = async (names: readonly string[]): Promise<ReadonlySet<string>> => {
    const unknown = names.filter((name) => !answers.has(name));
    const words = ['check-ignore', '-z', '--stdin', '--no-index'];
    const ignored = new Set(unknown.length === 0 ? [] : await listWithGit(checkout, words, unknown));
    for (const name of unknown) answers.set(name, ignored.has(name));
    return new Set(names.filter((name) => answers.get(name)));
  };

  /** Of the working tree, only the secrets and the files that Git ignores count, because no commit can have those. */
  const selectLocal = async (names: readonly string[]): Promise<readonly string[]> => {
    const candidates = names.filter((name) => !tracked.has(name) && existsSync(join(top, name)));
    if (candidates.length === 0) return [];
    const entries = await Promise.all(candidates.map((name) => inspect(join(top, name))));
    const asked = candidates.map((name, index) => (entries[index]?.kind === 'folder' ? `${name}/` : name));
    const ignored = await listIgnored(asked);
    const isKept = async (name: string, index: number): Promise<boolean> => {
      if (ignored.has(asked[index] ?? '') || SETTINGS_FILE.test(name)) return true;
      const { kind, names: inner = [] } = entries[index] ?? {};
      if (kind === 'folder') return (await selectLocal(inner.map((one) => `${name}/${one}`))).length > 0;
      return looksSecret(name, new Uint8Array()) && !isOfProgram(name);
    };
    const verdicts = await Promise.all(candidates.map(isKept));
    return candidates.filter((_, index) => verdicts[index]);
  };

  const withLocalNames = async (name: string, committed: LocalEntry | undefined, local: LocalEntry | undefined) => {
    const prefix = name === '' ? '' : `${name}/`;
    const extra = (local?.names ?? []).filter((one) => !committed?.names?.includes(one) && one !== '.git');
    const kept = (await selectLocal(extra.map((one) => prefix + one))).map((one) => one.slice(prefix.length));
    const folders = (local?.folders ?? []).filter((one) => kept.includes(one) || prefix + one === '.git');
    return {
      names: [...(committed?.names ?? []), ...kept].sort(compareText),
      folders: [...(committed?.folders ?? []), ...folders].sort(compareText),
    };
  };

  return {
    async read(path) {
      const name = nameOf(path);
      if (name === undefined) return await readIfPresent(path);
      if (existsSync(inCheckout(path))) return await readIfPresent(inCheckout(path));
      return (await selectLocal([name])).length > 0 ? await readIfPresent(path) : undefined;
    },
    async inspect(path) {
      const name = nameOf(path);
      const local = await inspect(path);
      if (name === undefined) return local;
      const committed = await inspect(inCheckout(path));
      if (committed === undefined) {
        if (local === undefined || (await selectLocal([name])).length === 0) return undefined;
        const git: LocalEntry['git'] = async (project) => {
          const facts = await local.git?.(project);
          return facts && { ignored: facts.ignored, tracked: new Map() };
        };
        return { ...local, git, ...(local.kind === 'folder' && (await withLocalNames(name, undefined, local))) };
      }
      const realName = nameOf(committed.realPath, checkout);
      return {
        ...committed,
        ...(committed.kind === 'folder' && (await withLocalNames(name, committed, local))),
        realPath: realName === undefined ? committed.realPath : join(top, realName),
        git: async (project) => committed.git?.(inCheckout(project)),
      };
    },
  };
}
