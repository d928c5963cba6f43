import { createDice } from '../dice.ts';
import { oneOf } from './people/project.ts';
import { begin, SHARING_STEPS, STEPS } from './people/steps.ts';
import type { Seams } from './seams.ts';
import { type Rule, Violation, World } from './world.ts';

export interface SeedResult {
  readonly violation: { readonly rule: Rule | 'crash'; readonly what: string } | undefined;
  readonly timeline: readonly string[];
  readonly counts: ReadonlyMap<string, number>;
}

const STEPS_OF_A_SEED = 8;
/** Each third seed continues with so many steps about shared volumes. */
const STEPS_OF_SHARING = 4;
const weighted = (steps: typeof STEPS) => steps.flatMap((one) => Array.from({ length: one.weight }, () => one));

/**
 * Lets people deploy to a model of a Swarm, with the real product, until a rule breaks. The rule: each acknowledged write
 * is where its service reads it, and no second stack or task writes to its disk, unless a person has said otherwise.
 */
export async function simulateDeploys(seed: number, seams: Seams = {}): Promise<SeedResult> {
  const world = new World(createDice(seed, 1), seams);
  const { dice, timeline, counts } = world;
  try {
    const last = STEPS_OF_A_SEED + (seed % 3 === 0 ? STEPS_OF_SHARING : 0);
    for (let count = 0; count <= last; count++) {
      const stack = dice.pick([...world.stacks.values()]);
      const { what, step } = oneOf(dice, weighted(count <= STEPS_OF_A_SEED ? STEPS : SHARING_STEPS));
      timeline.push(stack === undefined ? 'begin' : `${stack.name}: ${what}`);
      await (stack === undefined ? begin(world) : step(world, stack));
      world.count('acknowledged writes', world.ledger.work(world.mountsSources));
    }
    return { violation: undefined, timeline, counts };
  } catch (error) {
    if (error instanceof Violation) return { violation: { rule: error.rule, what: error.message }, timeline, counts };
    return {
      violation: { rule: 'crash', what: String(error instanceof Error ? error.stack : error) },
      timeline,
      counts,
    };
  }
}
