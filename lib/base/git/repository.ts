/** Asks Git about many paths of one repository with few processes, because each process costs about 10 ms of CPU. */
import { statSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { type CheckedOutFile, createCheckoutReader } from './checkout.ts';
import { listWithGit, runGitForResult } from './run-git.ts';

/** The files that Git tracks, by their paths. */
export type TrackedFiles = ReadonlyMap<string, 'plain' | 'executable'>;

/**
 * Answers questions about the paths below one folder of a repository. All paths are relative to that folder, with
 * forward slashes. Questions that are asked at the same time, as with `Promise.all`, share their processes.
 */
export interface GitRepository {
  /** Lists the tracked files, and remembers the list. Returns `undefined` without Git or a repository. */
  listTracked(): Promise<TrackedFiles | undefined>;
  /** Asks what the checkout has done to the tracked files at or below a path. The answer may have further files. */
  readCheckout(path: string): Promise<ReadonlyMap<string, CheckedOutFile>>;
  /** Asks which of these paths Git ignores. The answer may have further paths. */
  listIgnored(paths: readonly string[]): Promise<ReadonlySet<string>>;
}

export function openGitRepository(folder: string): GitRepository {
  let tracked: Promise<TrackedFiles | undefined> | undefined;
  const listTracked = () => (tracked ??= listTrackedFiles(folder));
  const checkTogether = inBatches((lists: readonly (readonly string[])[]) => checkIgnore(folder, lists.flat()));
  return {
    listTracked,
    readCheckout: inBatches(createCheckoutReader(folder)),
    async listIgnored(paths) {
      // Git never ignores a tracked file.
      const known = await listTracked();
      const untracked = paths.filter((path) => !known?.has(path));
      if (untracked.length === 0) return new Set();
      // Git stops at the first path that it refuses, such as one in a submodule. That must not change the answer to
      // another question, so each question is then asked alone.
      const together = await checkTogether(untracked);
      return (together.isComplete ? together : await checkIgnore(folder, untracked)).ignored;
    },
  };
}

/**
 * Lists the folders from `folder`, which need not exist yet, up to the top of its repository. Returns `undefined`
 * outside a repository. Like Git, the search stays on one file system.
 */
export function listFoldersToRepositoryTop(folder: string): readonly string[] | undefined {
  const folders: string[] = [];
  let device: number | undefined;
  for (let current = folder; current !== folders.at(-1); current = dirname(current)) {
    const currentDevice = statOf(current)?.dev;
    device ??= currentDevice;
    if (currentDevice !== device) break;
    folders.push(current);
    if (statOf(join(current, '.git')) !== undefined) return folders;
  }
  return undefined;
}

/**
 * Finds the folder in which Git is asked about the paths of `folder`: the top of their repository, or the project if
 * that comes first, because the rest of a large repository is of no interest.
 */
export function findFolderToAskGit(folder: string, project: string): string {
  const folders = listFoldersToRepositoryTop(folder);
  // Outside a repository, Git fails in every folder. So Git runs once, in the project's folder, for all paths below it.
  if (folders === undefined) return `${folder}${sep}`.startsWith(`${project}${sep}`) ? project : folder;
  return folders.includes(project) ? project : (folders.at(-1) ?? folder);
}

function statOf(path: string) {
  try {
    return statSync(path);
  } catch (error) {
    // A path that can't be inspected is no repository for Git either.
    if (error instanceof Error && 'code' in error) return undefined;
    throw error;
  }
}

async function listTrackedFiles(folder: string): Promise<TrackedFiles | undefined> {
  const lines = await listWithGit(folder, ['ls-files', '-z', '--stage']);
  const parse = (line: string) =>
    [line.slice(line.indexOf('\t') + 1), line.startsWith('100755') ? 'executable' : 'plain'] as const;
  return lines && new Map(lines.map(parse));
}

async function checkIgnore(folder: string, paths: readonly string[]) {
  // Without `./`, Git would read a leading colon as the start of an option.
  const input = paths.map((path) => `./${path}`);
  const { output, exitCode } = await runGitForResult(folder, ['check-ignore', '-z', '--stdin'], input);
  const listed = output.split('\0').slice(0, -1);
  const ignored: ReadonlySet<string> = new Set(listed.map((path) => path.slice('./'.length)));
  // The exit code 1 means that Git ignores none of the paths.
  return { ignored, isComplete: exitCode === 0 || exitCode === 1 };
}

/** Collects the questions of one turn of the event loop, and gives all of them the result of one call of `answer`. */
function inBatches<Question, Answer>(
  answer: (questions: readonly Question[]) => Promise<Answer>,
): (question: Question) => Promise<Answer> {
  let questions: Question[] = [];
  let pending: Promise<Answer> | undefined;
  async function answerSoon(): Promise<Answer> {
    await setImmediate();
    const batch = questions;
    questions = [];
    pending = undefined;
    return await answer(batch);
  }
  return (question) => {
    questions.push(question);
    pending ??= answerSoon();
    return pending;
  };
}
