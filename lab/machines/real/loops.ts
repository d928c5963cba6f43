import { readdir, readFile, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { run } from './run.ts';
import { until } from './wait.ts';

/** A file shown as a block device. */
export interface LoopDevice {
  /** E.g. `/dev/loop3`. */
  readonly path: string;
  readonly major: number;
  readonly minor: number;
}

export async function openLoop(file: string): Promise<LoopDevice> {
  const path = (await run('losetup', ['--find', '--show', file])).trim();
  const { rdev } = await stat(path);
  // Layout of dev_t: makedev(3).
  return { path, major: (rdev >> 8) & 0xfff, minor: (rdev & 0xff) | ((rdev >> 12) & 0xfff00) };
}

/**
 * Detaches a file's loop devices and waits until the kernel has freed them. The kernel may still be unmounting the file
 * system of a dead machine. A second device for the same file would then damage it.
 * @throws HostTimeoutError if something still has it mounted
 */
export async function closeLoops(file: string): Promise<void> {
  await detachLoops(file);
  await until(`the loop devices of ${file} to become free; it may still be mounted`, 10_000, async () => {
    return (await loopsOf((backing) => backing === file)).length === 0;
  });
}

/** The kernel frees a device only when nothing has it mounted. */
export async function detachLoops(file: string): Promise<void> {
  for (const path of await loopsOf((backing) => backing === file)) await run('losetup', ['--detach', path]);
}

/** Does the work, and tells whether the device's content has stayed the same meanwhile. */
export async function isQuietDuring(loop: LoopDevice, work: () => Promise<unknown>): Promise<boolean> {
  const before = await requestsOf(loop);
  await work();
  const after = await requestsOf(loop);
  return after.open === 0 && after.changes === before.changes;
}

/** Source: Documentation/block/stat.rst in the Linux kernel. */
async function requestsOf({ path }: LoopDevice): Promise<{ changes: number; open: number }> {
  const line = await readFile(`/sys/block/${basename(path)}/stat`, 'utf8');
  const { 4: writes, 8: open, 11: discards } = line.trim().split(/ +/);
  return { changes: Number(writes) + Number(discards), open: Number(open) };
}

/** The backing files of loop devices below a directory, including deleted files. */
export async function backingFilesBelow(directory: string): Promise<string[]> {
  const found: string[] = [];
  await loopsOf((backing) => {
    if (backing.startsWith(`${directory}/`)) found.push(backing);
    return false;
  });
  return found;
}

async function loopsOf(matches: (backingFile: string) => boolean): Promise<string[]> {
  const paths: string[] = [];
  for (const name of await readdir('/sys/block')) {
    if (!name.startsWith('loop')) continue;
    const backing = await backingFile(name);
    if (backing !== undefined && matches(backing)) paths.push(`/dev/${basename(name)}`);
  }
  return paths;
}

/**
 * Errors when a sysfs file is read while the kernel frees its device: the file is missing, has no device, or disappears
 * during the read.
 */
const FREED = new Set(['ENOENT', 'ENXIO', 'ENODEV']);

/** `undefined` if the device is free. */
async function backingFile(name: string): Promise<string | undefined> {
  try {
    return (await readFile(`/sys/block/${name}/loop/backing_file`, 'utf8')).trimEnd().replace(/ \(deleted\)$/, '');
  } catch (error) {
    if (error instanceof Error && 'code' in error && FREED.has(String(error.code))) return undefined;
    throw error;
  }
}
