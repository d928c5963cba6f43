import { posix } from 'node:path';
import type { LocalFiles } from '../local-files.ts';
import { normalizeMountPath, type PathOrigin, pathBelow } from '../mounts/paths.ts';

/** The folder tree that counts as the project. Uploading a file from outside it needs the user's consent. */
export interface ProjectTree {
  /** The top of the project's Git tree, or else the project's own folder, without symbolic links. */
  readonly root: string;
  /** What messages call the root, such as "the project's folder". */
  readonly name: string;
  /** The absolute paths of the files from the stack's stored secrets, which don't come from this computer. */
  readonly stored: readonly string[];
}

/**
 * Finds the project's root. A Git repository doesn't count if it ignores the project, or contains the home folder.
 * @param paths the paths that will be judged. If all are in the project's folder, Git is not asked.
 */
export async function findProjectTree(
  { folder, home }: PathOrigin,
  files: LocalFiles,
  paths: readonly string[],
): Promise<ProjectTree> {
  const { inspect } = files.stored?.disk ?? files;
  const stored = files.stored?.paths.map(normalizeMountPath) ?? [];
  const entry = await inspect(folder);
  const realFolder = normalizeMountPath(entry?.realPath ?? folder);
  const folderOnly = { root: realFolder, stored, name: "the project's folder" };
  const entries = await Promise.all(paths.map(inspect));
  if (
    entries.every((one) => one === undefined || pathBelow(realFolder, normalizeMountPath(one.realPath)) !== undefined)
  )
    return folderOnly;
  const realHome = home === undefined ? undefined : normalizeMountPath((await inspect(home))?.realPath ?? home);
  for (let root = realFolder; root !== posix.dirname(root); root = posix.dirname(root)) {
    if (root !== realFolder && realHome !== undefined && pathBelow(root, realHome) !== undefined) break;
    if ((await inspect(`${root}/.git`)) === undefined) continue;
    if (root === realFolder || (await entry?.git?.(folder)) !== undefined)
      return { root, stored, name: "the project's Git tree" };
    break;
  }
  return folderOnly;
}

/**
 * Describes how a path lies outside the project, or returns `undefined` if it is inside.
 * @param path the absolute path, with its symbolic links
 */
export function describeOutsidePath(
  { root, name, stored }: ProjectTree,
  path: string,
  realPath: string,
): string | undefined {
  const real = normalizeMountPath(realPath);
  if (pathBelow(root, real) !== undefined || stored.includes(path)) return undefined;
  const where = real === path ? 'is' : `leads to ${real}, which is`;
  return `${where} outside ${name}`;
}
