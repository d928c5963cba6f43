import { run } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { MINUTE, type Story } from '../stories/story.ts';
import { cut, isManager, isWorker, running } from '../victims.ts';
import { SPARE, takeCapacity, withFallbackTypes } from './ordeal.ts';

export const CAPACITY_STORIES = Object.entries({ manager: isManager, worker: isWorker }).map(
  ([kind, isVictim]): Story => ({
    name: `a ${kind} returns with the third fallback type, which EC2 lists late`,
    spec: withFallbackTypes(specOf(1, 1)),
    async prepare(world) {
      await run(world, MINUTE);
      takeCapacity(world);
      Object.assign(world.region.settings, { instanceVisibleMilliseconds: 40_000 });
      return () => {
        for (const victim of running(world).filter(isVictim)) cut(world, victim);
      };
    },
    isDone: ({ truth }) => truth.live().some(({ type }) => type === SPARE),
    check({ truth, report }) {
      const { length } = truth.instances().filter(isVictim);
      if (length !== 2) report('no-more-than-declared', `the ${kind} has had ${length} machines`);
    },
  }),
);
