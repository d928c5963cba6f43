/** Finds the files such as `backend/.env` that an app may read while it runs, but that its image doesn't have. */

import { posix, resolve } from 'node:path';
import type { ServiceBuild } from '../build/recipe.ts';
import type { LocalFiles } from '../local-files.ts';
import { parseMountEntry } from '../mounts/binds.ts';
import { normalizeMountPath } from '../mounts/paths.ts';
import type { ExcludedEnvFile, ServiceBuilds } from '../results.ts';
import { fieldAt, itemsOf, servicesOfTree, type TreeFields, textOf } from '../values/tree.ts';
import type { ContextSearch } from './context-search.ts';
import { type ContextFolder, reachesImage } from './contexts.ts';
import { readTextAt, secretValuesIn } from './secret-files.ts';
import { isInStandaloneOutput } from './standalone-output.ts';

interface BuildInProject {
  readonly build: ServiceBuild;
  readonly builds: ServiceBuilds;
  readonly tree: TreeFields;
  readonly files: LocalFiles;
}

const PRODUCTION_FILE = /(^|\/)(app|config|prod|production)?\.env(\.prod(uction)?)?$/;
const IN_HIDDEN_FOLDER = /(^|\/)\.[^/]+\//;

export async function findExcludedEnvFiles(
  context: ContextFolder,
  search: ContextSearch,
  project: BuildInProject & { readonly dockerfile: string },
): Promise<readonly ExcludedEnvFile[]> {
  const { ignoreFile } = context;
  // If a whole folder is excluded, the image also lacks the app that would read the folder's files.
  const isFolderIgnored = (file: string): boolean => file.includes('/') && ignoreFile.ignores(posix.dirname(file));
  const ignores = (file: string): boolean =>
    !PRODUCTION_FILE.test(file) || IN_HIDDEN_FOLDER.test(file) || !ignoreFile.ignores(file) || isFolderIgnored(file);
  const onlyExcluded = { ...context, ignoreFile: { ...ignoreFile, ignores } };
  const found: ExcludedEnvFile[] = [];
  for (const file of await search.listEnvFiles(onlyExcluded)) {
    const path = posix.join(context.path, file);
    const text = await readTextAt(path, project.files);
    // `init` and `deploy` exclude a subfolder's file only for its secrets, so a file without any was never in the image.
    if (file.includes('/') && secretValuesIn(text).length === 0) continue;
    const wouldBeInImage =
      reachesImage(onlyExcluded, file) || (await isInStandaloneOutput(path, project.dockerfile, project.files));
    const content = text !== '' && wouldBeInImage ? await project.files.read(path) : undefined;
    if (content === undefined) continue;
    found.push({ path, content, services: listServicesWithoutEnvFile(context.path, file, project) });
  }
  return found;
}

/**
 * Lists the services of a build that would need an `env_file` for a file of its context. A file in a subfolder belongs
 * to one of several apps, so the list is empty as soon as any service has that `env_file` or mounts the file.
 * @param file the file's path below the context
 */
export function listServicesWithoutEnvFile(
  context: string,
  file: string,
  { build, builds, tree, files }: BuildInProject,
): readonly string[] {
  const isFile = (path = ''): boolean => normalizeMountPath(resolve(files.folder, path)) === posix.join(context, file);
  const hasFile = (service: string): boolean =>
    itemsOf(fieldAt(tree, 'services', service, 'env_file')).some((entry) => isFile(textOf(fieldAt(entry, 'path')))) ||
    itemsOf(fieldAt(tree, 'services', service, 'volumes')).some((entry) => isFile(parseMountEntry(entry).source));
  if (file.includes('/') && servicesOfTree(tree).some(([name]) => hasFile(name))) return [];
  return [...builds].flatMap(([name, { owner }]) => (owner === build.owner && !hasFile(name) ? [name] : []));
}
