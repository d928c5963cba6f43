import { compareText } from '../../../base/text/text-order.ts';
import type { FollowingService, PlacedTask, ReplicaList } from '../../../cluster/seen/replica-list.ts';
import type { UsageReport } from '../../observe/reports/usage-report.ts';

/** What one check of the replicas has read. */
export interface ReplicaReadings {
  readonly list: ReplicaList;
  /** By node id: the instance that the node is on. */
  readonly machines: ReadonlyMap<string, string>;
  /** By instance id: the reports of the machines that have answered. */
  readonly usage: ReadonlyMap<string, UsageReport>;
  /** When the controller asked the machines, in milliseconds since the epoch. */
  readonly now: number;
}

/** The tasks of one service, by what is known about their use. */
export interface TaskFigures {
  /** `cpus` is in thousandths of a processor. */
  readonly measured: readonly { readonly machine: string; readonly cpus: number }[];
  /** How much of their use is surely load, and no start. */
  readonly load: number;
  /** Tasks that run, but have no figure. */
  readonly silent: number;
  /** The instance id of one of their machines. It stays the same while they do. */
  readonly silentMachine?: string | undefined;
  readonly unplaced: number;
  /** Milliseconds that all figures cover. */
  readonly covered: number;
}

/** Milliseconds in which a new task's use is its start, and no load. Kubernetes waits as long for a pod's readiness. */
const WARMING = 30_000;
/** So long a slow start may still show in a figure: two minutes, and the minute that the figure covers. */
export const STARTING = 180_000;
/** A task counts with at most this many times its reservation, so that one figure can't outweigh all others. */
const MOST_TIMES_RESERVED = 4;

export function isWarm({ state, age }: PlacedTask): boolean {
  return state === 'running' && age >= WARMING;
}

/** A machine's figure counts only for a task that the manager sees on that machine. */
export function figuresOf(service: FollowingService, { machines, usage }: ReplicaReadings): TaskFigures {
  const most = Math.min(service.limit || Infinity, MOST_TIMES_RESERVED * service.reserved);
  const warm = service.tasks.filter(isWarm);
  const measured = warm.flatMap(({ slot, nodeId = '', age }) => {
    const machine = machines.get(nodeId) ?? '';
    const { tasks = [], seconds = 0 } = usage.get(machine) ?? {};
    // The container of a former task may still be stopping.
    const claims = tasks.filter((task) => task.service === service.name && task.slot === slot);
    if (claims.length === 0) return [];
    return [{ slot, machine, seconds, age, cpus: Math.min(most, Math.max(...claims.map(({ used }) => used.cpus))) }];
  });
  const slots = new Set(measured.map(({ slot }) => slot));
  const unheard = warm.flatMap(({ slot, nodeId = '' }) => (slots.has(slot) ? [] : (machines.get(nodeId) ?? [])));
  // Swarm spreads the requests. So what a young task uses beyond the busiest older one is its start.
  const busiest = Math.max(0, ...measured.flatMap(({ age, cpus }) => (age >= STARTING ? [cpus] : [])));
  return {
    measured,
    load: measured.reduce((sum, { cpus }) => sum + Math.min(cpus, busiest), 0),
    silent: warm.length - measured.length,
    silentMachine: unheard.toSorted(compareText)[0],
    unplaced: service.tasks.filter(({ state }) => state === 'unplaced').length,
    covered: 1000 * Math.min(...measured.map(({ seconds }) => seconds)),
  };
}
