import { posix } from 'node:path';
import type { LocalFiles } from '../local-files.ts';
import { below, normal, type PathOrigin } from '../mounts/paths.ts';

/** The files that belong to a project. */
export interface ProjectTree {
  /** Without symbolic links: the top of its Git tree, or its own folder. */
  readonly root: string;
  /** What a message calls it. */
  readonly name: string;
  /** The absolute paths of stored files. They don't come from this computer. */
  readonly stored: readonly string[];
}

/**
 * A repository that ignores the project, or that holds the whole home, is not the project's.
 * @param paths those that will be judged. If the project's folder has them all, Git is not asked.
 */
export async function findTree(
  { folder, home }: PathOrigin,
  files: LocalFiles,
  paths: readonly string[],
): Promise<ProjectTree> {
  const { inspect } = files.stored?.disk ?? files;
  const stored = files.stored?.paths.map(normal) ?? [];
  const entry = await inspect(folder);
  const own = normal(entry?.realPath ?? folder);
  const alone = { root: own, stored, name: "the project's folder" };
  const entries = await Promise.all(paths.map(inspect));
  if (entries.every((one) => one === undefined || below(own, normal(one.realPath)) !== undefined)) return alone;
  const realHome = home === undefined ? undefined : normal((await inspect(home))?.realPath ?? home);
  for (let root = own; root !== posix.dirname(root); root = posix.dirname(root)) {
    if (root !== own && realHome !== undefined && below(root, realHome) !== undefined) break;
    if ((await inspect(`${root}/.git`)) === undefined) continue;
    if (root === own || (await entry?.git?.(folder)) !== undefined)
      return { root, stored, name: "the project's Git tree" };
    break;
  }
  return alone;
}

/**
 * Says that a path is not the project's.
 * @param path as the files name it, but absolute
 * @returns `undefined` if it is
 */
export function outsideWords({ root, name, stored }: ProjectTree, path: string, realPath: string): string | undefined {
  const real = normal(realPath);
  if (below(root, real) !== undefined || stored.includes(path)) return undefined;
  const where = real === path ? 'is' : `leads to ${real}, which is`;
  return `${where} outside ${name}`;
}
