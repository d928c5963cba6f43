import { accessStory } from './access/story.ts';
import { runLifecycle } from './lifecycles/story.ts';
import { incidentStory } from './people/incidents.ts';
import { editingStory } from './people/play.ts';
import { Findings, RULES } from './rules/findings.ts';
import { scriptWithCronJobs } from './scripts/cron-jobs.ts';
import { scriptedStory } from './scripts/play.ts';
import { scriptOf } from './scripts/script.ts';
import { atEveryWrite, simulate } from './simulate.ts';
import type { Variation } from './world.ts';

/** The story of a seed, by the flag of `npm run sim`. */
export const STORIES = {
  access: accessStory,
  cron: (seed: number) => scriptedStory(scriptWithCronJobs(seed)),
  deploys: editingStory,
  incidents: incidentStory,
  releases: (seed: number) => scriptedStory(scriptOf(seed)),
};

export interface SeedRange {
  readonly stories: keyof typeof STORIES | 'lifecycles';
  readonly from: number;
  readonly seeds: number;
  /** Tries each fault after each write, instead of the seed's own faults. @default false */
  readonly everyWrite?: boolean | undefined;
}

/** @returns `failures`: each with its command; `timeline`: of the first failure, or else of the last run */
export async function runSeeds({ stories, from, seeds, everyWrite }: SeedRange, variation: Variation = {}) {
  const failures: string[] = [];
  const total = new Findings();
  let shown = total;
  for (let seed = from; seed < from + seeds; seed++) {
    for await (const [harm, { findings, commands }] of runsOf(seed, { stories, everyWrite }, variation)) {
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

async function* runsOf(seed: number, { stories, everyWrite }: Omit<SeedRange, 'from' | 'seeds'>, variation: Variation) {
  // A lifecycle has several clusters, and so counts its commands itself.
  if (stories === 'lifecycles')
    yield ['', { findings: await runLifecycle(seed, variation.product), commands: [] }] as const;
  else if (everyWrite) yield* atEveryWrite(STORIES[stories](seed), variation);
  else yield ['', await simulate(STORIES[stories](seed), variation)] as const;
}
