import { spawn } from 'node:child_process';
import { delimiter, dirname } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { labVariables } from './cli/environment.ts';

const ROOT = fileURLToPath(new URL('..', import.meta.url));

/** The CDK command failed. The message holds its output. */
export class CdkError extends Error {
  readonly code = 'CdkFailed';
  constructor(command: string, exitCode: number | null, said: string) {
    super(`cdk ${command} failed with exit code ${exitCode}:\n${said.trim()}`);
    this.name = 'CdkError';
  }
}

export interface CdkOptions {
  /** The lab's address. `undefined` when the command needs no AWS. */
  readonly endpoint: string | undefined;
  /** @default the lab's first Region */
  readonly region?: string | undefined;
  /** If it has a cdk.json, the CDK synthesises that app first. @default the project's root */
  readonly directory?: string;
  /** Receives each output line, without colours. @default the output is dropped */
  readonly onLine?: (line: string) => void;
}

/**
 * Runs the real CDK command line on this project's app. Only environment variables point it at the lab.
 *
 * @throws CdkError when the command fails
 */
export async function runCdk(args: readonly string[], { endpoint, region, ...options }: CdkOptions): Promise<void> {
  const { AWS_PROFILE: _profile, AWS_SESSION_TOKEN: _token, ...inherited } = process.env;
  const environment = { ...inherited, ...(endpoint === undefined ? {} : labVariables({ endpoint, region })) };
  await runCdkIn(environment, args, options);
}

/**
 * Runs the CDK command line with these environment variables, which say where AWS is and who calls it.
 *
 * @throws CdkError when the command fails; the signal's reason when it aborts
 */
export async function runCdkIn(
  environment: NodeJS.ProcessEnv,
  args: readonly string[],
  {
    directory = ROOT,
    onLine = () => {},
    signal,
  }: Omit<CdkOptions, 'endpoint' | 'region'> & { readonly signal?: AbortSignal | undefined },
): Promise<void> {
  signal?.throwIfAborted();
  const child = spawn(`${ROOT}node_modules/.bin/cdk`, args, {
    cwd: directory,
    // cdk.json starts the app with `node`. This makes it the same Node.js that runs this program.
    env: { ...environment, PATH: [dirname(process.execPath), environment['PATH']].join(delimiter) },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const end = (): void => void child.kill();
  signal?.addEventListener('abort', end);
  const said: string[] = [];
  for (const stream of [child.stdout, child.stderr]) {
    createInterface(stream).on('line', (text) => {
      const line = stripVTControlCharacters(text);
      said.push(line);
      onLine(line);
    });
  }
  const code = await new Promise<number | null>((settle, reject) => {
    child.once('error', reject);
    child.once('close', settle);
  }).finally(() => signal?.removeEventListener('abort', end));
  signal?.throwIfAborted();
  if (code !== 0) throw new CdkError(args[0] ?? '', code, said.join('\n'));
}
