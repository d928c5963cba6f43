/** The evidence that a written file is no data, as far as its machine can't know it. */

import type { ContainerSeen, MountedFile } from './answers.ts';

type Seen = ContainerSeen | undefined;

const filesOf = (seen: Seen): readonly MountedFile[] => Object.values(seen?.mounted ?? {}).flat();
const isFromStart = ({ isEarly, digest }: MountedFile): boolean => isEarly && digest !== null;

function without(seen: Seen, isExcused: (one: MountedFile) => boolean): Seen {
  if (seen?.mounted === undefined) return seen;
  const left = Object.entries(seen.mounted).map(([root, all]) => [root, all.filter((one) => !isExcused(one))]);
  return { ...seen, mounted: Object.fromEntries(left) };
}

/** Whether another task could excuse one of its files. */
export function mayBeRemade(seen: Seen): boolean {
  return filesOf(seen).some(isFromStart);
}

/** Leaves out what another task has written at its start, too. A generated key has other bytes each time. */
export function withoutRemade(seen: Seen, others: readonly Seen[]): Seen {
  const again = others.flatMap(filesOf).filter(isFromStart);
  return without(
    seen,
    (one) => one.isEarly && again.some(({ file, digest }) => file === one.file && digest === one.digest),
  );
}

/** Leaves out what Git has with the same bytes. */
export async function withoutTracked(
  seen: Seen,
  digestAt?: (path: string) => Promise<string | undefined>,
): Promise<Seen> {
  const tracked = new Set<MountedFile>();
  for (const one of filesOf(seen)) {
    if (one.digest !== null && one.digest === (await digestAt?.(one.file))) tracked.add(one);
  }
  return without(seen, (one) => tracked.has(one));
}
