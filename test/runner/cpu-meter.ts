import { mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseLayout } from '../../lab/machines/real/cgroups.ts';
import { cgroupName } from '../../lab/machines/real/names.ts';
import type { Cost } from './messages.ts';

type CpuTime = Pick<Cost, 'cpuSeconds' | 'machineSeconds'>;

/**
 * Measures the CPU time of a batch and its machines with cgroups. The times of the process itself don't serve: they have
 * only a part of a machine's time, and only after the machine has ended.
 */
export class CpuMeter implements Disposable {
  readonly #root: string;
  readonly #version: 1 | 2;
  readonly #pid: number;
  readonly #own: string;
  /** The last reading of each cgroup, in seconds. */
  readonly #seen = new Map<string, number>();
  #untaken = { cpuSeconds: 0, machineSeconds: 0 };

  private constructor(root: string, version: 1 | 2, pid: number) {
    this.#root = root;
    this.#version = version;
    this.#pid = pid;
    this.#own = join(root, cgroupName(`batch-${pid}`));
    mkdirSync(this.#own, { recursive: true });
    writeFileSync(join(this.#own, 'cgroup.procs'), `${pid}`);
  }

  /** `undefined` where we can't create cgroups, and so no machines either. */
  static start(pid: number): CpuMeter | undefined {
    return unless(['ENOENT', 'EACCES', 'EPERM', 'EROFS'], () => {
      const layout = parseLayout(readFileSync('/proc/self/mountinfo', 'utf8'));
      const root =
        layout.version === 2 ? layout : layout.hierarchies.find(({ options }) => /\bcpuacct\b/.test(options));
      return root && new CpuMeter(root.path, layout.version, pid);
    });
  }

  /** Call this often, because a lab removes its cgroup at its end. Tests end its name with the id of their process. */
  read(): void {
    for (const name of readdirSync(this.#root)) {
      if (!name.startsWith(cgroupName('')) || !name.endsWith(`-${this.#pid}`)) continue;
      const path = join(this.#root, name);
      const seconds = unless(['ENOENT', 'ENODEV'], () => this.#secondsOf(path));
      if (seconds === undefined) continue;
      const before = this.#seen.get(path) ?? 0;
      // A lower reading comes from a new lab with the same name.
      const more = seconds < before ? seconds : seconds - before;
      this.#seen.set(path, seconds);
      this.#untaken.cpuSeconds += more;
      if (path !== this.#own) this.#untaken.machineSeconds += more;
    }
  }

  /** The time since the last call. */
  take(): CpuTime {
    this.read();
    const taken = this.#untaken;
    this.#untaken = { cpuSeconds: 0, machineSeconds: 0 };
    return taken;
  }

  [Symbol.dispose](): void {
    // A program that a test has left keeps the cgroup.
    unless(['EBUSY'], () => rmdirSync(this.#own));
  }

  #secondsOf(path: string): number {
    if (this.#version === 1) return Number(readFileSync(join(path, 'cpuacct.usage'), 'utf8')) / 1e9;
    return Number(/^usage_usec (\d+)/m.exec(readFileSync(join(path, 'cpu.stat'), 'utf8'))?.[1]) / 1e6;
  }
}

function unless<T>(codes: readonly string[], work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (error instanceof Error && 'code' in error && codes.includes(String(error.code))) return undefined;
    throw error;
  }
}
