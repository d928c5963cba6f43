import { METRIC } from '../../../lib/base/metrics.ts';
import { isWholeWithin, run } from '../planted/scenario.ts';
import { isManager, running } from '../victims.ts';
import type { World } from '../world.ts';

const MINUTE = 60_000;
const STREAM = 420;
const WAYS = ['info', 'nodes', 'script'] as const;

export function hasSlowManagers(seed: number): boolean {
  return seed % 3 === 0;
}

/**
 * Guarantee 42. The managers of a whole cluster get slow in changing ways: first some of them, and then all. Everything
 * works meanwhile, so people must hear only that they are silent.
 * @param minutes for how long all are slow
 */
export async function slowManagersAtRest(world: World, minutes = 3): Promise<void> {
  const { fleet, outlets, timeline, coverage } = world;
  if (!(await isWholeWithin(world, 5 * MINUTE))) return;
  const dice = world.dice(STREAM);
  const managers = running(world)
    .filter(isManager)
    .flatMap(({ id }) => fleet.machines.get(id) ?? []);
  coverage.fault('slow-managers');
  outlets.metrics.clear();
  for (const share of [0.5, 0.5, ...Array<number>(minutes).fill(1)]) {
    for (const one of managers) one.slow = dice.chance(share) ? dice.pick(WAYS) : undefined;
    timeline.add('fault', `the managers are slow in: ${managers.map(({ slow = 'nothing' }) => slow).join(', ')}`);
    await expectNoAlarm(world, MINUTE);
  }
  if (!outlets.metrics.has(METRIC.silentManagers)) world.report('silence-is-told', 'no pass counts silent managers');
  for (const one of managers) one.slow = undefined;
  await expectNoAlarm(world, 2 * MINUTE);
}

/** One value counts, because CloudWatch judges by those that it has when later ones are missing. */
async function expectNoAlarm(world: World, milliseconds: number): Promise<void> {
  const { outlets, sideRules, truth } = world;
  const end = world.now() + milliseconds;
  while (world.now() < end && !(await run(world, 2_000))) {
    const {
      QuorumMargin = 0,
      QuorumAtRisk = 0,
      WaitingVolumes = 0,
      SecondsNotWhole = 0,
    } = Object.fromEntries(outlets.metrics);
    const claims = [
      ...(QuorumMargin < 0 || QuorumAtRisk > 0 ? ['the quorum is lost or at risk'] : []),
      ...(WaitingVolumes > 0 ? ['a service waits for its disk'] : []),
      ...(SecondsNotWhole >= 15 * 60 ? ['the cluster does not match its spec'] : []),
      ...sideRules.lastHeld.map(({ reason }) => reason).filter((reason) => BLAME.test(reason)),
    ];
    if (claims.length === 0) continue;
    // A rollout may have begun meanwhile.
    if (truth.flaws().length > 0) return;
    world.report('silence-is-no-alarm', claims.join('; '));
  }
}

const BLAME = /(no|without a) quorum|to offer the disk|answer.*everswarm (machine )?replace/;
