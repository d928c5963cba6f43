import type { AmiFlaw } from '../../../lab/machines/fleet.ts';
import { publishImage } from '../../../lab/region/ec2/images.ts';
import type { Instance } from '../../../lab/region/ec2/model.ts';
import { DAY } from '../../../lib/base/time.ts';
import type { ClusterSpec } from '../../../lib/spec/spec.ts';
import type { FaultPlan } from '../fault-plan.ts';
import type { World } from '../world.ts';

export function hasNewAmis(seed: number): boolean {
  return seed % 9 === 5;
}

/** All publishers have a new AMI. @returns its id, by the id of the former one */
export function publishAll({ region }: World, flaw?: AmiFlaw): ReadonlyMap<string, string> {
  const { ec2 } = region.internals;
  return new Map([...ec2.publicParameters].map(([parameter, former]) => [former, publishImage(ec2, parameter, flaw)]));
}

/** When the default maintenance window opens, on a Sunday. */
export const WINDOW_OPENS = Date.UTC(2026, 0, 11, 3);

/** Lets the controller refresh at any time, for tests that are not about the window. */
export function withoutWindow(spec: ClusterSpec): ClusterSpec {
  return { ...spec, volumes: { ...spec.volumes, window: 'any' } };
}

/** A month has passed, and all publishers have a good new AMI. @returns the ids of the new AMIs */
export async function makeRefreshDue(world: World): Promise<readonly string[]> {
  const newer = [...publishAll(world).values()];
  await world.pin((pin) => ({ ...pin, pinnedAt: world.clock.now() - 40 * DAY }));
  return newer;
}

/** Commits what `everswarm machine refresh` does, for all groups of the Swarm that have finished a rollout. */
export async function refreshByHand(world: World, newer: ReadonlyMap<string, string>): Promise<void> {
  const { rollouts } = (await world.store.load()).records;
  await world.pin((from, group) => {
    const [imageId, fromHash] = [newer.get(from.imageId), rollouts.get(group)?.good?.hash];
    const isInSwarm = world.truth.spec.groups[group]?.flavor !== 'vanilla';
    if (imageId === undefined || fromHash === undefined || !isInSwarm) return from;
    return { ...from, imageId, pinnedAt: world.clock.now(), refresh: { from, fromHash } };
  });
}

/** In the middle of the faults, a person rolls out a new AMI. Most are bad. */
export async function refreshSometime(world: World, { duration, strikes }: FaultPlan): Promise<void> {
  const dice = world.dice(88);
  await world.clock.sleep(dice.within([0, duration / 2]));
  if (world.removal.begun) return;
  // After a withdrawal, no good AMI may be left to return to. The guarantee names that exception.
  const hasWayBack = strikes.every(({ kind }) => kind !== 'images-withdrawn');
  // A single machine needs no overlay network. So it can't show the flaw.
  const flaw = hasWayBack && world.truth.managerIds().length > 1 && dice.chance(0.7) ? 'drops-vxlan' : undefined;
  world.coverage.fault('new-amis');
  world.timeline.add('fault', `a person refreshes all groups, and the new AMI ${flaw ?? 'works'}`);
  await refreshByHand(world, publishAll(world, flaw));
}

/** Safety 40, in a cluster that is whole again. */
export function checkAmis({ truth, region, report }: World): void {
  const isBad = ({ imageId }: Instance) => region.internals.ec2.images.get(imageId)?.flaw !== undefined;
  const bad = truth.live().filter(isBad);
  if (bad.length > 0) report('bad-ami-is-taken-back', `${bad.map(({ id }) => id).join(', ')} have it`);
}
