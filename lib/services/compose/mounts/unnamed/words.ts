import { posix } from 'node:path';
import { shortList } from '../../../../base/text/few.ts';
import { type Note, remark } from '../../../../base/text/remarks.ts';
import type { LeftOut } from '../../results.ts';
import { SIGNS } from '../evidence/signs.ts';
import type { UnnamedPath } from './find-data.ts';
import { formatContainerPathLine } from './names.ts';

/**
 * Why a container path gets no disk (`found`), and what the user can do about it (`remedy`). They fill the warning "web
 * loses /data with each restart or update, because FOUND. To keep it, REMEDY."
 */
export interface NoDisk {
  readonly found: string;
  readonly remedy: string;
}

export function describeDataLossAtPath(service: string, target: string, { found, remedy }: NoDisk): string {
  return (
    `${service} loses ${target} with each restart or update, because ${found}. To keep it, ${remedy}. ` +
    `If it may be lost, add the line ${formatContainerPathLine(service, target, 'skip')}`
  );
}

/** Writes the advice to add the `x-everswarm` line that gives a path a volume. */
export function adviseVolumeLine(service: string, target: string): string {
  return `add the line ${formatContainerPathLine(service, target, 'volume')}`;
}

/**
 * Returns the notes and warnings about a service's data in anonymous volumes that gets no disk, as far as the Compose
 * files alone tell.
 */
export function describeDisklessPaths(
  service: string,
  paths: readonly UnnamedPath[],
): { readonly notes: readonly Note[]; readonly warnings: readonly string[] } {
  const notes = paths
    .filter(({ kind }) => kind === 'cache')
    .map(({ target }) => {
      const found = `${service} starts each task with an empty ${target}, which suits a cache`;
      return remark('cacheStartsEmpty', `${found}; for a disk, ${adviseVolumeLine(service, target)}`);
    });
  const warnings = paths.flatMap((path) => {
    const noDisk = explainDisklessPath(service, path);
    return noDisk === undefined ? [] : describeDataLossAtPath(service, path.target, noDisk);
  });
  return { notes, warnings };
}

/** Explains why a path that may have data gets no disk. Returns `undefined` if it can get one, or needs none. */
export function explainDisklessPath(service: string, { target, kind }: UnnamedPath): NoDisk | undefined {
  if (kind === 'unclear')
    return { found: "the files don't show that it needs a disk", remedy: adviseVolumeLine(service, target) };
  if (kind !== 'release') return undefined;
  const found = "its data's folder depends on the release, and the image's tag names none";
  return { found, remedy: "mount a named volume at that release's folder" };
}

/** Predicts what happens to data in volumes without a name, for `everswarm config`, which doesn't know what runs. */
export function forecastUnnamedData(all: ReadonlyMap<string, { readonly paths: readonly UnnamedPath[] }> = new Map()) {
  const messagesByService = [...all].map(([service, { paths }]) => {
    const { notes, warnings } = describeDisklessPaths(service, paths);
    const disks = paths
      .filter(({ kind }) => kind === 'data')
      .map(({ target }) =>
        remark(
          'folderGetsDisk',
          `${service} keeps data at ${target}; if the service is new and can have a disk, it gets one`,
        ),
      );
    return { notes: [...disks, ...notes], warnings };
  });
  return {
    notes: messagesByService.flatMap(({ notes }) => notes),
    warnings: messagesByService.flatMap(({ warnings }) => warnings),
  };
}

/** Warns that a service loses a database which lies among its sources, because the mount of the sources is left out. */
export function warnOfDatabaseInSources(leftOut: LeftOut): readonly string[] {
  if (leftOut.databases.length === 0) return [];
  const { files, remedy, skipLine } = explainDatabaseInSources(leftOut);
  return [
    `${leftOut.service} loses what it writes to ${files} with each restart or update, because the mount of its ` +
      `sources is left out. To keep it, ${remedy}. If it may be lost, add the line ${skipLine}`,
  ];
}

/** Returns the parts of a message about the databases among a service's sources. There must be at least one. */
export function explainDatabaseInSources({ service, target, databases }: LeftOut) {
  const folder = posix.dirname(databases[0] ?? target);
  // The image isn't known yet, and folders such as `db` or `prisma` usually have migrations, which a disk would hide.
  const isForData = new RegExp(SIGNS.folder).test(`${folder.slice(target.length)}/`);
  const dataFolder = isForData ? folder : `${target}/data`;
  const remedy = `let it lie in ${dataFolder}, without code or migrations, and ${adviseVolumeLine(service, dataFolder)}`;
  // Giving up the whole mount would also give up all later uploads below it.
  const skipped = folder === target ? databases : [folder];
  const skipLine = skipped.map((path) => formatContainerPathLine(service, path, 'skip')).join(' and ');
  return { files: shortList(databases), remedy, skipLine };
}
