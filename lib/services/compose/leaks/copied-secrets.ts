import { posix } from 'node:path';
import type { LocalFiles } from '../local-files.ts';
import { formatDockerignoreLine } from '../mounts/evidence/ignore-file.ts';
import { normalizeMountPath, pathBelow } from '../mounts/paths.ts';
import { type ContextFolder, isCopied, isNamedByDockerfile } from './contexts.ts';
import type { SecretFile } from './secret-files.ts';
import { reachesStage } from './stages.ts';

/** A file with secrets that is not in Git, and that a build copies. */
export interface CopiedSecret {
  readonly kind: SecretFile['kind'];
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

export async function findCopiedSecrets(
  context: ContextFolder,
  secrets: readonly SecretFile[],
  files: LocalFiles,
): Promise<readonly CopiedSecret[]> {
  const copied = new Map<string, CopiedSecret>();
  for (const { path, kind } of secrets) {
    const entry = await files.inspect(path);
    const file = entry && pathBelow(context.realPath, normalizeMountPath(entry.realPath));
    if (!file || !isCopied(context, file) || (await isInGit(path, files))) continue;
    const reportedPath = kind === 'token' || kind === 'history' ? posix.dirname(file) : file;
    if (copied.has(reportedPath)) continue;
    copied.set(reportedPath, {
      kind,
      path: posix.join(context.path, reportedPath),
      ignoreFile: context.ignoreFile.path,
      line: formatDockerignoreLine(reportedPath),
      isNamed: isNamedByDockerfile(context, file),
      staysInStage: context.moves !== undefined && !reachesStage(context.moves, context.name, file),
    });
  }
  return [...copied.values()];
}

export async function isInGit(path: string, { inspect, folder }: LocalFiles): Promise<boolean> {
  return (await (await inspect(path))?.git?.(folder))?.tracked.has('') === true;
}
