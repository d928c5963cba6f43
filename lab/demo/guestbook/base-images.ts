import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { ensurePostgres, POSTGRES_SETTINGS } from '../../bench/volumes/postgres-image.ts';
import { ensureTree } from '../../machines/image/tree-cache.ts';
import { DEFAULT_CACHE_DIRECTORY } from '../../machines/real/fleet.ts';
import { run } from '../../machines/real/run.ts';

const SCRIPT = join(import.meta.dirname, 'node-tree.sh');

/** A stand-in for an image from Docker Hub, which the lab's machines can't reach. */
export interface BaseImage {
  readonly name: string;
  readonly archive: string;
  readonly settings: readonly string[];
}

/** The images that the example names, made of Debian's PostgreSQL and of the Node.js that runs this program. */
export async function baseImagesOf(example: string): Promise<readonly BaseImage[]> {
  const text = (file: string) => readFile(join(example, file), 'utf8');
  const node = /^FROM (node:\S+)$/m.exec(await text('Dockerfile'))?.[1] ?? assert.fail('no FROM node');
  const database: string = parse(await text('compose.yaml')).services.db.image;
  assert.match(database, /^postgres:/);
  const postgres = await ensurePostgres();
  const ingredients = [process.version, await readFile(SCRIPT, 'utf8'), await text('package-lock.json')];
  const key = createHash('sha256').update(ingredients.join('\0')).digest('hex').slice(0, 16);
  const folder = join(DEFAULT_CACHE_DIRECTORY, `node-${key}`);
  await ensureTree(folder, async (target) => {
    const tree = join(target, 'tree');
    await mkdir(tree, { recursive: true });
    await run('sh', [SCRIPT, tree, process.execPath, postgres, example]);
    await run('tar', ['--create', '--numeric-owner', '--file', join(target, 'files.tar'), '--directory', tree, '.']);
    await rm(tree, { recursive: true });
  });
  return [
    { name: database, archive: postgres, settings: POSTGRES_SETTINGS },
    { name: node, archive: join(folder, 'files.tar'), settings: [] },
  ];
}

/** Gives the images to the machine behind the lab's `docker`. A manager keeps them on its volume. */
export async function importImages(docker: string, images: readonly BaseImage[]): Promise<void> {
  for (const { name, archive, settings } of images) {
    await run(docker, ['import', ...settings.flatMap((one) => ['--change', one]), archive, name]);
  }
}
