import { dirname } from 'node:path';
import { isLong } from '../tiers.ts';

/** Test files that share a process. It loads their imports only once, which takes seconds. */
export interface Batch {
  /** Its folder, its only file, or the call that gives its files their machines. */
  readonly name: string;
  readonly files: readonly string[];
  /**
   * - `computes`: waits for nothing on the real clock, so it can run on what the others leave of the processors
   * - `waits`, `waits long`: waits for other programs
   * - `lab`: has real machines
   * - `large lab`: has as many as two others, so no other lab runs beside it
   */
  readonly kind: 'computes' | 'waits' | 'waits long' | 'lab' | 'large lab';
}

/** These tests start other programs and mostly wait for them, so each one gets its own process. */
const ALONE = /^test\/(bin|e2e|examples|package)\/|\.long\.test\.ts$/;

/**
 * The folders whose test files share a process, unless `ALONE` matches them. The first pattern that fits a file counts.
 * Only large subfolders get their own process, because starting one costs up to about seven CPU seconds.
 */
const FOLDERS = [
  // These tests start Git thousands of times, and each start costs more in a process that has much memory.
  /^test\/sim\/deploys\/from(?=\/)/,
  /^test\/(sim\/deploys|lab\/permissions)(?=\/)/,
  /^test\/lib\/(aws\/store|controller\/plan|infra\/constructs)(?=\/)/,
  /^test(\/lib)?\/[^/]+(?=\/)/,
];

/** Pure functions, syntheses, and Regions on a virtual clock. DynamoDB Local would start too slowly under `nice`. */
const ONLY_COMPUTES = [
  /^test\/(sim|examples)\//,
  /^test\/lib\/(cluster|controller\/plan|infra\/constructs)\//,
  /^test\/e2e\/(adopt-volumes|secrets)\./,
];

/** In the source of a file that starts real machines. */
const HAS_MACHINES = /\b(unfitHost|unfitForGuests|canRunRealMachines|sharedCluster|sharedSwarm|deployedCluster)\(/;

const LARGE = /^test\/e2e\/(addresses|full)\./;

/** The longest batches begin first, so that no processor is idle at the end. `--verbose` prints the slowest files. */
const FIRST = [
  /^test\/e2e\/(deploy|heal)\./,
  /^test\/e2e\/(ensembles|docker-releases)\./,
  /^test\/sim\/.*\.long\./,
  /^test\/e2e\//,
  /\.long\./,
  /^test\/sim\//,
  /^test\/(bin|templates|lab\/(machines|region)|lib\/(aws\/ssm|controller\/(loop|plan)|infra\/constructs))\//,
];

/** End-to-end files with the same call share their machines. */
const SHARED = /\bsharedCluster\('\w+'\)|\bsharedSwarm(?=\()/;

/** Groups test files into batches, the longest first. `read` returns the source of a file. */
export function batches(files: readonly string[], read: (file: string) => string): readonly Batch[] {
  const groups = Map.groupBy(files, (file) => {
    if (!ALONE.test(file)) return FOLDERS.map((folder) => folder.exec(file)?.[0]).find(Boolean) ?? dirname(file);
    return (file.startsWith('test/e2e/') ? SHARED.exec(read(file))?.[0] : undefined) ?? file;
  });
  const rank = (group: readonly string[]): number =>
    [...FIRST, /^/].findIndex((pattern) => group.some((file) => pattern.test(file)));
  return [...groups]
    .map(([name, group]) => ({ name, files: group, kind: kindOf(group, read) }))
    .toSorted((one, other) => rank(one.files) - rank(other.files));
}

function kindOf(files: readonly string[], read: (file: string) => string): Batch['kind'] {
  if (files.every((file) => ONLY_COMPUTES.some((pattern) => pattern.test(file)))) return 'computes';
  if (files.some((file) => LARGE.test(file))) return 'large lab';
  if (files.some((file) => ALONE.test(file) && HAS_MACHINES.test(read(file)))) return 'lab';
  return files.some(isLong) ? 'waits long' : 'waits';
}
