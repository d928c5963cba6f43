import { REPLICA_LABELS } from '../../../lib/base/names.ts';
import type { ListedAutoscaledService } from '../../../lib/cluster/seen/replica-list.ts';
import type { UsageReport } from '../../../lib/controller/observe/reports/usage-report.ts';
import type { ReplicaChoreOptions } from '../../../lib/controller/replicas/chore.ts';
import type { ReplicaReadings } from '../../../lib/controller/replicas/plan/readings.ts';
import { QUIET_FOR } from '../../../lib/controller/replicas/plan/replicas.ts';
import type { PlantedBug } from '../planted/planted-bug.ts';
import {
  busyWhilePaused,
  deployedMeanwhile,
  diesWhileAsked,
  machinesFallSilent,
  moreThanTheMost,
  upAndDown,
  withoutLabels,
  workEnds,
  workerLies,
} from './stories.ts';

/** Bugs in the replicas that follow CPU. */
export const replicaBugs: readonly PlantedBug[] = [
  {
    name: 'grows-beyond-the-range',
    breaks: 'a busy service gets more replicas than its label allows',
    caughtBy: ['replicas-stay-in-range'],
    scenario: moreThanTheMost,
    plant: changedService((one) => ({ ...one, labels: { ...one.labels, [REPLICA_LABELS.range]: '2-500' } })),
  },
  {
    name: 'scales-a-paused-update',
    breaks: 'a paused update counts as finished, so scaling resumes it',
    caughtBy: ['updates-are-left-alone'],
    scenario: busyWhilePaused,
    plant: changedService((one) => (one.update === 'paused' ? { ...one, update: 'completed' } : one)),
  },
  {
    name: 'scales-any-version',
    breaks: 'the command scales the newest version of a service, not the one that was judged',
    caughtBy: ['updates-are-left-alone'],
    scenario: deployedMeanwhile,
    plant: changedChore((real) => ({
      async scale(command) {
        const list = await real.list(command.via, new AbortController().signal);
        const versionOf = (id: string) => (list.seen ? list.value.services.find((one) => one.id === id)?.version : 0);
        const orders = command.orders.map((one) => ({ ...one, version: versionOf(one.id) ?? 0 }));
        return await real.scale({ ...command, orders });
      },
    })),
  },
  {
    name: 'shrinks-at-once',
    breaks: 'a service shrinks without five quiet minutes',
    caughtBy: ['shrinks-after-five-minutes'],
    scenario: workEnds,
    plant: changedQuiet((since) => since - QUIET_FOR),
  },
  {
    name: 'never-shrinks',
    breaks: 'each check begins the quiet time again',
    caughtBy: ['replicas-shrink'],
    scenario: upAndDown,
    plant: changedQuiet((_, now) => now),
  },
  {
    name: 'silent-is-idle',
    breaks: 'the tasks of a machine that gives no figures count as idle',
    caughtBy: ['shrinks-after-five-minutes'],
    scenario: machinesFallSilent,
    plant: changedReadings(({ list, machines, usage }) => {
      const idle = { cpus: 0, memoryBytes: 0 };
      const tasks = list.services.flatMap(({ name, tasks }) =>
        tasks.map(({ slot }) => ({ service: name, slot, used: idle })),
      );
      const report: UsageReport = { seconds: 60, total: idle, used: idle, tasks };
      // As one machine, so that the controller has no other witness.
      const [id = '', own = report] = [...usage][0] ?? [];
      const all = { ...own, tasks: [...own.tasks, ...tasks] };
      return { machines: new Map([...machines.keys()].map((node) => [node, id])), usage: new Map([[id, all]]) };
    }),
  },
  {
    name: 'any-machine-speaks-for-a-task',
    breaks: "a worker's figures count for tasks on other machines",
    caughtBy: ['liar-shrinks-nothing'],
    scenario: workerLies('all-are-idle'),
    plant: changedReadings(({ usage }) => {
      const [longest] = [...usage.values()].sort((a, b) => b.tasks.length - a.tasks.length);
      return { usage: new Map([...usage].map(([id, own]) => [id, longest ?? own])) };
    }),
  },
  {
    name: 'asks-without-labels',
    breaks: 'the controller reads the replicas in every cluster',
    caughtBy: ['no-call-without-labels'],
    scenario: withoutLabels,
    plant: () => ({
      watch: (real) => ({
        ...real,
        chores: (real.chores ?? []).map((one) =>
          one.follows === 'load' ? { follows: one.follows, hasRecord: () => true, run: (all) => one.run(all) } : one,
        ),
      }),
    }),
  },
  {
    name: 'repairs-wait-for-figures',
    breaks: 'a pass begins only when all machines have given their figures',
    caughtBy: ['repairs-do-not-wait'],
    scenario: diesWhileAsked,
    plant() {
      let measured: Promise<unknown> = Promise.resolve();
      return {
        replicas: (real) => ({
          ...real,
          measure(instanceIds, signal) {
            const figures = real.measure(instanceIds, signal);
            measured = figures;
            return figures;
          },
        }),
        observe:
          (real) =>
          (...given) =>
            measured.then(() => real(...given)),
      };
    },
  },
];

function changedChore(change: (real: ReplicaChoreOptions) => Partial<ReplicaChoreOptions>): PlantedBug['plant'] {
  return () => ({ replicas: (real) => ({ ...real, ...change(real) }) });
}

function changedReadings(change: (readings: ReplicaReadings) => Partial<ReplicaReadings>): PlantedBug['plant'] {
  return changedChore((real) => ({ plan: (before, seen) => real.plan(before, { ...seen, ...change(seen) }) }));
}

function changedService(change: (service: ListedAutoscaledService) => ListedAutoscaledService): PlantedBug['plant'] {
  return changedChore((real) => ({
    async list(via, signal) {
      const list = await real.list(via, signal);
      return list.seen ? { ...list, value: { ...list.value, services: list.value.services.map(change) } } : list;
    },
  }));
}

/** Changes the beginning of the quiet time that the controller remembers. */
function changedQuiet(change: (since: number, now: number) => number): PlantedBug['plant'] {
  return changedChore((real) => ({
    plan(before, readings) {
      const services = (before?.services ?? []).map(({ quiet, ...one }) => ({
        ...one,
        quiet: quiet && { ...quiet, since: change(quiet.since, readings.now) },
      }));
      return real.plan(before && { ...before, services }, readings);
    },
  }));
}
