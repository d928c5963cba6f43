import { type PackingMachine, packTasksBadly, type TaskLoad } from '../../../cluster/placement/packing.ts';

/** A machine that may leave, with the tasks that it runs. */
export interface OccupiedMachine extends PackingMachine {
  readonly loads: readonly TaskLoad[];
  /**
   * True if the machine must stay, because one of its tasks must not be moved, or reserves no resources, so that it is
   * unknown where the task would fit.
   */
  readonly isFixed: boolean;
}

/**
 * Finds the machines that are not needed, because their tasks fit on the other machines. The emptiest go first. Each
 * decision builds on the earlier ones, so all these machines can leave together.
 * @param others the machines of other groups
 * @param max how many machines may leave
 */
export function findUnneededMachines(
  machines: readonly OccupiedMachine[],
  others: readonly PackingMachine[],
  max: number,
): readonly string[] {
  const spare: string[] = [];
  let left: readonly PackingMachine[] = [...others, ...machines];
  const candidates = machines
    .filter(({ isFixed }) => !isFixed)
    .toSorted((a, b) => measureLoad(a) - measureLoad(b) || (a.id < b.id ? -1 : 1));
  for (const { id, loads, free } of candidates) {
    if (spare.length >= max) break;
    // A machine must stay if it takes over tasks from a machine that leaves.
    if (left.find((place) => place.id === id)?.free !== free) continue;
    const places = packTasksBadly(
      loads,
      left.filter((place) => place.id !== id),
    );
    if (places === undefined) continue;
    spare.push(id);
    left = places;
  }
  return spare;
}

/**
 * Adds up the CPU and memory that a machine's tasks reserve into one number, by which machines are sorted. Half a vCPU
 * counts as 1, and so does 1 GiB of memory, which usually runs out first.
 */
function measureLoad({ loads }: OccupiedMachine): number {
  return loads.reduce(
    (sum, { count, reserved: { cpus, memoryMiB } }) => sum + count * (cpus / 500 + memoryMiB / 1024),
    0,
  );
}
