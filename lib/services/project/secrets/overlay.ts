import { basename, dirname, resolve } from 'node:path';
import { compareText } from '../../../base/text/text-order.ts';
import type { GitFacts, LocalEntry, LocalFiles } from '../../compose/local-files.ts';
import type { StoredFile } from '../../compose/secret-source.ts';
import type { StoredFiles } from './stored-files.ts';

export type LocalFileReader = Pick<LocalFiles, 'read' | 'inspect'>;

export interface SecretsOverlay extends LocalFileReader {
  /** The local paths at which this reader returns a file from Secrets Manager instead of the file on this computer. */
  readonly paths: readonly string[];
  /**
   * Returns the name (key) of the file in Secrets Manager that is read instead of this local path, if there is such a
   * file.
   */
  keyAt(path: string): string | undefined;
}

/**
 * Returns a file reader in which the files from Secrets Manager appear to lie in the project's folder. Nothing is
 * written to this computer's disk.
 */
export async function overlayStoredSecrets(
  disk: LocalFileReader,
  folder: string,
  files: StoredFiles,
): Promise<SecretsOverlay> {
  const real = (await disk.inspect(folder))?.realPath ?? folder;
  const places = new Map<string, { readonly key: string; readonly file: StoredFile; readonly realPath: string }>();
  const folders = new Map<string, { readonly names: Set<string>; readonly realPath: string }>();
  for (const root of [folder, real]) {
    // A file that was stored under another name also appears at its original path, so that `--env-file .env.staging`
    // still finds the file that was imported as `.env`.
    for (const [key, file] of files)
      places.set(resolve(root, file.from ?? key), { key, file, realPath: resolve(real, key) });
    for (const [key, file] of files) {
      places.set(resolve(root, key), { key, file, realPath: resolve(real, key) });
      for (
        let inner = key;
        inner !== '.' && basename(inner) !== '..' && inner !== dirname(inner);
        inner = dirname(inner)
      ) {
        const parent = resolve(root, dirname(inner));
        const names = (folders.get(parent)?.names ?? new Set<string>()).add(basename(inner));
        folders.set(parent, { names, realPath: resolve(real, dirname(inner)) });
      }
    }
  }
  const gitAt = (top: string) => async (): Promise<GitFacts> => ({
    tracked: new Map(places.get(top)?.file.git === 'tracked' ? [['', 'plain']] : []),
    ignored: async (paths) => new Set(paths.filter((path) => places.get(resolve(top, path))?.file.git === 'ignored')),
  });
  return {
    paths: [...places.keys()],
    keyAt: (path) => places.get(path)?.key,
    read: async (path) => places.get(path)?.file.content ?? (await disk.read(path)),
    async inspect(requestedPath): Promise<LocalEntry | undefined> {
      const path = resolve(requestedPath);
      const place = places.get(path);
      const inner = folders.get(path);
      if (place !== undefined) {
        const { file, realPath } = place;
        return { kind: 'file', mode: file.mode, bytes: file.content.length, realPath, names: [], git: gitAt(path) };
      }
      const entry = await disk.inspect(requestedPath);
      if (inner === undefined) return entry;
      const names = [...new Set([...(entry?.names ?? []), ...inner.names])].sort(compareText);
      if (entry?.kind === 'folder') return { ...entry, names };
      return { kind: 'folder', mode: 0o755, bytes: 0, realPath: inner.realPath, names, git: gitAt(path) };
    },
  };
}
