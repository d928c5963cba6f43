import { readdirSync, readFileSync } from 'node:fs';
import { cgroupName } from '../../machines/real/names.ts';

/** A process on a real machine, with its id on this computer. */
export interface MachineProcess {
  readonly pid: number;
  readonly instanceId: string;
}

/** The processes with this name on the machines of a lab, without those whose parent has the same name. */
export function processesNamed(lab: string, name: string): readonly MachineProcess[] {
  const machine = new RegExp(`/${cgroupName(lab)}/(i-[0-9a-f]+)`);
  const named = readdirSync('/proc').flatMap((entry) => {
    const [, command, parent] = /^\d+ \((.*)\) [^Z] (\d+)/.exec(/^\d/.test(entry) ? read(entry, 'stat') : '') ?? [];
    return command === name ? [{ pid: Number(entry), parent: Number(parent) }] : [];
  });
  return named
    .filter(({ parent }) => !named.some(({ pid }) => pid === parent))
    .flatMap(({ pid }) => {
      const instanceId = machine.exec(read(String(pid), 'cgroup'))?.[1];
      return instanceId === undefined ? [] : [{ pid, instanceId }];
    });
}

/** Whether a process has started with this variable, such as `SITE=shop`. */
export function hasVariable({ pid }: MachineProcess, variable: string): boolean {
  return read(String(pid), 'environ').split('\0').includes(variable);
}

/** Empty if the process has ended. */
function read(pid: string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch (error) {
    if (error instanceof Error && 'code' in error && ['ENOENT', 'ESRCH'].includes(String(error.code))) return '';
    throw error;
  }
}
