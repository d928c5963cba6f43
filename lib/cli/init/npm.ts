import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { InitError } from './init-error.ts';

export type ProcessVariables = Readonly<Record<string, string | undefined>>;

/** The variables in which `npm run -s` and `npx` pass on their options. They would hide errors or change the folder. */
const INHERITED = /^npm_config_(loglevel|prefix|local_prefix|global|workspaces?)$/i;

/**
 * Runs npm in a folder.
 * @param line npm's arguments. They must be constant, because a shell reads them: npm is a batch file on Windows
 * @throws InitError with the end of npm's output
 */
export async function runNpm(line: string, cwd: string, variables: ProcessVariables): Promise<void> {
  const env = Object.fromEntries(Object.entries(variables).filter(([name]) => !INHERITED.test(name)));
  const child = spawn(`npm ${line} --loglevel=error`, { cwd, env, shell: true, stdio: ['ignore', 'ignore', 'pipe'] });
  const [errorOutput, [code]] = await Promise.all([text(child.stderr), once(child, 'close')]);
  if (code === 0) return;
  const message = [`npm ${line.split(' ', 1)} failed in ${cwd}:`, ...errorOutput.trim().split('\n').slice(-15)].join(
    '\n',
  );
  throw new InitError(message, 'Fix that, and run `everswarm init` again. It keeps what it has written.');
}
