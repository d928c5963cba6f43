import { compareText } from '../../../base/text/text-order.ts';
import { MINUTE, type Milliseconds, SECOND, type Timestamp } from '../../../base/time.ts';
import type { ListedAutoscaledService, PlacedTask, ReplicaList } from '../../../cluster/seen/replica-list.ts';
import type { UsageReport } from '../../observe/reports/usage-report.ts';

/** The services and the CPU use that one autoscaling check has read. */
export interface ReplicaReadings {
  readonly list: ReplicaList;
  /** The ID of the instance that each node is on, by node ID. */
  readonly machines: ReadonlyMap<string, string>;
  /** The reports of the machines that have answered, by instance ID. */
  readonly usage: ReadonlyMap<string, UsageReport>;
  /** When the controller asked the machines. */
  readonly now: Timestamp;
}

/** What is known about the CPU use of one service's tasks. */
export interface TaskFigures {
  /** The tasks that have a measurement. `cpus` is in thousandths of a processor. */
  readonly measured: readonly { readonly machine: string; readonly cpus: number }[];
  /** The part of the measured CPU use that surely comes from load, and not from tasks that are starting up. */
  readonly load: number;
  /** The number of tasks that run, but have no measurement. */
  readonly silent: number;
  /**
   * The instance ID of one machine that has a running task without a CPU measurement. It is the same for the same
   * tasks.
   */
  readonly silentMachine?: string | undefined;
  readonly unplaced: number;
  /** The length of the period that all measurements cover. */
  readonly covered: Milliseconds;
}

/** A younger task's CPU use counts as start-up, not as load. Kubernetes waits as long for a pod's readiness. */
const WARM_UP_TIME = 30 * SECOND;
/**
 * Up to this age, a task's measured CPU use may include a slow start: two minutes, plus the minute that is measured.
 */
export const SLOW_START_TIME = 3 * MINUTE;
/** A task counts with at most this many times its reservation, so that one figure can't outweigh all others. */
const MAX_TIMES_RESERVED = 4;

export function isWarm({ state, age }: PlacedTask): boolean {
  return state === 'running' && age >= WARM_UP_TIME;
}

/** Collects the CPU use of a service's tasks. A machine's figure counts only for a task that the manager sees there. */
export function collectTaskFigures(
  service: ListedAutoscaledService,
  { machines, usage }: ReplicaReadings,
): TaskFigures {
  const maxCpus = Math.min(service.limit || Infinity, MAX_TIMES_RESERVED * service.reserved);
  const warm = service.tasks.filter(isWarm);
  const measured = warm.flatMap(({ slot, nodeId = '', age }) => {
    const machine = machines.get(nodeId);
    if (machine === undefined) return [];
    const { tasks = [], seconds = 0 } = usage.get(machine) ?? {};
    // One replica number (Swarm's slot) may have two containers, because the previous task's container may still be
    // stopping.
    const claims = tasks.filter((task) => task.service === service.name && task.slot === slot);
    if (claims.length === 0) return [];
    return [{ slot, machine, seconds, age, cpus: Math.min(maxCpus, Math.max(...claims.map(({ used }) => used.cpus))) }];
  });
  const slots = new Set(measured.map(({ slot }) => slot));
  const silentMachines = warm.flatMap(({ slot, nodeId = '' }) => (slots.has(slot) ? [] : (machines.get(nodeId) ?? [])));
  // Swarm spreads the requests evenly, so whatever a young task uses beyond the busiest older task is start-up work.
  const busiest = Math.max(0, ...measured.flatMap(({ age, cpus }) => (age >= SLOW_START_TIME ? [cpus] : [])));
  return {
    measured,
    load: measured.reduce((sum, { cpus }) => sum + Math.min(cpus, busiest), 0),
    silent: warm.length - measured.length,
    silentMachine: silentMachines.toSorted(compareText)[0],
    unplaced: service.tasks.filter(({ state }) => state === 'unplaced').length,
    covered: SECOND * Math.min(...measured.map(({ seconds }) => seconds)),
  };
}
