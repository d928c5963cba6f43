import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { z } from 'zod';
import { ensureTree, removeAbandoned, removeUnused } from '../../lab/machines/image/tree-cache.ts';
import { run } from '../../lab/machines/real/run.ts';
import { treeState } from '../support/tree-state.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const CACHE = join(ROOT, 'node_modules', '.cache', 'everswarm-package');
const Listing = z.tuple([z.object({ filename: z.string(), files: z.array(z.object({ path: z.string() })) })]);

/** The result of `npm pack`. Tests share it across processes, because two builds at once would share `dist`. */
export async function packedPackage(): Promise<{ readonly tarball: string; readonly files: readonly string[] }> {
  const folder = join(CACHE, `package-${await treeState(ROOT, [':!test', ':!lab'])}`);
  mkdirSync(CACHE, { recursive: true });
  await ensureTree(folder, async (target) => {
    mkdirSync(target);
    const said = await run('sh', ['-c', 'cd "$0" && npm pack --json --pack-destination "$1"', ROOT, target]);
    writeFileSync(join(target, 'listing.json'), said.slice(said.indexOf('[\n')));
  });
  await removeAbandoned(CACHE);
  await removeUnused(CACHE, new Set([basename(folder)]));
  const [{ filename, files }] = Listing.parse(JSON.parse(readFileSync(join(folder, 'listing.json'), 'utf8')));
  return { tarball: join(folder, filename), files: files.map(({ path }) => path) };
}
