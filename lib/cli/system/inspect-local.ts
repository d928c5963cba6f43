import {
  accessSync,
  closeSync,
  constants,
  type Dirent,
  openSync,
  readdirSync,
  readSync,
  realpathSync,
  statSync,
} from 'node:fs';
import { compareText } from '../../base/text/text-order.ts';
import type { LocalEntry, LocalFiles } from '../../services/compose/local-files.ts';
import { CliError } from '../cli-error.ts';
import { EXIT } from '../exit-codes.ts';
import { type AskGit, createAskGit } from './ask-git.ts';

/**
 * Describes the file or folder at a local path. For many paths, `createLocalInspector` starts fewer Git processes.
 * @throws CliError if the path can't be inspected
 */
export function inspectLocal(path: string): Promise<LocalEntry | undefined> {
  return inspectWith(createAskGit(), path);
}

/** Creates an `inspectLocal` for one command, which asks Git only once for the tracked files of each repository. */
export function createLocalInspector(): LocalFiles['inspect'] {
  const askGit = createAskGit();
  return (path) => inspectWith(askGit, path);
}

/** Uses synchronous calls, which are faster for such short work. */
async function inspectWith(askGit: AskGit, path: string): Promise<LocalEntry | undefined> {
  try {
    const stats = statSync(path);
    const kind = kindOf(stats);
    const contents = listFolder(path, kind);
    const entry = {
      kind,
      mode: stats.mode & 0o777,
      bytes: stats.size,
      realPath: realpathSync.native(path),
      names: contents?.map(({ name }) => name).sort(compareText),
      folders: (contents ?? []).flatMap((one) => (one.isDirectory() ? [one.name] : [])).sort(compareText),
    } as const;
    return {
      ...entry,
      git: (project) => askGit(entry, project),
      readStart: (length) => readStart(path, Math.min(length, stats.size)),
    };
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error;
    if (error.code === 'ENOENT' || error.code === 'ENOTDIR' || error.code === 'ELOOP') return undefined;
    // EACCES means that the path is inside a folder that the user may not enter. It is reported as an unreadable
    // folder.
    if (error.code === 'EACCES') return { kind: 'folder', mode: 0, bytes: 0, realPath: path, names: undefined };
    throw new CliError(EXIT.usage, `can't read ${path}: ${error.message}`, 'Check the path and its permissions.');
  }
}

function readStart(path: string, length: number): Uint8Array | undefined {
  try {
    const descriptor = openSync(path, 'r');
    using _ = { [Symbol.dispose]: () => closeSync(descriptor) };
    const buffer = Buffer.allocUnsafe(length);
    return buffer.subarray(0, readSync(descriptor, buffer));
  } catch (error) {
    // Docker runs as the same user, so it can't copy a file that is unreadable, locked or gone either.
    if (error instanceof Error && 'code' in error) return undefined;
    throw error;
  }
}

function kindOf(stats: { isFile(): boolean; isDirectory(): boolean }): LocalEntry['kind'] {
  if (stats.isFile()) return 'file';
  return stats.isDirectory() ? 'folder' : 'other';
}

/** Lists a folder. Returns `undefined` if the user may not read the path, as is common for a database's files. */
function listFolder(path: string, kind: LocalEntry['kind']): readonly Dirent[] | undefined {
  try {
    if (kind === 'file') accessSync(path, constants.R_OK);
    return kind === 'folder' ? readdirSync(path, { withFileTypes: true }) : [];
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EACCES') return undefined;
    throw error;
  }
}
