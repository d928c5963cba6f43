import { editingStory } from './people/play.ts';
import { Findings, RULES } from './rules/findings.ts';
import { scriptedStory } from './scripts/play.ts';
import { scriptOf } from './scripts/script.ts';
import { atEveryWrite, simulate } from './simulate.ts';
import type { Variation } from './world.ts';

/** The story of a seed, by the flag of `npm run sim`. */
export const STORIES = {
  deploys: editingStory,
  releases: (seed: number) => scriptedStory(scriptOf(seed)),
};

export interface SeedRange {
  readonly stories: keyof typeof STORIES;
  readonly from: number;
  readonly seeds: number;
  /** Tries each fault after each write, instead of the seed's own faults. @default false */
  readonly everyWrite?: boolean;
}

/** @returns `failures`: each with its command; `timeline`: of the first failure, or else of the last run */
export async function runSeeds({ stories, from, seeds, everyWrite }: SeedRange, variation: Variation = {}) {
  const failures: string[] = [];
  const total = new Findings();
  let shown = total;
  for (let seed = from; seed < from + seeds; seed++) {
    const story = STORIES[stories](seed);
    const runs = everyWrite ? atEveryWrite(story, variation) : [['', await simulate(story, variation)] as const];
    for await (const [harm, { findings, commands }] of runs) {
      if (failures.length === 0) shown = findings;
      const replay = `npm run sim -- --${stories} --seed ${seed} ${everyWrite ? `--every-write # ${harm}:` : '#'}`;
      failures.push(...findings.violations().map((what) => `${replay} ${what}`));
      total.count('runs');
      total.count('commands', commands.length);
      for (const [what, count] of findings.counts) total.count(what, count);
      for (const rule of findings.broken.keys()) total.count(`violations of "${RULES[rule]}"`);
    }
  }
  return { failures, counts: total.counts, timeline: shown.timeline() };
}
