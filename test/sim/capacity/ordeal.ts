import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import { unrepairedFlaws } from '../flaws.ts';
import { isWholeWithin, run } from '../planted/scenario.ts';
import { MINUTE } from '../stories/story.ts';
import { cut, running } from '../victims.ts';
import { calmWeather } from '../weather.ts';
import type { World } from '../world.ts';

const STREAMS = { early: 580, late: 581 };
const LIMIT = 10 * MINUTE;
/** All that people declare as a group's first type. */
const FIRST_TYPES = ['t4g.small', 't4g.medium', 't4g.large'];
export const SOLD_OUT = 'm6g.large';
export const NOT_OFFERED = 'm8g.large';
export const SPARE = 'm7g.large';
const LISTS = [[SPARE], [SOLD_OUT, SPARE], [NOT_OFFERED, 'r7g.large', SOLD_OUT]];

export function lacksCapacity(seed: number): boolean {
  return seed % 7 === 4;
}

export function withFallbackTypes(spec: ClusterSpec, fallbackTypes = [SOLD_OUT, NOT_OFFERED, SPARE]): ClusterSpec {
  const groups = Object.entries(spec.groups).map(([name, group]) => [name, { ...group, fallbackTypes }]);
  return { ...spec, groups: Object.fromEntries(groups) };
}

/** This fault never ends. */
export function takeCapacity({ region, coverage, timeline }: World): void {
  for (const type of [...FIRST_TYPES, SOLD_OUT]) region.ec2.setSoldOut(type, true);
  const missingTypes = Object.fromEntries(region.context.zones.map((zone) => [zone, [NOT_OFFERED]]));
  Object.assign(region.settings, { missingTypes });
  coverage.fault('sold-out');
  timeline.add('fault', `EC2 has no more ${FIRST_TYPES.join(', ')} or ${SOLD_OUT}`);
}

/** Amid the other faults, the capacity goes, and a person keeps changing the list. */
export async function takeCapacityAmidFaults(world: World, duration: number): Promise<void> {
  const dice = world.dice(STREAMS.early);
  await world.clock.sleep(dice.within([0, duration / 2]));
  takeCapacity(world);
  for (;;) {
    await world.clock.sleep(dice.within([1_000, 2 * MINUTE]));
    if (world.haveFaultsEnded || world.removal.begun) return;
    await world.commit((spec) => withFallbackTypes(spec, dice.pick(LISTS)));
  }
}

/** A machine of a whole cluster dies. It must return, although answers get lost and EC2 lists new machines late. */
export async function expectAnotherType(world: World): Promise<void> {
  const { truth, weather, region } = world;
  if (!(await isWholeWithin(world, LIMIT))) return;
  const victim = world.dice(STREAMS.late).pick(running(world));
  if (victim === undefined) return;
  const end = world.now() + LIMIT;
  world.calmSince = undefined;
  Object.assign(weather, { lostAnswer: 0.3, storeLostAnswer: 0.05 });
  Object.assign(region.settings, { instanceVisibleMilliseconds: 10_000 });
  world.timeline.add('fault', `${victim.id} dies, and answers get lost`);
  cut(world, victim);
  while (!(await run(world, 5_000))) {
    const flaws = truth.withCache(() => unrepairedFlaws(truth));
    if (flaws.length === 0) break;
    if (world.now() >= end) world.report('returns-with-another-type', flaws.join('; '));
  }
  Object.assign(weather, calmWeather());
  Object.assign(region.settings, { instanceVisibleMilliseconds: 0 });
}
