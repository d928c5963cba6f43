import { join } from 'node:path';
import { isRemote, type ServiceBuild } from '../compose/build/recipe.ts';
import type { LocalFiles } from '../compose/local-files.ts';
import type { ComposeProblem } from '../compose/problems.ts';

/** Reports the folders and files that a build needs, and this computer lacks. */
export async function findMissingBuildSources(
  build: ServiceBuild,
  inspect: LocalFiles['inspect'],
): Promise<ComposeProblem[]> {
  const { context, dockerfile, inline, contexts, secrets } = build.recipe;
  const problems: ComposeProblem[] = [];
  const expect = async (path: string, isFolder: boolean, ...field: readonly string[]): Promise<boolean> => {
    const entry = await inspect(path);
    if (entry !== undefined && (entry.kind === 'folder') === isFolder) return true;
    const start = field[0] === 'dockerfile' ? 'the context' : 'the first Compose file';
    problems.push({
      place: build.place,
      path: ['services', build.owner, 'build', ...field],
      found: `${entry === undefined ? 'does not exist' : `is ${isFolder ? 'not a' : 'a'} folder`} (${path})`,
      remedy: `the path of a ${isFolder ? 'folder' : 'file'}, relative to ${start}`,
    });
    return false;
  };
  if (!isRemote(context) && (await expect(context, true, 'context')) && inline === undefined) {
    // Docker also accepts `dockerfile` in lower case.
    const isLowerCase = dockerfile === undefined && (await inspect(join(context, 'dockerfile')))?.kind === 'file';
    if (!isLowerCase) await expect(dockerfile ?? join(context, 'Dockerfile'), false, 'dockerfile');
  }
  for (const [name, path] of contexts) if (!isRemote(path)) await expect(path, true, 'additional_contexts', name);
  for (const secret of secrets) if ('file' in secret) await expect(secret.file, false, 'secrets', secret.id);
  return problems;
}
