import { posix } from 'node:path';
import type { ServiceBuild } from '../build/recipe.ts';
import type { LocalFiles } from '../local-files.ts';
import { formatDockerignoreLine } from '../mounts/evidence/ignore-file.ts';
import { isLeftover } from '../mounts/hints.ts';
import { normalizeMountPath, pathBelow } from '../mounts/paths.ts';
import type { ContextSearch } from './context-search.ts';
import { type ContextFolder, isGivenToBuild, isNamedByDockerfile, reachesImage } from './contexts.ts';
import type { FileInBuild } from './copied-secrets.ts';

/**
 * A file of variables that a build gets from this computer, and that Git doesn't track. Tools such as Vite and Next.js
 * succeed without the file, so a fresh clone would silently build another image.
 */
export interface BuildSettingsFile extends FileInBuild {
  readonly content: Uint8Array;
  /** The variables that the build also gets through `build.args`, so that it doesn't depend on the file for them. */
  readonly passed: readonly string[];
  /** Whether the file lies in a Git repository. Otherwise it is unknown whether other computers have the file. */
  readonly isInRepository: boolean;
}

interface BuildToSearch {
  readonly build: ServiceBuild;
  readonly dockerfile: string;
  readonly context: ContextFolder;
  /** The untracked files of variables that the build gets, by their paths below the context. */
  readonly envFiles: readonly string[];
}

export async function findBuildSettings(
  { build: { recipe }, dockerfile, context, envFiles }: BuildToSearch,
  search: ContextSearch,
  { read, inspect }: LocalFiles,
): Promise<readonly BuildSettingsFile[]> {
  const wordsOfDockerfile = new Set(dockerfile.replace(/^[ \t]*#.*/gm, '').match(/\w+/g));
  // A build argument has no effect unless the Dockerfile declares it, and a secret has none unless a `RUN` mounts it.
  const passed = recipe.args.map(([name]) => name).filter((name) => wordsOfDockerfile.has(name));
  const mountedSecrets = /type=secret\b/.test(dockerfile) ? recipe.secrets : [];
  const found: BuildSettingsFile[] = [];
  for (const file of envFiles) {
    const path = posix.join(context.path, file);
    const isNamed = isNamedByDockerfile(context, file);
    if (!isNamed && !isLoadedByConvention(file, wordsOfDockerfile)) continue;
    if (mountedSecrets.some((secret) => 'file' in secret && normalizeMountPath(secret.file) === path)) continue;
    const entry = await inspect(path);
    const isReadable = entry?.kind === 'file' && entry.names !== undefined;
    // Docker copies a symbolic link as a link, which is only of use if the build also gets the link's target.
    const target = entry && pathBelow(context.realPath, normalizeMountPath(entry.realPath));
    const content = isReadable && target && isGivenToBuild(context, target) ? await read(path) : undefined;
    if (content === undefined) continue;
    found.push({
      path,
      content,
      passed,
      isNamed,
      ignoreFile: context.ignoreFile.path,
      line: formatDockerignoreLine(file),
      staysInStage: !reachesImage(context, file),
      isInRepository: await search.isInRepository(context, file),
    });
  }
  return found;
}

/** Matches the part of a name such as `.env.test` or `.env.old` which says that production doesn't use the file. */
const OTHER_PURPOSE = /[.-](dev|development|test|testing|e2e|old|bak|backup|save)(?=$|[.-])/;

/**
 * Whether tools may load a file by its name alone. A file in a hidden folder, such as `.devcontainer/.env`, belongs to
 * another tool. A file for development counts only if the Dockerfile mentions that mode.
 */
function isLoadedByConvention(file: string, wordsOfDockerfile: ReadonlySet<string>): boolean {
  const name = posix.basename(file);
  if (!/^\.env($|[.-])/.test(name) || /(^|\/)\.[^/]+\//.test(file) || isLeftover(name)) return false;
  const purpose = OTHER_PURPOSE.exec(name)?.[1];
  return purpose === undefined || wordsOfDockerfile.has(purpose);
}
