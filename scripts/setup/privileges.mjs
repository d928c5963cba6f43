// @ts-check
// Asks whether the kernel lets this process build machines. No code of the lab or the product takes part, so none of
// their faults can pass for a limit of the computer.
import { spawnSync } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { addSystemPrograms } from './programs.mjs';

/** With this variable, which `.ci/run` sets, whatever the computer lacks is an error instead of a reason to do less. */
export const NO_FALLBACK_VARIABLE = 'EVERSWARM_NO_FALLBACK';

export function mayFallBack() {
  return !process.env[NO_FALLBACK_VARIABLE];
}

/** @returns {string | undefined} the end of the sentence "Real machines need …", if this process lacks something */
export function findMissingPrivilege() {
  if (process.platform !== 'linux') return `Linux, not ${process.platform}`;
  if (process.getuid?.() !== 0) return 'root';
  addSystemPrograms();
  const namespaces = ['--mount', '--net', '--pid', '--ipc', '--uts', '--cgroup', '--fork', '--mount-proc'];
  if (spawnSync('unshare', [...namespaces, 'true']).status !== 0) {
    return 'the right to create namespaces, which root lacks here';
  }
  try {
    closeSync(openSync('/dev/loop-control', 'r+'));
    return undefined;
  } catch {
    return "loop devices, and /dev/loop-control can't be opened here";
  }
}
