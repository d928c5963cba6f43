import type { Story } from '../simulate.ts';
import { oneOf } from './project.ts';
import { begin, SHARING_STEPS, STEPS } from './steps.ts';
import { Team } from './team.ts';

const STEPS_OF_A_SEED = 8;
/** Each third seed continues with so many steps about shared volumes. */
const STEPS_OF_SHARING = 4;
const weighted = (steps: typeof STEPS) => steps.flatMap((one) => Array.from({ length: one.weight }, () => one));

/** People make up a project, edit its mounts and answer the refusals, until a rule breaks. */
export function editingStory(seed: number): Story {
  return async (world, ledger) => {
    const team = new Team(world, ledger, seed);
    const last = STEPS_OF_A_SEED + (seed % 3 === 0 ? STEPS_OF_SHARING : 0);
    for (let count = 0; count <= last; count++) {
      const stack = team.dice.pick([...team.stacks.values()]);
      const { what, step } = oneOf(team.dice, weighted(count <= STEPS_OF_A_SEED ? STEPS : SHARING_STEPS));
      world.findings.note(stack === undefined ? 'begin' : `${stack.name}: ${what}`);
      await (stack === undefined ? begin(team) : step(team, stack));
    }
  };
}
