import { posix } from 'node:path';
import type { LocalFiles } from '../local-files.ts';
import { formatDockerignoreLine } from '../mounts/evidence/ignore-file.ts';
import { normalizeMountPath, pathBelow } from '../mounts/paths.ts';
import type { ContextSearch } from './context-search.ts';
import { type ContextFolder, isCopied, isNamedByDockerfile, reachesImage } from './contexts.ts';
import type { SecretFile } from './secret-files.ts';
import { type FileTargets, findFileTargets } from './stages.ts';
import { isInStandaloneOutput } from './standalone-output.ts';
import type { SecretKind } from './untracked/kinds.ts';

/** A file that is not in Git, and that a build gets. */
export interface FileInBuild {
  /** The file's absolute path. For a Git repository, it is the path of the folder `.git`. */
  readonly path: string;
  /** The absolute path of the `.dockerignore` in which `line` would keep the file out of the build. */
  readonly ignoreFile: string;
  readonly line: string;
  /**
   * Whether a `COPY` or `ADD` asks for this file by its name, its hidden folder or a pattern such as `*.env`, instead
   * of taking it along with `COPY . .`. The build then needs the file.
   */
  readonly isNamed: boolean;
  /**
   * Whether the file is copied only into an earlier stage of a multi-stage Dockerfile, and no `COPY` brings it from
   * there into the final image.
   */
  readonly staysInStage: boolean;
}

/** A file with secrets that is not in Git, and that a build copies. */
export interface CopiedSecret extends FileInBuild, Pick<SecretFile, 'isEvident'> {
  readonly kind: SecretFile['kind'] | SecretKind;
  readonly targets: FileTargets;
  /** Whether no `COPY` brings the file itself into the image, but Next.js does so with its `standalone` output. */
  readonly isStandalone: boolean;
}

/** Whether a file is a key, a login, a dump or a database that the Compose files don't declare as a secret. */
export function isFoundByContent({ kind }: CopiedSecret): boolean {
  return !['stack', 'app', 'other', 'token', 'history'].includes(kind);
}

/** Whether a Dockerfile runs a Git command that needs `.git` in the build context. */
export function asksGit(dockerfile: string): boolean {
  return /^[^#\n]*\bgit\s+(describe|rev-parse|rev-list|log|show|submodule)\b/m.test(dockerfile);
}

/** @param secrets the files that are known to have secrets. The context is searched for further ones. */
export async function findCopiedSecrets(
  context: ContextFolder,
  secrets: readonly SecretFile[],
  {
    files,
    search,
    dockerfile,
  }: { readonly dockerfile: string; readonly files: LocalFiles; readonly search: ContextSearch },
): Promise<readonly CopiedSecret[]> {
  const copied = new Map<string, CopiedSecret>();
  const locate = (file: string) => ({
    path: posix.join(context.path, file),
    ignoreFile: context.ignoreFile.path,
    line: formatDockerignoreLine(file),
    targets: findFileTargets(context.moves ?? [], context.name, file),
  });
  for (const { path, kind, isEvident } of secrets) {
    const entry = await files.inspect(path);
    const file = entry && pathBelow(context.realPath, normalizeMountPath(entry.realPath));
    if (!file || !isCopied(context, file) || (await search.isTracked(context, file))) continue;
    const reportedPath = kind === 'token' || kind === 'history' ? posix.dirname(file) : file;
    if (copied.has(reportedPath)) continue;
    const staysInStage = !reachesImage(context, file);
    copied.set(reportedPath, {
      ...locate(reportedPath),
      kind,
      isEvident,
      isNamed: isNamedByDockerfile(context, file),
      staysInStage,
      isStandalone: staysInStage && (await isInStandaloneOutput(posix.join(context.path, file), dockerfile, files)),
    });
  }
  for (const { file, kind } of await search.listSecrets(context)) {
    const found = { ...locate(file), kind, isNamed: isNamedByDockerfile(context, file) };
    const known = copied.get(file) ?? { ...found, staysInStage: false, isStandalone: false };
    copied.set(file, { ...known, isEvident: true });
  }
  return [...copied.values()];
}
