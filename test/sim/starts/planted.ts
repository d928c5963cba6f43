import type { StartTrial } from '../../../lib/cluster/seen/service-list.ts';
import type { PlantedBug } from '../planted/planted-bug.ts';
import { runScenario, type Scenario } from '../planted/scenario.ts';
import { breakStartsAtRest } from './ordeal.ts';

const scenario: Scenario = (seed, overrides) =>
  runScenario(seed, { ...overrides, checksServices: true }, breakStartsAtRest);

const FAILED: StartTrial = { container: 'failed', leftovers: [], runningTasks: 0 };

/** Bugs in the treatment of machines on which tasks don't start. */
export const startBugs: readonly PlantedBug[] = [
  {
    name: 'blames-the-machine',
    breaks: 'a rejected task counts as a fault of its machine, without a trial',
    caughtBy: ['the-healthy-are-spared'],
    scenario,
    plant: () => ({ watch: (real) => ({ ...real, tryStarts: async (ids) => new Map(ids.map((id) => [id, FAILED])) }) }),
  },
  {
    name: 'ready-means-healthy',
    breaks: 'the controller forgets the machines that start no tasks',
    caughtBy: ['half-dead-is-repaired-or-named'],
    scenario,
    plant: () => ({
      store: (real) => ({ ...real, putWatch: (record, events) => real.putWatch({ ...record, machines: [] }, events) }),
    }),
  },
];
