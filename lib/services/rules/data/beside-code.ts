/** The advice for data in a folder that also has code of the image. Its disk belongs at another path. */

import { posix } from 'node:path';
import { STACK_LABEL } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { shellWord } from '../../../base/text/shell-words.ts';
import type { InspectedImage } from '../../compose/mounts/evidence/image.ts';
import { normalizeMountPath, pathBelow } from '../../compose/mounts/paths.ts';
import { recogniseKnownImage } from '../../compose/mounts/unnamed/known-images.ts';
import { unnamedKey } from '../../compose/mounts/unnamed/names.ts';
import { imageOf, mountsOf, type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import { isBuiltFor } from '../../docker/stand-in.ts';
import { describeSeveralTasks } from '../../swarm/specs/mounts.ts';

/** The code of an image in a folder that has data too. */
export interface CodeBesideData {
  /** One file with code, or `undefined` if the machine can't list the image's files, and code is only likely. */
  readonly file: string | undefined;
  /** The image's `VOLUME` paths and its working directory, which the disk must not be moved to. */
  readonly usedPaths: readonly string[];
}

/** A folder that has a disk, or should get one. */
export interface FolderForDisk {
  readonly path: string;
  /** One file with data. @default unknown */
  readonly file?: string | undefined;
  /** The files and folders with data. @default unknown */
  readonly parts?: readonly string[];
  /** @default the image has no code in the folder */
  readonly code?: CodeBesideData | undefined;
}

/**
 * Whether an image is made to run its code from a volume, as WordPress is, so that a disk at this path hides nothing
 * that a release should change. A `VOLUME` such as `/app/db` inside the user's own app is meant only for data.
 * @param seen the image, and the working directory if a task runs
 */
export function keepsCodeInVolume(
  path: string,
  spec: ServiceSpec,
  { image, folder = '/' }: { readonly image: InspectedImage | undefined; readonly folder?: string | undefined },
): boolean {
  const known = recogniseKnownImage(imageOf(spec), image);
  if (known?.hasCode && pathBelow(known.folder, path) !== undefined) return true;
  const isInsideOwnApp = (volume: string): boolean =>
    isBuiltFor(imageOf(spec), spec.Name ?? '') && volume.startsWith(`${folder}/`);
  return (image?.volumes ?? []).some((volume) => pathBelow(volume, path) !== undefined && !isInsideOwnApp(volume));
}

/** Describes the folders that have code, as in `the image has code in /app/db (migrate/1.rb)`. */
export function describeCodeInFolders(folders: readonly FolderForDisk[]): string {
  const clauses = folders.flatMap(({ path, code }) => {
    if (code === undefined) return [];
    return code.file === undefined ? `may have code in ${path}` : `has code in ${path} (${pathBelow(path, code.file)})`;
  });
  return `the image ${clauses.join(', and ')}`;
}

function chooseFreePath(usedPaths: readonly string[]): string {
  for (let number = 1; ; number++) {
    const path = number === 1 ? '/data' : `/data${number}`;
    if (usedPaths.every((used) => pathBelow(path, used) === undefined)) return path;
  }
}

/**
 * Describes the edits that move the disks of folders with code to free paths. The text follows "use" or "deploy with".
 * @param spec the service as its Compose file describes it or, if there is no file, as it runs
 */
export function describeMountsElsewhere(spec: ServiceSpec, folders: readonly FolderForDisk[]): string {
  const stack = spec.Labels?.[STACK_LABEL] ?? '';
  const mounts = mountsOf(spec).map(({ Source, Target }) => ({ Source, target: normalizeMountPath(Target ?? '') }));
  const usedPaths = [
    ...mounts.map(({ target }) => target),
    ...folders.flatMap(({ path, code }) => [path, ...(code?.usedPaths ?? [])]),
  ];
  const edits: string[] = [];
  for (const folder of folders.filter(({ code }) => code !== undefined)) {
    const key = unnamedKey(shortName(spec.Name ?? '', stack), folder.path);
    const written = mounts.find(({ Source, target }) => Source === `${stack}_${key}` && target !== folder.path);
    const to = written?.target ?? chooseFreePath(usedPaths);
    usedPaths.push(to);
    const hasOtherMount = mounts.some(({ Source, target }) => target === folder.path && Source !== `${stack}_${key}`);
    edits.push(
      `the mount \`${key}:${to}\`, with \`${key}:\` below the top-level \`volumes\`, ` +
        `${hasOtherMount ? `without the mount at ${folder.path}, ` : ''}${describeNewPlace(folder, to)}`,
    );
  }
  const replicas = describeSeveralTasks(spec) ? '. Give the service one replica in the file' : '';
  return `${edits.join('. Also add ')}${replicas}`;
}

function describeNewPlace({ path, file, parts = [] }: FolderForDisk, to: string): string {
  const inner = [...new Set(parts.map((part) => (part === path ? file : part)))].flatMap(
    (part) => (part && pathBelow(path, part)) || [],
  );
  const examples = inner.length === 0 ? '' : ` (${shortList(inner.map((part) => posix.join(to, part)))})`;
  const setting = `and let the program find its data in ${to} instead of ${path}${examples}`;
  // SQLite follows a link, and keeps its journal beside the real file. Other programs may replace the link by a file.
  if (file === undefined || !/\.(sqlite3?|db)$/.test(file)) return setting;
  const link = `RUN ln -sf ${shellWord(posix.join(to, pathBelow(path, file) ?? ''))} ${shellWord(file)}`;
  // A machine reports only one database of a folder, and a database without a link would start empty.
  return (
    `${setting}. If no setting moves a SQLite file, end the Dockerfile with \`${link}\`, ` +
    `and with such a line for each other SQLite file in ${path}`
  );
}

/**
 * Describes what must follow `volumes keep` for the folders that have code.
 * @returns sentences to append to the advice, each after a full stop, or nothing if no folder has code
 */
export function describeStepAfterKeep(spec: ServiceSpec, folders: readonly FolderForDisk[]): string {
  if (folders.every(({ code }) => code === undefined)) return '';
  return (
    `. The disk belongs at another path, because ${describeCodeInFolders(folders)}, and a disk there hides the code ` +
    `of later images. So deploy next with ${describeMountsElsewhere(spec, folders)}`
  );
}
