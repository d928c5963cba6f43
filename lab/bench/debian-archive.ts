import { createHash } from 'node:crypto';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { hostAptOptions, hostAptSources, runMmdebstrap } from '../machines/image/bootstrap.ts';
import { SUITE } from '../machines/image/recipe.ts';
import { ensureTree } from '../machines/image/tree-cache.ts';
import { DEFAULT_CACHE_DIRECTORY } from '../machines/real/fleet.ts';
import { run } from '../machines/real/run.ts';

/** How to make the files of an image from Debian's packages. */
export interface ArchiveRecipe {
  /** Names the folder in the cache. Only lower-case letters. */
  readonly kind: string;
  readonly packages: readonly string[];
  /** Gets a tree with the unpacked packages, and the path of the archive that it must write. */
  readonly script: string;
  /** Other files that the script reads. @default none */
  readonly inputs?: readonly string[];
}

/** Returns the path of an archive for `docker import`. Builds it once, and again when the recipe changes. */
export async function ensureArchive({ kind, packages, script, inputs = [] }: ArchiveRecipe): Promise<string> {
  const texts = await Promise.all([script, ...inputs].map((file) => readFile(file, 'utf8')));
  const key = createHash('sha256').update([SUITE, packages.join(), ...texts].join(' '));
  const path = join(DEFAULT_CACHE_DIRECTORY, `${kind}-${key.digest('hex').slice(0, 16)}`);
  await mkdir(DEFAULT_CACHE_DIRECTORY, { recursive: true });
  await ensureTree(path, async (target) => {
    const tree = join(target, 'packages');
    await mkdir(target);
    const options = (await hostAptOptions()).map((option) => `--aptopt=${option}`);
    const what = ['--mode=root', '--variant=extract', '--format=directory', `--include=${packages.join()}`];
    await runMmdebstrap([...what, ...options, SUITE, tree, ...(await hostAptSources())]);
    await run('sh', [script, tree, join(target, 'files.tar')]);
    await rm(tree, { recursive: true });
  });
  return join(path, 'files.tar');
}
