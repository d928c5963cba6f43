/**
 * Takes a machine's list of the files that a task has written, and leaves out those that are evidently not worth
 * keeping: Git tracks the same file, or other tasks write it too. The machine can't do that, because it knows neither
 * the project nor the other tasks.
 */

import type { ContainerSeen, MountedFile } from './answers.ts';

type ContainerReport = ContainerSeen | undefined;

const filesOf = (seen: ContainerReport): readonly MountedFile[] => Object.values(seen?.mounted ?? {}).flat();
const isFromStart = ({ isEarly, digest }: MountedFile): boolean => isEarly && digest !== null;
const identifyFile = ({ file, digest }: MountedFile): string => JSON.stringify([file, digest]);

function withoutFiles(seen: ContainerReport, isDispensable: (one: MountedFile) => boolean): ContainerReport {
  if (seen?.mounted === undefined) return seen;
  const left = Object.entries(seen.mounted).map(([root, all]) => [root, all.filter((one) => !isDispensable(one))]);
  return { ...seen, mounted: Object.fromEntries(left) };
}

/**
 * Whether a container has files that it wrote at its start. Such files are no data if another task has written the same
 * files.
 */
export function mayBeRemade(seen: ContainerReport): boolean {
  return filesOf(seen).some(isFromStart);
}

/**
 * Leaves out the files that another task has also written at its start, with the same bytes. A generated key stays,
 * because it has other bytes each time.
 */
export function withoutRemade(
  tasks: readonly ContainerReport[],
  former: readonly ContainerReport[] = [],
): readonly ContainerReport[] {
  // Lists the path and hash of each file that a task wrote at its start, once per task. The machine reports a file
  // twice if it lies below two mounted paths, which must not look like two tasks.
  const keys = [...tasks, ...former].flatMap((seen) => [
    ...new Set(filesOf(seen).filter(isFromStart).map(identifyFile)),
  ]);
  const writers = Map.groupBy(keys, (key) => key);
  return tasks.map((seen) =>
    withoutFiles(seen, (one) => one.isEarly && (writers.get(identifyFile(one))?.length ?? 0) > 1),
  );
}

/** Leaves out the files that Git tracks with the same bytes. */
export async function withoutTracked(
  tasks: readonly ContainerReport[],
  digestAt?: (path: string) => Promise<string | undefined>,
): Promise<readonly ContainerReport[]> {
  const tracked = new Map<string, string | undefined>();
  for (const { file, digest } of tasks.flatMap(filesOf)) {
    if (digest !== null && !tracked.has(file)) tracked.set(file, await digestAt?.(file));
  }
  return tasks.map((seen) => withoutFiles(seen, ({ file, digest }) => digest === tracked.get(file)));
}
