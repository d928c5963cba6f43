import { posix } from 'node:path';
import type { LocalFiles } from '../../local-files.ts';
import type { LocalDataFile } from '../../results.ts';
import { isHandWritten, isPlaceholder } from '../hints.ts';
import { pathBelow } from '../paths.ts';
import type { BuildEvidence } from './built.ts';
import { readIgnoreFile } from './ignore-file.ts';
import { classifyDataPath, isScratch } from './signs.ts';
import { surveyLocalPath } from './survey.ts';

/**
 * The container path at which a service mounts a volume. Docker fills a new volume with what the image has at that
 * path.
 */
export interface VolumeTarget {
  readonly target: string;
  /**
   * Whether the volume replaces a mounted folder of this computer. The user is told that such a folder's files are not
   * uploaded.
   */
  readonly isFolder: boolean;
}

/** Finds the data that Docker would copy from a built image into a new volume. */
export async function findLocalDataInImage(
  built: BuildEvidence,
  volumes: readonly VolumeTarget[],
  files: LocalFiles,
): Promise<readonly LocalDataFile[]> {
  const found: LocalDataFile[] = [];
  const ignored = await readIgnoreFile(built, files);
  for (const { target, isFolder } of volumes.filter((one) => !isScratch(one.target))) {
    for (const { from, to, isCertain } of findCopiesInto(target, built)) {
      const localFiles = (await surveyLocalPath(posix.join(built.context, from), files)).files;
      const dataFiles = localFiles.filter(({ path, git, bytes }) => {
        const file = posix.join(from, path);
        const pathInImage = posix.join(to, path === '' ? posix.basename(from) : path);
        if (git === 'tracked' || bytes === 0 || isPlaceholder(file) || ignored.ignores(file)) return false;
        const kind = classifyDataPath(pathInImage);
        // A file that isn't in Git counts as data if it is a database, or if it lies in a folder for data. Hand-written
        // files such as settings don't count, because in a project without Git they are untracked as well.
        return (
          kind === 'database' || ((kind === 'file' || isFolder) && !isHandWritten(file) && !isScratch(pathInImage))
        );
      });
      const isAllData = from !== '' && !localFiles.some(({ path, git }) => git === 'tracked' && !isPlaceholder(path));
      for (const { path } of dataFiles) {
        const file = posix.join(from, path);
        found.push({ target, file, line: isAllData ? from : file, isCertain });
      }
    }
  }
  return found;
}

/**
 * Finds the paths of the build context that the Dockerfile copies into the image's folder `target`. Where the
 * Dockerfile doesn't say where a copy ends up, the path is a guess, and `isCertain` is false.
 */
function findCopiesInto(target: string, { image }: BuildEvidence) {
  return (image?.copies ?? []).flatMap(({ from, to }) => {
    if (to === undefined) {
      const guess = posix.basename(from) === posix.basename(target) ? from : posix.join(from, posix.basename(target));
      return [{ from: guess, to: target, isCertain: false }];
    }
    const rest = pathBelow(to, target);
    if (rest) return [{ from: posix.join(from, rest), to: target, isCertain: true }];
    return pathBelow(target, to) === undefined ? [] : [{ from, to, isCertain: true }];
  });
}

/** The maximum number of folders that are searched for databases. A project has its database near the top. */
const MAX_FOLDERS = 100;

/** Finds the database files, such as `app.sqlite`, in a local folder and in the folders directly inside it. */
export async function findDatabaseFiles(folder: string, { inspect }: Pick<LocalFiles, 'inspect'>): Promise<string[]> {
  const top = (await inspect(folder))?.names ?? [];
  const folders = top.filter((name) => !/.\.\w+$/.test(name) && !/^(tests?|spec|fixtures)$/.test(name));
  const inner = folders.slice(0, MAX_FOLDERS).map(async (name) => {
    const names = (await inspect(`${folder}/${name}`))?.names ?? [];
    return names.map((one) => `${name}/${one}`);
  });
  return [...top, ...(await Promise.all(inner)).flat()].filter((path) => classifyDataPath(`/${path}`) === 'database');
}
