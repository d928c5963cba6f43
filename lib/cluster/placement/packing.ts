import { compareText } from '../../base/text/text-order.ts';
import type { MachineFacts } from './constraints.ts';

/** What a task reserves, or what a machine has. */
export interface PackingResources {
  /** The processor time, in thousandths of a vCPU. */
  readonly cpus: number;
  readonly memoryMiB: number;
}

/** A number of identical tasks that need a machine. */
export interface TaskLoad {
  /** The service's name. */
  readonly name: string;
  readonly count: number;
  readonly reserved: PackingResources;
  /** What limits the number of these tasks on one machine, such as a port in host mode. */
  readonly limits: readonly TasksPerMachineLimit[];
  /** True if the service may run on such a machine. */
  fits(facts: MachineFacts): boolean;
}

/** At most this many tasks with the same key run on one machine. */
export interface TasksPerMachineLimit {
  readonly key: string;
  readonly most: number;
}

export interface PackingMachine {
  readonly id: string;
  readonly facts: MachineFacts;
  /** The resources of the machine that no task has reserved. */
  readonly free: PackingResources;
  /**
   * How many tasks on this machine count against each limit (`TasksPerMachineLimit`), by the limit's key, such as a
   * port in host mode.
   */
  readonly held: ReadonlyMap<string, number>;
}

/** A kind of machine that can still be launched. */
export interface LaunchableMachine {
  readonly group: string;
  readonly facts: MachineFacts;
  /** The resources that a new machine has for tasks. */
  readonly room: PackingResources;
  /** How many more machines the group may launch. */
  readonly most: number;
}

export interface Packing {
  /** By group: how many new machines the tasks need. */
  readonly launches: ReadonlyMap<string, number>;
  /** Services whose tasks find no place, even with new machines. */
  readonly homeless: readonly HomelessTasks[];
  /** All machines, also the new ones, with the resources that are left once the tasks are on them. */
  readonly places: readonly PackingMachine[];
}

export interface HomelessTasks {
  readonly name: string;
  readonly count: number;
  /**
   * `too large`: no group's machines are large enough. `constraints`: no group meets the service's constraints. `full`:
   * the suitable groups have reached their maximum.
   */
  readonly why: 'too large' | 'constraints' | 'full';
}

/**
 * Puts tasks on machines, the largest tasks first, each on the first machine with room. Tasks that are left get new
 * machines. This needs at most 11/9 of the fewest machines possible, plus one (first-fit decreasing).
 */
export function packTasks(
  loads: readonly TaskLoad[],
  places: readonly PackingMachine[],
  launchable: readonly LaunchableMachine[] = [],
): Packing {
  const open = places.map(copyForPacking);
  const launches = new Map<string, number>();
  const homeless: HomelessTasks[] = [];
  for (const load of [...loads].sort(
    createSizeComparison([...launchable.map(({ room }) => room), ...places.map(({ free }) => free)]),
  )) {
    const allowed = open.filter(({ facts }) => load.fits(facts));
    for (let left = load.count; left > 0; left -= 1) {
      const machineOrReason =
        allowed.find((place) => hasRoom(place, load)) ?? addMachineFor(load, launchable, launches);
      if (typeof machineOrReason === 'string') {
        // The remaining tasks of the service are identical, so they find no machine either.
        homeless.push({ name: load.name, count: left, why: machineOrReason });
        break;
      }
      if (!allowed.includes(machineOrReason)) {
        open.push(machineOrReason);
        allowed.push(machineOrReason);
      }
      placeTask(machineOrReason, load);
    }
  }
  return { launches, homeless, places: open };
}

/**
 * Simulates placing tasks on machines as badly as Swarm might: the smallest first, each on the emptiest machine. So
 * large tasks may find only gaps that are too small.
 * @returns the machines with the tasks on them, or `undefined` if a task finds no room
 */
export function packTasksBadly(
  loads: readonly TaskLoad[],
  places: readonly PackingMachine[],
): readonly PackingMachine[] | undefined {
  const open = places.map(copyForPacking);
  for (const load of [...loads].sort(createSizeComparison(places.map(({ free }) => free))).reverse()) {
    const allowed = open.filter(({ facts }) => load.fits(facts));
    for (let left = load.count; left > 0; left -= 1) {
      const [first, ...others] = allowed.filter((place) => hasRoom(place, load));
      if (first === undefined) return undefined;
      placeTask(
        others.reduce((best, candidate) => (candidate.free.memoryMiB > best.free.memoryMiB ? candidate : best), first),
        load,
      );
    }
  }
  return open;
}

interface OpenPlace extends PackingMachine {
  free: PackingResources;
  readonly held: Map<string, number>;
}

function copyForPacking(place: PackingMachine): OpenPlace {
  return { ...place, held: new Map(place.held) };
}

function placeTask(place: OpenPlace, { reserved, limits }: TaskLoad): void {
  place.free = subtractResources(place.free, reserved);
  for (const { key } of limits) place.held.set(key, (place.held.get(key) ?? 0) + 1);
}

function addMachineFor(
  load: TaskLoad,
  launchable: readonly LaunchableMachine[],
  launches: Map<string, number>,
): OpenPlace | HomelessTasks['why'] {
  const allowed = launchable.filter(({ facts }) => load.fits(facts));
  if (allowed.length === 0) return 'constraints';
  const empty = ({ group, facts, room }: LaunchableMachine): OpenPlace => {
    return { id: `new ${group} ${launches.get(group) ?? 0}`, facts, free: room, held: new Map() };
  };
  const large = allowed.filter((candidate) => hasRoom(empty(candidate), load));
  if (large.length === 0) return 'too large';
  const chosen = large.find(({ group, most }) => (launches.get(group) ?? 0) < most);
  if (chosen === undefined) return 'full';
  const place = empty(chosen);
  launches.set(chosen.group, (launches.get(chosen.group) ?? 0) + 1);
  return place;
}

function hasRoom({ free, held }: PackingMachine, { reserved, limits }: TaskLoad): boolean {
  const fits = free.cpus >= reserved.cpus && free.memoryMiB >= reserved.memoryMiB;
  return fits && limits.every(({ key, most }) => (held.get(key) ?? 0) < most);
}

export function subtractResources(from: PackingResources, taken: PackingResources): PackingResources {
  return { cpus: from.cpus - taken.cpus, memoryMiB: from.memoryMiB - taken.memoryMiB };
}

/** Returns a stable comparison that puts those tasks first which need the largest share of a machine. */
function createSizeComparison(rooms: readonly PackingResources[]): (a: TaskLoad, b: TaskLoad) => number {
  const cpus = rooms.reduce((most, room) => Math.max(most, room.cpus), 1);
  const memory = rooms.reduce((most, room) => Math.max(most, room.memoryMiB), 1);
  const share = ({ reserved }: TaskLoad) => Math.max(reserved.cpus / cpus, reserved.memoryMiB / memory);
  return (a, b) => share(b) - share(a) || compareText(a.name, b.name);
}
