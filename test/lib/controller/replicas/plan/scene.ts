import type { ListedAutoscaledService, PlacedTask } from '../../../../../lib/cluster/seen/replica-list.ts';
import type { UsageReport } from '../../../../../lib/controller/observe/reports/usage-report.ts';
import type { ReplicaReadings } from '../../../../../lib/controller/replicas/plan/readings.ts';

export const MINUTE = 60_000;

/** A number is the task's use, in percent of its reservation. */
export type Use = number | 'silent' | 'young' | 'starting' | 'unplaced';

/** The readings of the service `web`, with the range 2-20 and the target 60%. Its tasks are on three machines in turn. */
export function readingsOf(
  uses: readonly Use[],
  change: Partial<ListedAutoscaledService> = {},
  now = 0,
): ReplicaReadings {
  const tasks = uses.map(
    (use, index): PlacedTask => ({
      slot: index + 1,
      nodeId: use === 'unplaced' ? undefined : `node${index % 3}`,
      state: use === 'starting' || use === 'unplaced' ? use : 'running',
      age: use === 'young' ? 10_000 : 3 * MINUTE,
    }),
  );
  const service: ListedAutoscaledService = {
    ...{ id: 'web1', name: 'web', version: 7, mode: 'replicated', replicas: uses.length, reserved: 1000, limit: 0 },
    labels: { 'everswarm.replicas': '2-20', 'everswarm.cpu': '60%' },
    ...{ update: 'none', deployedFor: undefined, tasks, networks: [], ...change },
  };
  const claimsOf = (machine: number) =>
    uses.flatMap((use, index) => {
      const percent = use === 'young' ? 400 : use;
      return index % 3 === machine && typeof percent === 'number' ? [claim(index + 1, percent)] : [];
    });
  return {
    list: { services: [service], total: 1 },
    machines: new Map([0, 1, 2].map((machine) => [`node${machine}`, `i-${machine}`])),
    usage: new Map([0, 1, 2].map((machine) => [`i-${machine}`, reportOf(claimsOf(machine))])),
    now,
  };
}

export function claim(slot: number, percent: number, service = 'web'): UsageReport['tasks'][number] {
  return { service, slot, used: { cpus: Math.round(percent * 10), memoryBytes: 0 } };
}

export function reportOf(tasks: UsageReport['tasks'], seconds = 60): UsageReport {
  return { seconds, total: { cpus: 64_000, memoryBytes: 1 }, used: { cpus: 0, memoryBytes: 0 }, tasks };
}

export const times = (count: number, use: Use): Use[] => Array.from({ length: count }, () => use);
