import { posix } from 'node:path';
import type { LocalFiles } from '../local-files.ts';
import { createIgnoreMatcher } from '../mounts/evidence/ignore-file.ts';
import { readTextAt } from './secret-files.ts';

/** The group of each pattern is the folder above `.next`. */
const NAMES_OUTPUT = /(?:\/(\w[\w.-]*)\/)?\.next\/standalone/g;
const COPIES_WHOLE_BUILD = /^[ \t]*COPY\s.*--from=.*?(?:\/(\w[\w.-]*)\/)?\.next\/?[ \t]+\S/gim;

/**
 * Whether Next.js puts a file of an earlier stage into its `standalone` output, and so into the image.
 * Source: github.com/vercel/next.js, `writeStandaloneDirectory` in packages/next/src/build/index.ts
 */
export async function isInStandaloneOutput(path: string, dockerfile: string, files: LocalFiles): Promise<boolean> {
  const { dir: app, base: name } = posix.parse(path);
  if (!['.env', '.env.production'].includes(name) || !(await isNextApp(app, files))) return false;
  const instructions = dockerfile.replace(/^[ \t]*#.*\n?/gm, '').replace(/\\\r?\n/g, ' ');
  if (isRemovedFromOutput(name, instructions)) return false;
  const wholeCopies = (await asksForStandalone(app, files)) ? instructions.matchAll(COPIES_WHOLE_BUILD) : [];
  for (const [, folder] of [...instructions.matchAll(NAMES_OUTPUT), ...wholeCopies]) {
    // In a monorepo, the image may take only the output of a neighbouring app.
    const owner = folder === undefined ? app : posix.join(app, '..', folder);
    const namesParent = instructions.includes(`${posix.basename(posix.dirname(app))}/${folder}/.next`);
    if (owner === app || !namesParent || !(await isNextApp(owner, files))) return true;
  }
  return false;
}

async function findNextConfig(folder: string, { inspect }: LocalFiles): Promise<string | undefined> {
  return (await inspect(folder))?.names?.find((name) => name.startsWith('next.config.'));
}

async function isNextApp(folder: string, files: LocalFiles): Promise<boolean> {
  return (await findNextConfig(folder, files)) !== undefined;
}

async function asksForStandalone(app: string, files: LocalFiles): Promise<boolean> {
  const name = await findNextConfig(app, files);
  const config = name === undefined ? '' : await readTextAt(posix.join(app, name), files);
  return /^[^/*\n]*\boutput:\s*["'`]standalone/m.test(config);
}

/** An `rm` in the last stage doesn't count, because the file stays in the layer that has copied it. */
function isRemovedFromOutput(name: string, instructions: string): boolean {
  const earlierStages = instructions.split(/^[ \t]*FROM\s/im).slice(0, -1);
  const words = earlierStages
    .flatMap((stage) => stage.match(/\brm\s[^\n;&|]*/g) ?? [])
    .flatMap((rm) => rm.split(/\s+/));
  const patterns = words.flatMap((word) => /\.next\/standalone\/(?:.*\/)?(\.env[\w.*]*)$/.exec(word)?.[1] ?? []);
  return createIgnoreMatcher(patterns)(name);
}
