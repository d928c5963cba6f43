import { posix } from 'node:path';
import type { LocalFiles } from '../local-files.ts';
import { formatDockerignoreLine } from '../mounts/evidence/ignore-file.ts';
import { normalizeMountPath, pathBelow } from '../mounts/paths.ts';
import { type ContextFolder, isCopied, isNamedByDockerfile, reachesImage } from './contexts.ts';
import type { ContextSearch } from './env-files.ts';
import type { SecretFile } from './secret-files.ts';
import { isInStandaloneOutput } from './standalone-output.ts';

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
export interface CopiedSecret extends FileInBuild, Omit<SecretFile, 'path'> {
  /** Whether no `COPY` brings the file itself into the image, but Next.js does so with its `standalone` output. */
  readonly isStandalone: boolean;
}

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
  for (const { path, kind, isNested } of secrets) {
    const entry = await files.inspect(path);
    const file = entry && pathBelow(context.realPath, normalizeMountPath(entry.realPath));
    if (!file || !isCopied(context, file) || (await search.isTracked(context, file))) continue;
    const reportedPath = kind === 'token' || kind === 'history' ? posix.dirname(file) : file;
    if (copied.has(reportedPath)) continue;
    const staysInStage = !reachesImage(context, file);
    copied.set(reportedPath, {
      kind,
      isNested,
      path: posix.join(context.path, reportedPath),
      ignoreFile: context.ignoreFile.path,
      line: formatDockerignoreLine(reportedPath),
      isNamed: isNamedByDockerfile(context, file),
      staysInStage,
      isStandalone: staysInStage && (await isInStandaloneOutput(posix.join(context.path, file), dockerfile, files)),
    });
  }
  return [...copied.values()];
}
