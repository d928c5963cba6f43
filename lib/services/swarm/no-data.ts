/**
 * Takes a machine's list of the files that a task has written, and leaves out those that are evidently not worth
 * keeping: Git tracks the same file, or other tasks write it too. The machine can't do that, because it knows neither
 * the project nor the other tasks.
 */

import { isDataInAnyFolder, isForUploads } from '../compose/mounts/evidence/signs.ts';
import { pathBelow } from '../compose/mounts/paths.ts';
import type { ContainerSeen, MountedFile, WrittenFile } from './answers.ts';

type ContainerReport = ContainerSeen | undefined;

const filesOf = (report: ContainerReport): readonly MountedFile[] => Object.values(report?.mounted ?? {}).flat();
const isFromStart = ({ isEarly, digest }: MountedFile): boolean => isEarly && digest !== null;
const identifyFile = ({ file, digest }: MountedFile): string => JSON.stringify([file, digest]);

function withoutFiles(report: ContainerReport, isDispensable: (writtenFile: MountedFile) => boolean): ContainerReport {
  if (report?.mounted === undefined) return report;
  const left = Object.entries(report.mounted).map(([root, all]) => [
    root,
    all.filter((writtenFile) => !isDispensable(writtenFile)),
  ]);
  return { ...report, mounted: Object.fromEntries(left) };
}

/**
 * Whether a container has files that it wrote while it started, and has not changed since. If so, it is worth
 * inspecting other tasks, because a file that each task writes at its start need not be kept.
 */
export function mayBeRemade(report: ContainerReport): boolean {
  return filesOf(report).some(isFromStart);
}

/**
 * Removes from the containers' reports the files that at least two tasks have written at their start with the same
 * contents, because a new task would write them again. A file such as a generated key stays in the report, because its
 * contents differ from task to task.
 */
export function withoutRemade(
  tasks: readonly ContainerReport[],
  former: readonly ContainerReport[] = [],
): readonly ContainerReport[] {
  // One entry, made of path and hash, for each task and each file that the task wrote at its start. Duplicates within a
  // task are removed, because the machine reports a file twice if it lies below two mounted paths, and that must not
  // look as if two tasks had written it.
  const keys = [...tasks, ...former].flatMap((report) => [
    ...new Set(filesOf(report).filter(isFromStart).map(identifyFile)),
  ]);
  const writers = Map.groupBy(keys, (key) => key);
  return tasks.map((report) =>
    withoutFiles(
      report,
      (writtenFile) => writtenFile.isEarly && (writers.get(identifyFile(writtenFile))?.length ?? 0) > 1,
    ),
  );
}

/**
 * Removes from the containers' reports the files that the project's Git repository has with the same contents, because
 * nothing is lost with those files.
 */
export async function withoutTracked(
  tasks: readonly ContainerReport[],
  digestAt?: (path: string) => Promise<string | undefined>,
): Promise<readonly ContainerReport[]> {
  const tracked = new Map<string, string | undefined>();
  for (const { file, digest } of tasks.flatMap(filesOf)) {
    if (digest !== null && !tracked.has(file)) tracked.set(file, await digestAt?.(file));
  }
  return tasks.map((report) => withoutFiles(report, ({ file, digest }) => digest === tracked.get(file)));
}

/** Lists the files outside all mounts whose names show that they are data, one for each folder. */
export function listOwnDataFiles({ own, mounted = {}, folder: workingFolder }: ContainerSeen): readonly WrittenFile[] {
  return own.filter(({ file, folder, isDatabase }) => {
    if (folder === null || Object.keys(mounted).some((path) => pathBelow(path, file))) return false;
    // Programs also keep internal files in folders called `data` or `files`, so such a folder counts only inside the
    // container's working directory.
    return isDatabase || isForUploads(folder) || (workingFolder !== '/' && pathBelow(workingFolder, folder));
  });
}

/**
 * Removes from a container's report the folders outside all mounts in which a closer search has found no data.
 * Compose keeps no file outside all mounts, so an app that generates files there at its start does so at each start.
 * @param closer the report of a search that has treated these folders as mounts
 */
export function withoutEmptiedFolders(report: ContainerReport, closer: ContainerReport): ContainerReport {
  const isGenerated = (one: MountedFile): boolean => one.isGenerated === true && !isDataInAnyFolder(one);
  const isEmptied = ({ folder, isDatabase }: WrittenFile): boolean =>
    !isDatabase && folder !== null && closer?.mounted?.[folder]?.every(isGenerated) === true;
  return report && { ...report, own: report.own.filter((one) => !isEmptied(one)) };
}
