import type { ProbeOutcome } from '../../../lib/cluster/seen/observation.ts';
import type { PlantedBug } from '../planted/planted-bug.ts';
import { runScenario } from '../planted/scenario.ts';
import { slowManagersAtRest } from './ordeal.ts';

function asIfInTime(outcome: ProbeOutcome): ProbeOutcome {
  if (outcome.kind !== 'answered') return outcome;
  const { isEngineLate: _, ...probe } = outcome.probe;
  return { kind: 'answered', probe };
}

/** Bugs in the treatment of slow managers. */
export const slowBugs: readonly PlantedBug[] = [
  {
    name: 'late-means-leaderless',
    breaks: 'an engine that lists no nodes in time counts as one without a leader',
    caughtBy: ['silence-is-no-alarm'],
    scenario: (seed, overrides) => runScenario(seed, overrides, slowManagersAtRest),
    plant: () => ({
      probe:
        (real) =>
        async (...question) =>
          new Map([...(await real(...question))].map(([id, outcome]) => [id, asIfInTime(outcome)])),
    }),
  },
];
