import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { publishImage } from '../../../../lab/region/ec2/images.ts';
import { isWholeWithin, run } from '../../../sim/planted/scenario.ts';
import { specOf } from '../../../sim/spec.ts';
import { VolumeCommands } from '../../../sim/volumes/commands.ts';
import { createWorld, type World } from '../../../sim/world.ts';

const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;

/** A whole cluster with a service. Its images are 31 days old now, on a Thursday, and there are newer ones. */
async function monthOld(prepare: (world: World, db: VolumeCommands) => Promise<void>) {
  const world = await createWorld({ seed: 1, spec: specOf(3, 1), scheduled: false });
  const db = new VolumeCommands(world, 'db');
  await settle(world);
  await prepare(world, db);
  const { ec2 } = world.region.internals;
  for (const parameter of ec2.publicParameters.keys()) publishImage(ec2, parameter);
  const first = new Set(world.truth.live().map(({ id }) => id));
  await world.clock.advance(31 * DAY);
  await settle(world);
  const unreplaced = () => world.truth.live().filter(({ id }) => first.has(id)).length;
  return { world, unreplaced };
}

/** Runs the controller each minute, until it has had nothing to do for some. @param command needs that time to pass */
async function settle(world: World, command?: Promise<void>): Promise<void> {
  for (let quiet = 0, minutes = 0; quiet < 3; minutes += 1) {
    assert.ok(minutes < 60, JSON.stringify(await world.store.status()));
    world.lambda.invoke('schedule');
    await run(world, MINUTE);
    assert.deepEqual(world.violations, []);
    quiet = (await world.store.status())?.whole === true && (await isWholeWithin(world, 0)) ? quiet + 1 : 0;
  }
  await command;
}

describe('after a month, the controller', () => {
  it('refreshes all groups only on Sunday, and is whole until then', async () => {
    const { world, unreplaced } = await monthOld((young, db) =>
      settle(young, db.deploy({ home: '10.42.0.10', sizeGiB: 10 })),
    );
    assert.equal(unreplaced(), 4);
    await world.clock.advance(Date.UTC(2026, 1, 8, 2, 50) - world.clock.now());
    await settle(world);
    assert.equal(unreplaced(), 4);
    await world.clock.advance(10 * MINUTE);
    await settle(world);
    assert.equal(unreplaced(), 0);
  });
});
