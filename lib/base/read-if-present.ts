import { readFile, realpath } from 'node:fs/promises';
import { sep } from 'node:path';

/**
 * Reads a file, or returns `undefined` if there is no such file. Other errors of Node.js are thrown.
 * @param folder if given, a file counts as missing unless it is really inside this folder, and not a link to elsewhere
 */
export async function readIfPresent(path: string, folder?: string): Promise<Uint8Array | undefined> {
  try {
    if (folder === undefined) return await readFile(path);
    const [realPath, root] = await Promise.all([realpath(path), realpath(folder)]);
    return realPath.startsWith(root + sep) ? await readFile(realPath) : undefined;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
}
