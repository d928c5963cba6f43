import { gzipSync } from 'node:zlib';

const MB = 1024 * 1024;

/** The limits for the mounted files of one stack. docs/reference/limits.md states them. */
export const FILE_LIMITS = {
  /**
   * The maximum number of mounted files in a stack. Each file becomes a Docker config or secret, and Docker asks for
   * all those of a service in one URL.
   */
  count: 500,
  /**
   * The maximum total size of a stack's mounted files. Each manager keeps them in its memory and its Raft log, for the
   * current and the previous deployment.
   */
  bytes: 10 * MB,
  /**
   * The maximum total size of a stack's mounted files after compression. They reach the manager through Systems
   * Manager, which carries only 18 KB in each command.
   */
  packedBytes: 3 * MB,
} as const;

export function describeMountSize(bytes: number): string {
  return bytes < MB ? `${Math.ceil(bytes / 1024)} KB` : `${Math.ceil((bytes / MB) * 10) / 10} MB`;
}

/**
 * Checks mounted files against the limits for their number and total size, and describes the exceeded limit, e.g. `more
 * than 500 files`. It needs only the sizes, so a huge folder is never read.
 */
export function findExceededFileLimit(files: readonly { readonly bytes: number }[]): string | undefined {
  const bytes = files.reduce((sum, one) => sum + one.bytes, 0);
  if (files.length > FILE_LIMITS.count) return `more than ${FILE_LIMITS.count} files`;
  return bytes > FILE_LIMITS.bytes
    ? `${describeMountSize(bytes)}, more than ${describeMountSize(FILE_LIMITS.bytes)}`
    : undefined;
}

export function findExceededPackedLimit(contents: readonly Uint8Array[]): string | undefined {
  const all = Buffer.concat(contents);
  const bytes = all.length > FILE_LIMITS.packedBytes ? gzipSync(all).length : 0;
  if (bytes <= FILE_LIMITS.packedBytes) return undefined;
  return `${describeMountSize(bytes)} after compression, more than ${describeMountSize(FILE_LIMITS.packedBytes)}`;
}
