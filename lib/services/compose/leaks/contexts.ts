import { posix } from 'node:path';
import { type BuildRecipe, isRemote } from '../build/recipe.ts';
import type { LocalFiles } from '../local-files.ts';
import type { BuildEvidence } from '../mounts/evidence/built.ts';
import type { CopySource, StageCopy } from '../mounts/evidence/dockerfile.ts';
import { type IgnoreFile, matcherOf, readIgnoreFile } from '../mounts/evidence/ignore-file.ts';
import { below, normal } from '../mounts/paths.ts';

/** A folder of this computer from which a build copies. */
export interface ContextFolder {
  /** `undefined` for the main one. */
  readonly name: string | undefined;
  /** Absolute. */
  readonly path: string;
  readonly realPath: string;
  readonly ignoreFile: IgnoreFile;
  readonly taken: readonly CopySource[];
  /** Those of the last stage. `undefined` if they don't tell where its files go. */
  readonly moves: readonly StageCopy[] | undefined;
}

/** @param built `undefined` if Docker fetches the main context itself, and with it the Dockerfile */
export async function contextsOf(
  recipe: BuildRecipe,
  built: BuildEvidence | undefined,
  files: LocalFiles,
): Promise<ContextFolder[]> {
  const named = recipe.contexts.flatMap(([name, path]) => (isRemote(path) ? [] : [{ name, context: normal(path) }]));
  const contexts: ContextFolder[] = [];
  for (const one of built === undefined ? named : [{ ...built, name: undefined }, ...named]) {
    const { name, context: path } = one;
    const entry = await files.inspect(path);
    if (entry?.kind !== 'folder') continue;
    const realPath = normal(entry.realPath);
    const all = built === undefined ? [{ context: name, from: '', excluded: [] }] : (built.image?.taken ?? []);
    const taken: CopySource[] = [];
    for (const take of all.filter(({ context }) => context === name)) {
      // Docker follows a link that the Dockerfile names, but not out of the context.
      const target = (await files.inspect(posix.join(realPath, take.from)))?.realPath;
      taken.push({ ...take, from: (target && below(realPath, normal(target))) ?? take.from });
    }
    const hasLinks = taken.some(({ from }) => !all.some((take) => take.from === from));
    const moves = hasLinks ? undefined : built?.image?.moves;
    if (taken.length > 0)
      contexts.push({ name, path, realPath, taken, moves, ignoreFile: await readIgnoreFile(one, files) });
  }
  return contexts;
}

/** Whether a `COPY` or `ADD` takes a file. @param file below the context, without symbolic links */
export function isCopied({ taken, ignoreFile }: ContextFolder, file: string): boolean {
  const takes = ({ from, excluded }: CopySource): boolean => {
    const rest = below(`/${from}`, `/${file}`);
    if (rest !== undefined) return rest === '' || !matcherOf(excluded)(rest);
    return matcherOf([from.replace(/^[!#]/, '[$&]')])(file);
  };
  return taken.some(takes) && !ignoreFile.ignores(file);
}

/** Whether the Dockerfile names this file, its hidden folder, or a pattern such as `*.env`. Then it needs it. */
export function isNamed({ taken }: ContextFolder, file: string): boolean {
  return taken.some(({ from }) => from === file || (/^\.|\*[^*/]/.test(from) && matcherOf([from])(file)));
}
