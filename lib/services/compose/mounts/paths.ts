import { posix } from 'node:path';
import { shortHash } from '../../../base/text/text-hash.ts';
import type { Variables } from '../variables/use.ts';

/** The folders from which paths are resolved. All paths in `mounts/` have forward slashes, also on Windows. */
export interface PathOrigin {
  /** The project's folder. */
  readonly folder: string;
  readonly home: string | undefined;
  /**
   * Whether the files came from standard input. They then probably come from `docker compose config`, which makes all
   * paths absolute.
   */
  readonly isPiped: boolean;
  /**
   * The current directory in two forms: `typed` as `${PWD}` has it, and `real` without symbolic links. Both are needed
   * to recognise `${PWD}/data` as a path in the project, because `folder` never has symbolic links.
   */
  readonly current?: { readonly typed: string; readonly real: string };
}

/** A file or folder that a service mounts. */
export interface MountSource {
  /** The source's absolute path. */
  readonly path: string;
  /** The source's name, which is equal on every computer: `./data`, `../data`, `~/data`, or an absolute path. */
  readonly name: string;
  /**
   * `project`: relative to the project's folder. `personal`: elsewhere on this computer. `machine`: on the task's
   * machine.
   */
  readonly where: 'project' | 'personal' | 'machine';
}

/** Names a source inside a sentence, where a single dot would look like the end of that sentence. */
export function describeMountSource({ name }: Pick<MountSource, 'name'>): string {
  return name === '.' ? "the project's folder" : name;
}

const DRIVE = /^[A-Za-z]:\//;
/**
 * Matches system folders such as `/opt`, which every cluster machine has too. If the project lies directly in such a
 * folder, an absolute path below it still means the machine's path, and not a file of the project.
 */
const SHARED_FOLDER = /^\/(|etc|var|var\/(lib|log|run)|run|usr|tmp|srv|opt|mnt|home)$/;
const MACHINE_HOME = /^\/(|root|home\/(ec2-user|ubuntu|admin))$/;

export function createPathOrigin(folder: string, variables: Variables, isPiped: boolean): PathOrigin {
  const home = variables['HOME'] || variables['USERPROFILE'];
  return { folder: normalizeMountPath(folder), home: home ? normalizeMountPath(home) : undefined, isPiped };
}

export function isOnWindows({ folder }: PathOrigin): boolean {
  return DRIVE.test(folder);
}

export function normalizeMountPath(path: string): string {
  const slashed = path.replaceAll('\\', '/').replace(/^[a-z]:\//, (drive) => drive.toUpperCase());
  return posix.normalize(slashed).replace(/(?<=.)\/$/, '');
}

/** The rest of a path below a folder: empty for the folder itself, `undefined` for a path outside it. */
export function pathBelow(folder: string, path: string): string | undefined {
  if (path === folder) return '';
  const prefix = folder === '/' ? folder : `${folder}/`;
  return path.startsWith(prefix) ? path.slice(prefix.length) : undefined;
}

/** The relative path from a folder to a path, which may lie outside it. Both are normalized, and may have a drive. */
export function pathFromFolder(folder: string, path: string): string {
  return posix.relative(`/${folder}`, `/${path}`);
}

/**
 * Resolves the source of a bind mount, and finds out whether it is in the project, elsewhere on this computer, or on
 * the cluster's machine.
 */
export function locateMountSource(typed: string, origin: PathOrigin): MountSource {
  const { folder, home } = origin;
  const inHome = /^~(?:[/\\]|$)(.*)/s.exec(typed)?.[1];
  if (inHome !== undefined)
    return toPersonalSource(normalizeMountPath(`${home ?? '/~'}/${inHome}`), { ...origin, home: home ?? '/~' });
  const text = resolveCurrentDirectory(normalizeMountPath(typed), origin);
  if (text.startsWith('/') || DRIVE.test(text)) return locateAbsolute(text, origin);
  const path = normalizeMountPath(`${folder}/${text}`);
  return isHiddenInHome(path, origin) ? toPersonalSource(path, origin) : toProjectSource(path, folder);
}

function locateAbsolute(text: string, origin: PathOrigin): MountSource {
  const { folder, home, isPiped } = origin;
  // A path such as `${HOME}/.aws` is personal even if the project's folder is the home folder.
  if (folder === home && pathBelow(home, text)?.startsWith('.')) return toPersonalSource(text, origin);
  if (pathBelow(folder, text) !== undefined && !SHARED_FOLDER.test(folder)) return toProjectSource(text, folder);
  const parent = posix.dirname(folder);
  const isBeside = isPiped && parent !== home && !SHARED_FOLDER.test(parent) && pathBelow(parent, text) !== undefined;
  if (isBeside) return toProjectSource(text, folder);
  const isInHome = home !== undefined && pathBelow(home, text) !== undefined && home !== '/';
  const isPersonal = isInHome ? isPiped || !MACHINE_HOME.test(home) : /^([A-Z]:|\/Users)\//.test(text);
  return isPersonal ? toPersonalSource(text, origin) : { path: text, name: text, where: 'machine' };
}

/** Whether a path is in a hidden folder of the home folder, such as `~/.ssh`, while the project itself is not. */
export function isHiddenInHome(path: string, { folder, home }: PathOrigin): boolean {
  const isHidden = (one: string): boolean => home !== undefined && pathBelow(home, one)?.startsWith('.') === true;
  return isHidden(path) && !isHidden(folder) && folder !== home;
}

function resolveCurrentDirectory(path: string, { current, folder }: PathOrigin): string {
  const rest = current && pathBelow(current.typed, path);
  const real = normalizeMountPath(`${current?.real}/${rest}`);
  return rest !== undefined && pathBelow(folder, real) !== undefined ? real : path;
}

function toProjectSource(path: string, folder: string): MountSource {
  const name = pathFromFolder(folder, path) || '.';
  return { path, name: /^\.\.?(\/|$)/.test(name) ? name : `./${name}`, where: 'project' };
}

function toPersonalSource(path: string, { home }: PathOrigin): MountSource {
  const rest = home === undefined ? undefined : pathBelow(home, path);
  return { path, name: rest === undefined ? path : posix.join('~', rest), where: 'personal' };
}

/**
 * The maximum length of a volume's key. With the stack's name, it must fit into the 128 characters of a disk's name.
 */
const MAX_KEY_LENGTH = 64;

/**
 * The volume that a folder becomes, e.g. `folder.volumes.db` for `./volumes/db`. It depends only on the folder's name.
 * This rule must never change, because existing disks are found by the key.
 */
export function volumeKeyOf({ name }: Pick<MountSource, 'name'>, prefix = 'folder'): string {
  const key = [prefix, ...(name.match(/[\w-]+/g) ?? [])].join('.');
  const isPlain = /^\.(\/[\w-]+)*$/.test(name) && key.length <= MAX_KEY_LENGTH;
  return isPlain ? key : `${key.slice(0, MAX_KEY_LENGTH - 9)}-${shortHash(name)}`;
}
