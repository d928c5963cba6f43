/** Decides whether this computer can run real machines. It asks only the computer, and never tries to start a machine. */
import { constants, existsSync, readFileSync, statfsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describePackages, findMissingPackages } from '../../../scripts/setup/package-list.mjs';
import { findMissingPrivilege, mayFallBack, NO_FALLBACK_VARIABLE } from '../../../scripts/setup/privileges.mjs';
import { mayAccess } from '../../../scripts/setup/programs.mjs';
import { cgroupRoots, parseLayout } from './cgroups.ts';
import { findMissingModules } from './kernel-modules.ts';

/** Has the disks of root's labs. */
export const SHARED_STATE_DIRECTORY = '/var/lib/everswarm-lab';
/** The type of an overlay in statfs(2). */
const OVERLAY = 0x794c7630;

/** Real machines can't run on this host. */
export class HostUnfitError extends Error {
  readonly code = 'HostUnfit';
  constructor(need: string, remedy: string) {
    super(`real machines need ${need}. ${remedy}`);
    this.name = 'HostUnfitError';
  }
}

function nearestExisting(path: string): string {
  return existsSync(path) ? path : nearestExisting(dirname(path));
}

export function mayWriteSharedState(): boolean {
  return process.getuid?.() === 0 && mayAccess(nearestExisting(SHARED_STATE_DIRECTORY), constants.W_OK);
}

function mayCreateCgroups(): boolean {
  const layout = parseLayout(readFileSync('/proc/self/mountinfo', 'utf8'));
  const roots = cgroupRoots(layout);
  // A container's own tree is not the true root, and can't hand its controllers down while it has processes.
  const isOccupied = (root: string) =>
    layout.version === 2 &&
    existsSync(join(root, 'cgroup.type')) &&
    readFileSync(join(root, 'cgroup.procs')).length > 0;
  return roots.length > 0 && roots.every((root) => mayAccess(root, constants.W_OK) && !isOccupied(root));
}

function examineHost(): string | undefined {
  const privilege = findMissingPrivilege();
  if (privilege !== undefined) return privilege;
  if (!mayCreateCgroups()) return 'to create cgroups, which a container allows only with --cgroupns=host';
  if (!mayWriteSharedState() || statfsSync(nearestExisting(SHARED_STATE_DIRECTORY)).type === OVERLAY) {
    return `${SHARED_STATE_DIRECTORY} on a writable disk or volume that is no overlay`;
  }
  const packages = findMissingPackages('machines');
  if (packages.length > 0) return describePackages(packages);
  const modules = findMissingModules();
  return modules.length > 0 ? `a kernel with ${modules.join(', ')}` : undefined;
}

let examined: { readonly need: string | undefined } | undefined;

/**
 * Returns the end of the sentence "Real machines need …", or `undefined` if they can run.
 * @throws HostUnfitError if they can't, and simulated machines must not take their place
 */
export function findUnmetNeed(): string | undefined {
  examined ??= { need: examineHost() };
  if (examined.need === undefined || mayFallBack()) return examined.need;
  throw new HostUnfitError(examined.need, `${NO_FALLBACK_VARIABLE} is set, so simulated ones don't take their place.`);
}

/** @throws HostUnfitError */
export function checkHost(): void {
  const need = findUnmetNeed();
  if (need !== undefined) throw new HostUnfitError(need, 'Provide that, or use simulated ones.');
}
