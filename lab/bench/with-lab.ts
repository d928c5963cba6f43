import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Progress } from '../demo/progress.ts';
import { type Lab, type LabOptions, startLab } from '../lab.ts';
import type { DockerRelease } from '../machines/image/recipe.ts';
import { findUnmetNeed } from '../machines/real/requirements.ts';
import { DEFAULT_PACE, PACES, type Pace } from '../region/paces.ts';
import { defaultStateDirectory } from '../state.ts';

interface BenchLabOptions extends Pick<LabOptions, 'name' | 'settings'> {
  readonly docker: DockerRelease;
  readonly pace?: Pace;
  /** @default 'real' */
  readonly fleet?: LabOptions['fleet'];
}

/**
 * Runs a benchmark in a new lab, and ends the process. An error or an interruption gives the exit code 1.
 * The benchmark gets a folder for its files, and the lab.
 */
export async function withLab(
  { name, docker, pace = DEFAULT_PACE, fleet = 'real', settings }: BenchLabOptions,
  progress: Pick<Progress, 'say'>,
  benchmark: (directory: string, lab: Lab) => Promise<void>,
): Promise<never> {
  const need = fleet === 'real' ? findUnmetNeed() : undefined;
  if (need !== undefined) throw new Error(`The benchmark needs real machines, which need ${need}.`);
  const directory = await mkdtemp(join(tmpdir(), 'everswarm-bench-'));
  const stateDirectory = defaultStateDirectory(name);
  const ended = interrupted();
  const lab = await startLab({
    name,
    fleet,
    docker,
    stateDirectory,
    settings: { ...PACES[pace], ...settings },
    progress: () => {},
    functionConcurrency: 2,
  });
  try {
    await Promise.race([benchmark(directory, lab), ended]);
  } catch (error) {
    progress.say(error instanceof Error ? error.message : String(error));
    process.exitCode = 1;
  } finally {
    await lab.stop();
    for (const path of [directory, stateDirectory]) await rm(path, { recursive: true, force: true });
  }
  // Exit now, because an interrupted benchmark may still wait for something.
  process.exit();
}

/** Rejects when the process gets a signal to end. */
function interrupted(): Promise<never> {
  return new Promise((_resolve, reject) => {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
      process.once(signal, () => reject(new Error(`Interrupted by ${signal}. Removing the lab.`)));
  });
}
