import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { NETNS_DIRECTORY } from '../../lab/machines/real/names.ts';
import { procFile, signal } from '../../lab/machines/real/processes.ts';

/** So long may programs clean up. mmdebstrap needs that, or it leaves mounts in the machine image. */
const GRACE_MS = 30_000;

/** Ends a process and all that it has started. */
export async function endWithDescendants(pid: number): Promise<void> {
  const family = new Set([pid]);
  const first = await listProcesses();
  for (const member of family) for (const each of first) if (each.parent === member) family.add(each.pid);
  for (const member of family) signal(member, 'SIGTERM');
  const left = async () => (await listProcesses()).filter((each) => family.has(each.pid));
  const end = performance.now() + GRACE_MS;
  while ((await left()).length > 0 && performance.now() < end) await sleep(200);
  for (const each of await left()) signal(each.pid, 'SIGKILL');
}

/** Lists all processes but those that have ended. A minimal Linux has no `ps`, and a Mac has no `/proc`. */
async function listProcesses(): Promise<readonly { readonly pid: number; readonly parent: number }[]> {
  const table = existsSync('/proc/self/stat')
    ? await readProcessTable()
    : execFileSync('ps', ['-A', '-o', 'pid=,state=,ppid='], { encoding: 'utf8' });
  return [...table.matchAll(/^ *(\d+) +[^Z ]\S* +(\d+)/gm)].map(([, pid, parent]) => ({
    pid: Number(pid),
    parent: Number(parent),
  }));
}

/** Returns a line for each process, which begins with its id, its state and its parent's id (proc_pid_stat(5)). */
async function readProcessTable(): Promise<string> {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  const lines = await Promise.all(pids.map((pid) => procFile(pid, 'stat')));
  return lines.map((line = '') => line.replace(/\(.*\)/s, '')).join('');
}

/** Removes the labs that a process has left. Tests end the name of each lab with the id of their process. */
export async function removeLabsOf(pid: number, line: (text: string) => void): Promise<void> {
  // Loaded late, because most runs leave nothing.
  const { defaultStateDirectory } = await import('../../lab/state.ts');
  const list = (directory: string) => (existsSync(directory) ? readdirSync(directory) : []);
  const withNetwork = list(NETNS_DIRECTORY).flatMap((name) => /^everswarm-(.+)-vpc$/.exec(name)?.[1] ?? []);
  for (const name of new Set([...withNetwork, ...list(dirname(defaultStateDirectory('any')))])) {
    if (!name.endsWith(`-${pid}`)) continue;
    const { takeDown } = await import('../../lab/cli/down.ts');
    await takeDown(name, { line, note: line });
  }
}
