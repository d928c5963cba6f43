import { spawn } from 'node:child_process';
import type { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { type LabAccess, labVariables, programIn } from './environment.ts';

export const PROGRAM = fileURLToPath(new URL('../../bin/everswarm.ts', import.meta.url));

interface Ended {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

interface Surroundings extends LabAccess {
  /** The folder with the user's files. */
  readonly cwd: string;
  readonly env?: Readonly<Record<string, string>>;
  /** @default the launcher of this clone, which first checks whether a source has changed */
  readonly main?: string;
  /** Standard input. It stays open until this ends. By default, it is /dev/null. */
  readonly input?: Readable;
  /** For a shell, such as `> shop.dump`. @default none */
  readonly redirection?: string | undefined;
  /** Called with all of standard output so far. */
  onOutput?(text: string): void;
  /** The same for standard error. */
  onNotes?(text: string): void;
  /** Kills the program, which then can't clean up. The result is an `AbortError`. */
  readonly signal?: AbortSignal;
}

/** Runs `everswarm` against a lab as a person does. */
export function runEverswarm(words: readonly string[], around: Surroundings): Promise<Ended> {
  const { cwd, env = {}, input, onOutput, onNotes, signal, redirection, main = PROGRAM } = around;
  const shell = redirection === undefined ? [] : ['sh', '-c', `exec "$@" ${redirection}`, 'sh'];
  const [program, ...args] = programIn(around, [...shell, process.execPath, main, ...words]);
  const variables = { ...process.env, ...labVariables(around), ...env };
  const options = { cwd, signal, killSignal: 'SIGKILL', env: variables } as const;
  const child =
    input === undefined
      ? spawn(program, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] })
      : spawn(program, args, options);
  // The program may end before it has read everything.
  if (child.stdin !== null) input?.pipe(child.stdin.on('error', () => {}));
  let [stdout, stderr] = ['', ''];
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    stdout += text;
    onOutput?.(stdout);
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
    onNotes?.(stderr);
  });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => resolve({ code: code ?? -1, stdout, stderr }));
  });
}
