import type { Clock } from '../../../../lib/base/clock.ts';
import { type Random, randomText, type Span, within } from '../../../sim/random.ts';
import { createTimers, type Timers } from '../../../sim/timers.ts';
import type { Timings } from '../timings.ts';
import type { Engine } from './engine.ts';
import { Engines } from './engines.ts';
import type { Execution } from './executions.ts';
import type { LogPosition } from './log.ts';
import { Processors } from './processors.ts';
import type { StartFaults } from './start-faults.ts';
import type { Scaling } from './updates.ts';

/** A write that the Swarm acknowledged to a client. */
export interface Acknowledged {
  readonly at: number;
  readonly entry: LogPosition;
}

/** What all parts of the simulated Swarm share. */
export interface World {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly timings: Timings;
  /** The engines of all machines that are on. */
  readonly engines: Engines;
  /** The engines that take part in Raft. Most engines don't, so this set saves a search through all. */
  readonly voting: Set<Engine>;
  readonly networkFaults: NetworkFaults;
  readonly startFaults: StartFaults;
  readonly acknowledged: Acknowledged[];
  readonly processors: Processors;
  /** What the document `scale` has done, the oldest first. */
  readonly scalings: Scaling[];
  /** All containers that ever ran for tasks without restarts, by task id. */
  readonly executions: Map<string, Execution>;
  /** How many engine processes have started so far. */
  runs: number;
  draw(span: Span): number;
  newId(): string;
  /** Updates leadership, node states and tasks. Call it after every change. */
  settle(): void;
  /** Checks the condition after every change. Resolves to `true` once it holds, or to `false` after the time limit. */
  until(holds: () => boolean, milliseconds: number): Promise<boolean>;
}

/** Faults in the network between engines. They don't affect Systems Manager. */
export interface NetworkFaults {
  /** The side of a partition by instance id. Machines without an entry form one more side. */
  readonly sides: Map<string, number>;
  /** Ids of instances that reach others but can't be reached. */
  readonly deaf: Set<string>;
}

export type Settler = (world: World) => void;

export function createWorld(
  options: { readonly clock: Clock; readonly random: Random; readonly timings: Timings },
  settlers: readonly Settler[],
): World {
  const waiting = new Set<{ readonly holds: () => boolean; readonly resolve: (held: boolean) => void }>();
  let settling = false;
  let again = false;
  const world: World = {
    ...options,
    timers: createTimers(options.clock),
    engines: new Engines(),
    voting: new Set(),
    networkFaults: { sides: new Map(), deaf: new Set() },
    acknowledged: [],
    processors: new Processors(),
    scalings: [],
    startFaults: { machines: new Map(), services: new Map(), deletedImages: new Set(), refusedImages: new Set() },
    executions: new Map(),
    runs: 0,
    draw: (span) => within(options.random, span),
    newId: () => randomText(options.random, 25, '0123456789abcdefghijklmnopqrstuvwxyz'),
    settle() {
      again = true;
      if (settling) return;
      settling = true;
      try {
        while (again) {
          again = false;
          for (const settler of settlers) settler(world);
        }
      } finally {
        settling = false;
      }
      for (const waiter of [...waiting]) if (waiter.holds()) waiter.resolve(true);
    },
    until(holds, milliseconds) {
      if (holds()) return Promise.resolve(true);
      return new Promise((resolve) => {
        const finish = (held: boolean) => {
          waiting.delete(waiter);
          timer.cancel();
          resolve(held);
        };
        const waiter = { holds, resolve: finish };
        const timer = world.timers.after(milliseconds, () => finish(holds()));
        waiting.add(waiter);
      });
    },
  };
  return world;
}

export function canReach(world: World, from: Engine, to: Engine): boolean {
  if (from === to) return true;
  if (world.networkFaults.deaf.has(to.instanceId)) return false;
  const { sides } = world.networkFaults;
  return sides.get(from.instanceId) === sides.get(to.instanceId);
}

export function areConnected(world: World, a: Engine, b: Engine): boolean {
  return canReach(world, a, b) && canReach(world, b, a);
}

/** The running engine at this address, if any. */
export function engineAt(world: World, address: string): Engine | undefined {
  return world.engines.runningAt(address);
}
