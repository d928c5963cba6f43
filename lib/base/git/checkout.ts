/** Finds out what only Git's checkout has done to a project's files, so that a commit deploys alike from any computer. */
import { createHash } from 'node:crypto';
import { realpath } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { convertLineEnds } from '../text/line-ends.ts';
import { listWithGit, runGit } from './run-git.ts';

/** A file that Git tracks. */
export interface CheckedOutFile {
  /** Git's executable bit, if Git doesn't trust this file system with that bit, as on Windows. Otherwise `undefined`. */
  readonly isExecutable: boolean | undefined;
  /** Converts the working file to what a checkout on Linux has. Edits stay, because Git's own copy is never read. */
  undoCheckout(content: Uint8Array): Uint8Array;
  /** Converts Linux's form to what a checkout on Windows has. Returns `undefined` if both are the same. */
  toWindowsForm(content: Uint8Array): Uint8Array | undefined;
  /** Whether the repository has ever had exactly this content, which then was somebody's choice. */
  wasCommitted(content: Uint8Array): Promise<boolean>;
}

/** Matches one file in the output of `git ls-files -z --stage --eol --debug`. */
const ENTRY = /^(\d{6}) (\w+) 0\ti\/(\S*) +w\/(\S*) +attr\/([^\t]*)\t([^\0]+)\0((?: .*\n)*)/gm;

/** Windows allows a command line of 32,767 characters, and `git ls-files` can't read its paths from standard input. */
const MAX_PATHS_LENGTH = 24_000;

/**
 * Creates a function that lists the tracked files at or below some paths of a folder, by their paths relative to that
 * folder. The list is empty without Git or a repository. Git's settings are read only once.
 */
export function createCheckoutReader(
  folder: string,
): (paths: readonly string[]) => Promise<ReadonlyMap<string, CheckedOutFile>> {
  let settings: Promise<CheckoutSettings> | undefined;
  return async (paths) => {
    const entries = await listEntries(folder, paths);
    if (entries.length === 0) return new Map();
    settings ??= readSettings(folder);
    return await describeEntries(folder, entries, await settings);
  };
}

interface CheckoutSettings {
  readonly autocrlf: boolean | undefined;
  readonly fileMode: boolean | undefined;
}

async function readSettings(folder: string): Promise<CheckoutSettings> {
  const [autocrlf, fileMode] = await Promise.all([
    readSwitch(folder, 'core.autocrlf'),
    readSwitch(folder, 'core.fileMode'),
  ]);
  return { autocrlf, fileMode };
}

/** Names the paths to Git instead of listing the whole folder, because `--eol` makes Git read each listed file. */
async function listEntries(folder: string, paths: readonly string[]) {
  const command = ['--literal-pathspecs', 'ls-files', '-z', '--stage', '--eol', '--debug', '--'];
  const outputs = await Promise.all(splitForCommandLine(paths).map((some) => runGit(folder, [...command, ...some])));
  return outputs
    .flatMap((output) => [...(output ?? '').matchAll(ENTRY)])
    .map(([, mode, id, index, working, text, path, debug]) => ({ mode, id, index, working, text, path, debug }));
}

function splitForCommandLine(paths: readonly string[]): readonly (readonly string[])[] {
  let length = 0;
  const parts = Map.groupBy(new Set(paths.map((path) => path || '.')), (path) => {
    length += ` "${path}"`.length;
    return Math.floor(length / MAX_PATHS_LENGTH);
  });
  return [...parts.values()];
}

async function describeEntries(
  folder: string,
  entries: Awaited<ReturnType<typeof listEntries>>,
  { autocrlf, fileMode }: CheckoutSettings,
): Promise<ReadonlyMap<string, CheckedOutFile>> {
  const filtered = await listFilteredFiles(
    folder,
    entries.map(({ path = '' }) => path),
  );
  const lacksModes = fileMode === false || process.platform === 'win32';
  return new Map(
    entries.map(({ mode, id = '', index, working, text = '', path = '', debug = '' }) => {
      const isText =
        (index === 'lf' || index === 'none') &&
        working !== '-text' &&
        !/-text|eol=crlf/.test(text) &&
        !filtered.has(path);
      const commitsAsUnix = autocrlf === true || text.trim() !== '';
      // Another Git with other settings may have written the file, as when WSL uses a checkout of Windows. The index
      // then has the size of the converted file, which it doesn't have after a person's own conversion.
      const isUntouched = (content: Uint8Array) => working === 'crlf' && debug.includes(`size: ${content.length}\t`);
      const file: CheckedOutFile = {
        isExecutable: lacksModes ? mode === '100755' : undefined,
        undoCheckout: (content) =>
          isText && (commitsAsUnix || isUntouched(content)) ? convertLineEnds(content, '\n') : content,
        toWindowsForm: (content) =>
          isText && content.includes(0x0a) && !content.includes(0x0d) ? convertLineEnds(content, '\r\n') : undefined,
        wasCommitted: (content) => hasBlob(folder, content, id.length === 40 ? 'sha1' : 'sha256'),
      };
      return [path, file];
    }),
  );
}

/** Converts one working file to what a checkout on Linux has. Git is asked only if the file has Windows' line ends. */
export async function undoCheckoutOfFile(path: string, content: Uint8Array): Promise<Uint8Array> {
  const realPath = content.includes(0x0d) ? await realpath(path).catch(() => undefined) : undefined;
  if (realPath === undefined) return content;
  const [file] = (await createCheckoutReader(dirname(realPath))([basename(realPath)])).values();
  return file?.undoCheckout(content) ?? content;
}

async function readSwitch(folder: string, name: string): Promise<boolean | undefined> {
  const value = await runGit(folder, ['config', '--get', name]);
  return value === undefined ? undefined : !/^(false|no|off|0)$/i.test(value.trim());
}

/** For the files of LFS and git-crypt, Git has a pointer or a ciphertext, which says nothing about their line ends. */
async function listFilteredFiles(folder: string, paths: readonly string[]): Promise<ReadonlySet<string>> {
  const fields = await listWithGit(folder, ['check-attr', '-z', '--stdin', 'filter'], paths);
  return new Set(paths.filter((_, index) => !['unspecified', 'unset'].includes(fields?.[index * 3 + 2] ?? '')));
}

async function hasBlob(folder: string, content: Uint8Array, algorithm: string): Promise<boolean> {
  const id = createHash(algorithm).update(`blob ${content.length}\0`).update(content).digest('hex');
  // With `protocol.allow`, a partial clone can't ask its remote for the missing object.
  return (await runGit(folder, ['-c', 'protocol.allow=never', 'cat-file', '-e', id])) !== undefined;
}
