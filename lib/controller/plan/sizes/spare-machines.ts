import { type PackingMachine, packBadly, type TaskLoad } from './packing.ts';

/** A machine that may leave, with the tasks that it runs. */
export interface OccupiedMachine extends PackingMachine {
  readonly loads: readonly TaskLoad[];
  /** True if one of its tasks must not be moved, or if its needs are unknown. */
  readonly isFixed: boolean;
}

/**
 * Machines that are not needed, because their tasks fit on the others. The emptiest go first. Each decision counts on
 * the ones before it, so all of them can leave together.
 * @param others places of other groups
 * @param most how many may leave
 */
export function spareMachines(
  machines: readonly OccupiedMachine[],
  others: readonly PackingMachine[],
  most: number,
): readonly string[] {
  const spare: string[] = [];
  let left: readonly PackingMachine[] = [...others, ...machines];
  const candidates = machines
    .filter(({ isFixed }) => !isFixed)
    .toSorted((a, b) => sizeOf(a) - sizeOf(b) || (a.id < b.id ? -1 : 1));
  for (const { id, loads, free } of candidates) {
    if (spare.length >= most) break;
    // A machine that takes tasks of one that leaves must stay itself.
    if (left.find((place) => place.id === id)?.free !== free) continue;
    const places = packBadly(
      loads,
      left.filter((place) => place.id !== id),
    );
    if (places === undefined) continue;
    spare.push(id);
    left = places;
  }
  return spare;
}

/** Memory is what runs out first on most machines: 1 GiB counts as much as half a processor. */
function sizeOf({ loads }: OccupiedMachine): number {
  return loads.reduce(
    (sum, { count, reserved: { cpus, memoryMiB } }) => sum + count * (cpus / 500 + memoryMiB / 1024),
    0,
  );
}
