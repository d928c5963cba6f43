import { execFile } from 'node:child_process';

/** Runs Git with `-z`, and returns the items of its output. Returns `undefined` if Git fails silently or is missing. */
export async function listWithGit(
  cwd: string,
  words: readonly string[],
  input: readonly string[] = [],
): Promise<string[] | undefined> {
  return (await runGit(cwd, words, input))?.split('\0').slice(0, -1);
}

export async function runGit(
  cwd: string,
  words: readonly string[],
  input: readonly string[] = [],
): Promise<string | undefined> {
  const { output, exitCode } = await runGitForResult(cwd, words, input);
  return exitCode !== 0 && output === '' ? undefined : output;
}

/** Runs Git, and returns its output with its exit code, which is `undefined` if Git is missing or was killed. */
export function runGitForResult(
  cwd: string,
  words: readonly string[],
  input: readonly string[],
): Promise<{ readonly output: string; readonly exitCode: number | undefined }> {
  return new Promise((resolve) => {
    // Git's setting `core.fsmonitor` is switched off, because a repository's own configuration could name any program
    // there, and Git would run that program.
    const args = ['-c', 'core.fsmonitor=false', ...words];
    const child = execFile('git', args, { cwd, maxBuffer: 1 << 28 }, (error, output) => {
      const code = error === null ? 0 : error.code;
      resolve({ output, exitCode: typeof code === 'number' ? code : undefined });
    });
    // Git may exit before it reads its input. The exit code reports that, so the pipe's error is ignored.
    child.stdin?.on('error', () => {});
    child.stdin?.end(input.map((item) => `${item}\0`).join(''));
  });
}
