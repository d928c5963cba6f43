import type { GitFacts, LocalEntry, LocalFiles } from '../../local-files.ts';
import { isLeftover, isOfProgram } from '../hints.ts';
import { normalizeMountPath, pathBelow } from '../paths.ts';

/** A file on this computer that a bind mount would show in the container. */
export interface SurveyedFile {
  /** The path below the mounted folder. It is empty if the file itself is mounted. */
  readonly path: string;
  readonly mode: number;
  readonly bytes: number;
  /** Whether Git tracks or ignores the file. Outside a repository, all files are `new`. */
  readonly git: 'tracked' | 'ignored' | 'new';
  /** Whether Git has the file with the executable bit. */
  readonly isScript: boolean;
}

/**
 * The listing of the local file or folder that is the source of a bind mount. It has names, sizes and Git states, but
 * not the contents of the files.
 */
export interface SourceSurvey {
  readonly kind: 'missing' | 'file' | 'folder' | 'other';
  /** The source's path without symbolic links. */
  readonly realPath?: string;
  readonly files: readonly SurveyedFile[];
  /** The entries that are never sent, although the container would see them under Compose. */
  readonly leftOut: readonly { readonly path: string; readonly why: string }[];
  /** Whether the mounted folder has too many files to list them all, so that `files` is incomplete. */
  readonly isCut: boolean;
  /** The paths that the user may not read. */
  readonly closed: readonly string[];
}

export const NOTHING: SourceSurvey = { kind: 'missing', files: [], leftOut: [], isCut: false, closed: [] };

/**
 * The maximum number of entries that are listed for a mounted folder, which is more than may be uploaded. It applies
 * once to the files that Git tracks, and again to the others.
 */
const MAX_ENTRIES = 2000;
const LITTER: ReadonlySet<string> = new Set(['.git', '.DS_Store', 'Thumbs.db', 'desktop.ini', '__pycache__']);

export async function surveyLocalPath(
  path: string,
  files: Pick<LocalFiles, 'inspect' | 'folder'>,
): Promise<SourceSurvey> {
  const top = await files.inspect(path);
  if (top === undefined) return NOTHING;
  if (top.kind === 'other') return { ...NOTHING, kind: 'other' };
  if (top.names === undefined) return { ...NOTHING, kind: top.kind, closed: [''] };
  const git = await top.git?.(files.folder);
  const { entries, ...rest } = await walk(top, git, files.inspect);
  // Git refuses a path behind a symbolic link, so it is asked about the real paths.
  const realRelativePath = ({ realPath }: LocalEntry): string =>
    pathBelow(normalizeMountPath(top.realPath), normalizeMountPath(realPath)) ?? '';
  const ignored = await git?.ignored([...entries.values()].map(realRelativePath));
  const gitStateOf = (path: string): SurveyedFile['git'] => {
    if (git?.tracked.has(path)) return 'tracked';
    return ignored?.has(path) ? 'ignored' : 'new';
  };
  const found = [...entries].map(([path, entry]): SurveyedFile => {
    const pathForGit = realRelativePath(entry);
    const { mode, bytes } = entry;
    return { path, mode, bytes, git: gitStateOf(pathForGit), isScript: git?.tracked.get(pathForGit) === 'executable' };
  });
  return { kind: top.kind, realPath: normalizeMountPath(top.realPath), files: found, ...rest };
}

async function walk(top: LocalEntry, git: GitFacts | undefined, inspect: LocalFiles['inspect']) {
  const root = normalizeMountPath(top.realPath);
  const known = new Set([...(git?.tracked.keys() ?? [])].flatMap(withParents));
  const entries = new Map<string, LocalEntry>();
  const leftOut: { path: string; why: string }[] = [];
  const closed: string[] = [];
  const seen = { known: 0, others: 0 };
  async function visit(path: string, entry: LocalEntry | undefined, parents: readonly string[]): Promise<void> {
    const real = normalizeMountPath(entry?.realPath ?? '');
    if (entry === undefined || pathBelow(root, real) === undefined || parents.includes(real)) {
      leftOut.push({ path, why: 'a link that leads out of the folder, or in a circle' });
    } else if (entry.kind === 'other') leftOut.push({ path, why: 'a socket or a device' });
    else if (entry.names === undefined) closed.push(path);
    else if (entry.kind === 'file') entries.set(path, entry);
    else if (/(^|\/)node_modules$/.test(path) && !known.has(path)) leftOut.push({ path, why: 'installed packages' });
    else await visitFolder(path, entry.names, [...parents, real]);
  }
  async function visitFolder(path: string, names: readonly string[], parents: readonly string[]): Promise<void> {
    for (const name of names.filter((one) => !LITTER.has(one))) {
      const inner = path === '' ? name : `${path}/${name}`;
      const kind = known.has(inner) ? 'known' : 'others';
      seen[kind] += 1;
      if (seen[kind] <= MAX_ENTRIES) await visit(inner, await inspect(`${root}/${inner}`), parents);
    }
  }
  await visit('', top, []);
  return { entries, leftOut, closed, isCut: Math.max(seen.known, seen.others) > MAX_ENTRIES };
}

function withParents(path: string): readonly string[] {
  return path.split('/').map((_, index, parts) => parts.slice(0, index + 1).join('/'));
}

/** Returns the listing of a mounted folder without the entries in these subfolders. */
export function withoutSubfolders(survey: SourceSurvey, folders: readonly string[]): SourceSurvey {
  const isOutside = (path: string): boolean => folders.every((folder) => pathBelow(folder, path) === undefined);
  return {
    ...survey,
    files: survey.files.filter(({ path }) => isOutside(path)),
    leftOut: survey.leftOut.filter(({ path }) => isOutside(path)),
    closed: survey.closed.filter(isOutside),
  };
}

/**
 * Returns the listing of a mounted folder without the editor backups that Git ignores, so that this computer uploads
 * what a fresh clone would.
 */
export function withoutLeftovers(survey: SourceSurvey, stays: (path: string) => boolean): SourceSurvey {
  const leftovers = survey.files.filter(({ path, git }) => git === 'ignored' && isLeftover(path) && !stays(path));
  return {
    ...survey,
    files: survey.files.filter((one) => !leftovers.includes(one)),
    leftOut: [...survey.leftOut, ...leftovers.map(({ path }) => ({ path, why: 'a leftover that Git ignores' }))],
  };
}

/**
 * Whether a mounted local folder contains source code or scripts. Files that Git ignores don't count, so that each
 * clone of the project gets the same answer.
 */
export function holdsCode({ files }: SourceSurvey): boolean {
  const isProgram = ({ path, mode, isScript }: SurveyedFile): boolean =>
    isOfProgram(path) || (!path.includes('.') && (isScript || (mode !== 0o777 && (mode & 0o111) !== 0)));
  return files.some((one) => one.git !== 'ignored' && isProgram(one));
}
