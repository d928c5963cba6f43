import assert from 'node:assert/strict';
import { mountsOf } from '../../../lab/machines/simulated/swarm/mounts.ts';
import { PACES } from '../../../lab/region/paces.ts';
import type { RegionSettings } from '../../../lab/region/settings.ts';
import { TAG } from '../../../lib/base/names.ts';
import { isWholeWithin } from '../planted/scenario.ts';
import { HOME_IDS, specOf, withHomes } from '../spec.ts';
import { MINUTE } from '../stories/story.ts';
import { db, finish } from '../stories/volumes.ts';
import { beginVolumes } from '../volumes/people.ts';
import { createWorld, type World } from '../world.ts';

export interface Death {
  readonly home: 'worker' | 'leader' | 'follower';
  /** EC2 terminates only an instance that has switched itself off. The others stay `running`. */
  readonly how: 'switched off' | 'dead host' | 'frozen';
  /** What differs from EC2's pace. @default nothing */
  readonly settings?: Partial<RegionSettings>;
  /** It also decides when the machine dies, between two scheduled runs of the controller. */
  readonly seed: number;
}

/** Seconds from the death of a volume's home until its task runs again, with the delays of EC2. */
export async function databasePause({ home, how, seed, settings }: Death): Promise<number> {
  const overrides = { settings: { ...PACES.ec2, ...settings }, checksServices: true };
  const world = await createWorld({ seed, spec: withHomes(specOf(3, 0)), overrides });
  const { clock, truth, region } = world;
  assert.ok(await isWholeWithin(world, 10 * MINUTE));
  const logicalId = logicalIdOf(world, home);
  const machine = () => truth.live().find(({ tags }) => tags.get(TAG.logicalId) === logicalId);
  const runs = () => mountsOf(truth.engine(machine()?.id ?? '')).length > 0;
  beginVolumes(world);
  await finish(world, db(world).deploy({ home: logicalId, sizeGiB: 10 }));
  assert.ok(await clock.run(runs, 5 * MINUTE));
  await clock.advance(6 * MINUTE + world.dice(30).within([0, MINUTE]));

  const victim = machine() ?? assert.fail();
  const died = world.now();
  const strikes = {
    'switched off': region.ec2.switchOff,
    'dead host': region.ec2.powerCut,
    frozen: world.fleet.freeze,
  };
  void strikes[how](victim.id);
  assert.ok(await clock.run(runs, 15 * MINUTE));
  assert.deepEqual(world.violations, []);
  return (world.now() - died) / 1000;
}

function logicalIdOf({ truth }: World, home: Death['home']): string {
  if (home === 'worker') return HOME_IDS[0] ?? assert.fail();
  const leader = truth.leader()?.engine.instanceId;
  const manager = truth
    .live()
    .find(({ id, tags }) => tags.get(TAG.group) === 'managers' && (id === leader) === (home === 'leader'));
  return manager?.tags.get(TAG.logicalId) ?? assert.fail();
}
