import { type ChildProcess, spawn } from 'node:child_process';
import { mkdir, open } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { DaemonMessage } from '../daemon.ts';
import type { DockerRelease } from '../machines/image/recipe.ts';
import { findUnmetNeed } from '../machines/real/requirements.ts';
import type { Pace } from '../region/paces.ts';
import { livenessOf } from '../running.ts';
import { canRunRealMachines, defaultStateDirectory, readState } from '../state.ts';
import { shareTurn, takeTurn } from '../turns.ts';
import { takeDown } from './down.ts';
import { exportLines, type LabAccess } from './environment.ts';
import type { Output } from './output.ts';
import { CommandError } from './usage-error.ts';

export interface UpOptions {
  readonly name: string;
  readonly port: string;
  readonly simulated: boolean;
  /** Which Docker real machines run. */
  readonly docker: DockerRelease;
  readonly pace: Pace;
}

/** Starts a lab in the background and waits until it is ready. Keeps a lab that is running. */
export async function up(options: UpOptions, output: Output): Promise<void> {
  const { name } = options;
  const stateDirectory = defaultStateDirectory(name);
  using _turn = await takeTurn(stateDirectory, output.note);
  const state = await readState(stateDirectory);
  const liveness = state === undefined ? 'gone' : await livenessOf(state);
  if (state !== undefined && liveness === 'answers') {
    output.line(`Lab "${name}" is already running, with ${state.fleet} machines.`);
    return;
  }
  const simulated = options.simulated || !canRunRealMachines();
  output.line(firstLine(options));
  if (options.pace === 'ec2') output.line('EC2 takes as long as published for AWS (--pace ec2).');
  if (state !== undefined) {
    output.note('Cleaning up after a lab that crashed:');
    await takeDown(name, output);
  }
  await startDaemon({ ...options, simulated }, stateDirectory, output);
  output.line(`Lab "${name}" is ready.`);
}

function firstLine({ simulated }: UpOptions): string {
  if (simulated) return 'Using simulated machines (--simulated): an in-memory Swarm replaces Docker.';
  if (canRunRealMachines()) return 'Using real machines: each runs its own systemd and Docker Engine.';
  return `Using simulated machines, because real ones need ${findUnmetNeed()}: an in-memory Swarm replaces Docker.`;
}

async function startDaemon(options: UpOptions, stateDirectory: string, output: Output): Promise<void> {
  await mkdir(stateDirectory, { recursive: true });
  const logPath = join(stateDirectory, 'daemon.log');
  const log = await open(logPath, 'w');
  const child = spawn(process.execPath, [DAEMON, ...daemonArguments(options, stateDirectory)], {
    detached: true,
    cwd: '/',
    stdio: ['ignore', log.fd, log.fd, 'ipc'],
  });
  if (child.pid !== undefined) shareTurn(stateDirectory, child.pid);
  await log.close();
  const began = performance.now();
  const elapsed = (): string => `${((performance.now() - began) / 1000).toFixed(1)} s`.padStart(8);
  try {
    await untilReady(child, (line) => output.note(`${elapsed()}  ${line}`));
  } catch (error) {
    throw new CommandError(`${error instanceof Error ? error.message : String(error)}\nSee its log: ${logPath}`);
  } finally {
    if (child.connected) child.disconnect();
    child.unref();
  }
}

function untilReady(child: ChildProcess, progress: (line: string) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('exit', (code, signal) =>
      reject(new Error(`The lab's process exited with ${signal ?? code} before the lab was ready.`)),
    );
    child.on('message', (message: DaemonMessage) => {
      if (message.kind === 'progress') progress(message.line);
      else if (message.kind === 'ready') resolve();
      else reject(new Error(message.message));
    });
  });
}

function daemonArguments(options: UpOptions, stateDirectory: string): string[] {
  const { name, port, simulated, docker, pace } = options;
  const wanted = ['--name', name, '--port', port, '--state', stateDirectory, '--docker', docker, '--pace', pace];
  return simulated ? [...wanted, '--simulated'] : wanted;
}

/** Prints how to point other tools at the lab. */
export function printUse(lab: LabAccess, output: Output): void {
  output.line('');
  output.line('Point the AWS CLI, an SDK or npx cdk at the lab:');
  for (const line of exportLines(lab)) output.line(`  ${line}`);
  output.line('');
  output.line('Then: npm run lab -- deploy | ps | kill <instance> | shell <instance> | logs <function> | down');
}

const DAEMON = fileURLToPath(new URL('../daemon.ts', import.meta.url));
