import { hash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ensureTree, removeAbandoned, removeUnused } from '../../lab/machines/image/tree-cache.ts';
import { run } from '../../lab/machines/real/run.ts';
import { treeState } from '../support/tree-state.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const CACHE = join(ROOT, 'node_modules', '.cache', 'everswarm-package');

/** Ignores the script `prepare`, because another process's `npm pack` removes that script for a moment. */
function hashManifest(): string {
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  return hash('sha256', JSON.stringify({ ...manifest, scripts: { ...manifest.scripts, prepare: undefined } })).slice(
    0,
    8,
  );
}

/** The result of `npm pack`. Tests share it across processes, because two builds at once would share `dist`. */
export async function packedPackage(): Promise<{ readonly tarball: string; readonly files: readonly string[] }> {
  const folder = join(
    CACHE,
    `package-${await treeState(ROOT, [':!test', ':!lab', ':!package.json'])}-${hashManifest()}`,
  );
  mkdirSync(CACHE, { recursive: true });
  await ensureTree(folder, async (target) => {
    mkdirSync(target);
    await run('sh', ['-c', 'cd "$0" && npm pack --pack-destination "$1"', ROOT, target]);
  });
  await removeAbandoned(CACHE);
  await removeUnused(CACHE, new Set([basename(folder)]));
  const tarball = join(folder, readdirSync(folder).find((name) => name.endsWith('.tgz')) ?? '');
  return { tarball, files: (await run('tar', ['-tzf', tarball])).match(/(?<=^package\/).+/gm) ?? [] };
}
