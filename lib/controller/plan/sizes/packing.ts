import { compareText } from '../../../base/text/text-order.ts';
import type { MachineFacts } from '../services/constraints.ts';

/** What a task reserves, or what a machine has. */
export interface PackingResources {
  /** Thousandths of a processor. */
  readonly cpus: number;
  readonly memoryMiB: number;
}

/** Equal tasks that need a place. */
export interface TaskLoad {
  /** The service's name. */
  readonly name: string;
  readonly count: number;
  readonly reserved: PackingResources;
  /** What one machine can't have more often, e.g. a port of its own. */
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
  /** What no task has reserved. */
  readonly free: PackingResources;
  /** How many tasks with each key of a limit it has. */
  readonly held: ReadonlyMap<string, number>;
}

/** A kind of machine that can still be launched. */
export interface LaunchableMachine {
  readonly group: string;
  readonly facts: MachineFacts;
  /** What a new machine has for tasks. */
  readonly room: PackingResources;
  /** How many more the group may have. */
  readonly most: number;
}

export interface Packing {
  /** By group: how many new machines the tasks need. */
  readonly launches: ReadonlyMap<string, number>;
  /** Services whose tasks find no place, even with new machines. */
  readonly homeless: readonly HomelessTasks[];
  /** What is left in each place, with the tasks in it. */
  readonly places: readonly PackingMachine[];
}

export interface HomelessTasks {
  readonly name: string;
  readonly count: number;
  /** `too large`: no machine of any group is large enough. `constraints`: none is allowed. `full`: the groups are. */
  readonly why: 'too large' | 'constraints' | 'full';
}

/**
 * Puts tasks into places, the largest tasks first, each into the first place with room. Tasks that are left get new
 * machines. This needs at most 11/9 of the fewest machines possible, plus one (first-fit decreasing).
 */
export function pack(
  loads: readonly TaskLoad[],
  places: readonly PackingMachine[],
  launchable: readonly LaunchableMachine[] = [],
): Packing {
  const open = places.map(opened);
  const launches = new Map<string, number>();
  const homeless: HomelessTasks[] = [];
  for (const load of [...loads].sort(
    bySize([...launchable.map(({ room }) => room), ...places.map(({ free }) => free)]),
  )) {
    const allowed = open.filter(({ facts }) => load.fits(facts));
    for (let left = load.count; left > 0; left -= 1) {
      const found = allowed.find((place) => hasRoom(place, load)) ?? launchFor(load, launchable, launches);
      if (typeof found === 'string') {
        // The other tasks are equal, so they find no place either.
        homeless.push({ name: load.name, count: left, why: found });
        break;
      }
      if (!allowed.includes(found)) {
        open.push(found);
        allowed.push(found);
      }
      put(found, load);
    }
  }
  return { launches, homeless, places: open };
}

/**
 * Puts tasks into places as badly as Swarm might: the smallest first, each into the emptiest place. So large tasks may find
 * only gaps that are too small.
 * @returns the places with the tasks; `undefined` if a task finds no room
 */
export function packBadly(
  loads: readonly TaskLoad[],
  places: readonly PackingMachine[],
): readonly PackingMachine[] | undefined {
  const open = places.map(opened);
  for (const load of [...loads].sort(bySize(places.map(({ free }) => free))).reverse()) {
    const allowed = open.filter(({ facts }) => load.fits(facts));
    for (let left = load.count; left > 0; left -= 1) {
      const [first, ...others] = allowed.filter((place) => hasRoom(place, load));
      if (first === undefined) return undefined;
      put(
        others.reduce((best, one) => (one.free.memoryMiB > best.free.memoryMiB ? one : best), first),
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

function opened(place: PackingMachine): OpenPlace {
  return { ...place, held: new Map(place.held) };
}

function put(place: OpenPlace, { reserved, limits }: TaskLoad): void {
  place.free = minus(place.free, reserved);
  for (const { key } of limits) place.held.set(key, (place.held.get(key) ?? 0) + 1);
}

function launchFor(
  load: TaskLoad,
  launchable: readonly LaunchableMachine[],
  launches: Map<string, number>,
): OpenPlace | HomelessTasks['why'] {
  const allowed = launchable.filter(({ facts }) => load.fits(facts));
  if (allowed.length === 0) return 'constraints';
  const empty = ({ group, facts, room }: LaunchableMachine): OpenPlace => {
    return { id: `new ${group} ${launches.get(group) ?? 0}`, facts, free: room, held: new Map() };
  };
  const large = allowed.filter((one) => hasRoom(empty(one), load));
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

export function minus(from: PackingResources, taken: PackingResources): PackingResources {
  return { cpus: from.cpus - taken.cpus, memoryMiB: from.memoryMiB - taken.memoryMiB };
}

/** Puts the tasks first that need the largest share of a machine. The same input gives the same order. */
function bySize(rooms: readonly PackingResources[]): (a: TaskLoad, b: TaskLoad) => number {
  const cpus = rooms.reduce((most, room) => Math.max(most, room.cpus), 1);
  const memory = rooms.reduce((most, room) => Math.max(most, room.memoryMiB), 1);
  const share = ({ reserved }: TaskLoad) => Math.max(reserved.cpus / cpus, reserved.memoryMiB / memory);
  return (a, b) => share(b) - share(a) || compareText(a.name, b.name);
}
