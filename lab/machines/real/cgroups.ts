import { mkdir, readdir, readFile, rmdir, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { cgroupName } from './names.ts';
import { until } from './wait.ts';

/** How cgroups are mounted on the host. Machines get the same layout. */
export type CgroupLayout =
  | {
      readonly version: 1;
      readonly hierarchies: readonly Hierarchy[];
      /** Where version 2 is mounted too, without controllers. systemd keeps its own tree there ("hybrid" mode). */
      readonly unified: string | undefined;
    }
  | { readonly version: 2; readonly path: string };

interface Hierarchy {
  readonly path: string;
  /** Mount options that name the hierarchy, e.g. `cpu,cpuacct` or `name=systemd`. */
  readonly options: string;
}

/** Mount options of version 1 that are not controllers (cgroups(7)). */
const NOT_CONTROLLERS = new Set(['rw', 'ro', 'xattr', 'clone_children', 'cpuset_v2_mode', 'noprefix']);

/** Reads the layout from `/proc/self/mountinfo`. If both versions are mounted, version 1 has the controllers. */
export function parseLayout(mountinfo: string): CgroupLayout {
  const hierarchies: Hierarchy[] = [];
  let unified: string | undefined;
  for (const line of mountinfo.split('\n')) {
    const [front = '', back = ''] = line.split(' - ');
    const path = front.split(' ')[4];
    const [type, , superOptions = ''] = back.split(' ');
    if (path === undefined) continue;
    if (type === 'cgroup2') unified ??= path;
    if (type !== 'cgroup') continue;
    const options = superOptions
      .split(',')
      .filter((option) => !NOT_CONTROLLERS.has(option) && !option.startsWith('release_agent='));
    if (hierarchies.every((other) => other.options !== options.join(',')))
      hierarchies.push({ path, options: options.join(',') });
  }
  if (hierarchies.some(({ options }) => options === 'name=systemd') || unified === undefined)
    return { version: 1, hierarchies, unified };
  return { version: 2, path: unified };
}

export async function readLayout(): Promise<CgroupLayout> {
  return parseLayout(await readFile('/proc/self/mountinfo', 'utf8'));
}

/** The value of `MOUNTS` for `enter.sh`: the cgroup mounts inside a machine. */
export function innerMounts(layout: CgroupLayout): string {
  if (layout.version === 2) return 'unified';
  return layout.hierarchies.map(({ path, options }) => `${basename(path)}=${options}`).join(' ');
}

/** Creates a machine's cgroups. Returns their directories. */
export async function createCgroups(layout: CgroupLayout, name: string, instanceId: string): Promise<string[]> {
  const paths: string[] = [];
  for (const root of cgroupRoots(layout)) {
    const lab = join(root, cgroupName(name));
    await mkdir(lab, { recursive: true });
    if (layout.version === 2) await delegate(root, lab);
    else await inheritProcessors(lab);
    const path = join(lab, instanceId);
    await mkdir(path, { recursive: true });
    paths.push(path);
  }
  return paths;
}

/**
 * Removes a machine's cgroups, or all cgroups of the lab if there is no instance id.
 * @throws HostTimeoutError if processes still run in them
 */
export async function removeCgroups(layout: CgroupLayout, name: string, instanceId?: string): Promise<void> {
  for (const root of cgroupRoots(layout)) {
    const lab = join(root, cgroupName(name));
    await removeTree(instanceId === undefined ? lab : join(lab, instanceId));
  }
}

/**
 * Freezes all processes of a machine, until the result is disposed of. This needs version 2 of cgroups, because a
 * process that version 1 has frozen can't be killed, so that an interrupted lab could not be removed.
 */
export async function freezeProcesses(name: string, instanceId: string): Promise<AsyncDisposable> {
  const layout = await readLayout();
  const root = layout.version === 2 ? layout.path : layout.unified;
  if (root === undefined) throw new Error("The lab can't freeze a machine, because no cgroup2 file system is mounted.");
  const file = join(root, cgroupName(name), instanceId, 'cgroup.freeze');
  await writeFile(file, '1');
  return { [Symbol.asyncDispose]: () => writeFile(file, '0') };
}

export function cgroupRoots(layout: CgroupLayout): readonly string[] {
  if (layout.version === 2) return [layout.path];
  const paths = layout.hierarchies.map(({ path }) => path);
  return layout.unified === undefined ? paths : [...paths, layout.unified];
}

/** Copies the parent's processors. A new cpuset group has none, and without them it takes no process (cpuset(7)). */
async function inheritProcessors(lab: string): Promise<void> {
  const names = await readdir(lab);
  if (!names.includes('cpuset.cpus')) return;
  for (const file of ['cpuset.cpus', 'cpuset.mems'])
    await writeFile(join(lab, file), await readFile(join(lab, '..', file), 'utf8'));
  await writeFile(join(lab, 'cgroup.clone_children'), '1');
}

/** Enables the controllers for child groups, because the machine's systemd and Docker need them. */
async function delegate(root: string, lab: string): Promise<void> {
  for (const [from, to] of [
    [root, root],
    [root, lab],
  ] as const) {
    const available = (await readFile(join(from, 'cgroup.controllers'), 'utf8')).trim().split(' ').filter(Boolean);
    await writeFile(join(to, 'cgroup.subtree_control'), available.map((controller) => `+${controller}`).join(' '));
  }
}

/**
 * Removes a cgroup after its children. Retries, because the kernel frees it some time after its last process has ended.
 */
async function removeTree(path: string): Promise<void> {
  let children: string[];
  try {
    const entries = await readdir(path, { withFileTypes: true });
    children = entries.filter((entry) => entry.isDirectory()).map((entry) => entry.name);
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return;
    throw error;
  }
  for (const child of children) await removeTree(join(path, child));
  await until(`the cgroup ${path} to become free`, 5_000, async () => {
    try {
      await rmdir(path);
      return true;
    } catch (error) {
      if (hasCode(error, 'ENOENT')) return true;
      if (hasCode(error, 'EBUSY')) return false;
      throw error;
    }
  });
}

function hasCode(error: unknown, code: string): boolean {
  return error instanceof Error && 'code' in error && error.code === code;
}
