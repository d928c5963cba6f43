import { mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { readIfPresent } from '../lib/base/read-if-present.ts';
import { findUnmetNeed, mayWriteSharedState, SHARED_STATE_DIRECTORY } from './machines/real/requirements.ts';

/** What a running lab writes into its state file, so that other processes find it. */
const LabState = z.object({
  name: z.string(),
  fleet: z.enum(['real', 'simulated']),
  pid: z.number().int(),
  endpoint: z.string(),
  /** @default the first Region */
  region: z.string().optional(),
  /** A file with the authorities that programs must trust to reach services over HTTPS. */
  authorities: z.string().optional(),
  /** A file that lets programs find the lab's domains, when it is their `/etc/resolv.conf`. */
  resolver: z.string().optional(),
  /** A program that builds images for the lab, as `docker` does for AWS. */
  docker: z.string().optional(),
  /** Milliseconds since the epoch. */
  startedAt: z.number(),
});
export type LabState = Readonly<z.infer<typeof LabState>>;

export const DEFAULT_LAB_NAME = 'lab';

/**
 * Returns the directory for a lab's volumes and state file. Root's labs share one directory, because their network
 * namespaces are visible on the whole computer. Other users can run simulated labs only, which stay in the clone.
 */
export function defaultStateDirectory(name: string): string {
  if (mayWriteSharedState()) return join(SHARED_STATE_DIRECTORY, name);
  return fileURLToPath(new URL(`../.lab/${name}`, import.meta.url));
}

export function canRunRealMachines(): boolean {
  return findUnmetNeed() === undefined;
}

export async function writeState(directory: string, state: LabState): Promise<void> {
  await mkdir(directory, { recursive: true });
  // Another process may be reading, so write a new file and rename it.
  await writeFile(`${file(directory)}.new`, JSON.stringify(state), { mode: 0o600 });
  await rename(`${file(directory)}.new`, file(directory));
}

/** `undefined` when no lab was started, or it was stopped. */
export async function readState(directory: string): Promise<LabState | undefined> {
  const bytes = await readIfPresent(file(directory));
  return bytes === undefined ? undefined : LabState.parse(JSON.parse(Buffer.from(bytes).toString('utf8')));
}

export async function removeState(directory: string): Promise<void> {
  await rm(file(directory), { force: true });
}

function file(directory: string): string {
  return join(directory, 'lab.json');
}
