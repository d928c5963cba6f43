import type { World } from '../world.ts';

/** All ways in which EC2 might treat an instance that is still `shutting-down`, where no recording settles it. */
export const UNRECORDED_ANSWERS = [true, false].flatMap((freesInterfaceEarly) =>
  [true, false].map((refusesTokenEarly) => ({ freesInterfaceEarly, refusesTokenEarly })),
);

/** New AMIs come in every ninth seed, so a multiple of three would never combine the two. */
export function hasSlowTerminations(seed: number): boolean {
  return seed % 4 === 2;
}

/** Until the faults end, terminations take as long as recorded, so the controller meets machines without a profile. */
export function slowDownTerminations(world: World): void {
  const answers = world.dice(97).pick(UNRECORDED_ANSWERS);
  Object.assign(world.region.settings, { shutdownMilliseconds: 16_000, lastRunMilliseconds: 2_000 }, answers);
  world.timeline.add('fault', `terminations are slow: ${JSON.stringify(answers)}`);
}
