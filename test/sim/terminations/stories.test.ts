import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { terminate } from '../../../lab/region/ec2/lifecycle.ts';
import { PACES } from '../../../lab/region/paces.ts';
import { HOUR, MINUTE } from '../../../lib/base/time.ts';
import { variants } from '../../support/variants.ts';
import { makeRefreshDue, withoutWindow } from '../amis/new-amis.ts';
import { isWholeWithin, run, runScenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { addStranger } from '../stranger.ts';
import type { World } from '../world.ts';
import { UNRECORDED_ANSWERS } from './ordeal.ts';

/** Plays a story with three managers at EC2's pace, which must break no rule. */
async function play(story: (world: World) => Promise<void>, answers = UNRECORDED_ANSWERS[0]): Promise<void> {
  const settings = { ...PACES.ec2, ...answers };
  assert.deepEqual(await runScenario(1, { settings }, story, withoutWindow(specOf(3, 0))), []);
}

function terminateManager({ truth, region }: World) {
  const [manager = assert.fail()] = truth.live();
  terminate(region.internals.ec2, manager);
  return manager;
}

for (const answers of [UNRECORDED_ANSWERS[0], ...variants(...UNRECORDED_ANSWERS.slice(1))]) {
  describe(`failed boots, if EC2 has ${JSON.stringify(answers)}`, () => {
    it('end the rollout of their AMI (Safety 40)', () =>
      play(async (world) => {
        const { fleet, truth } = world;
        const badAmis = await makeRefreshDue(world);
        const isBad = (id: string) => badAmis.includes(truth.instance(id)?.imageId ?? '');
        const { boot } = fleet;
        fleet.boot = (order) => {
          const booting = boot(order);
          if (isBad(order.instanceId)) fleet.faults.failNextBoot(order.instanceId, 'the engine does not start');
          return booting;
        };
        await run(world, 25 * MINUTE);
        const boots = truth.instances().filter(({ id }) => isBad(id)).length;
        assert.ok(boots >= 1 && boots <= 6, `${boots} boots of the bad AMI`);
        assert.deepEqual(truth.flaws(), []);
      }, answers));

    it('stop costing money (Safety 9)', () =>
      play(async (world) => {
        const before = world.invariants.launches;
        world.weather.bootFails = 1;
        terminateManager(world);
        await run(world, HOUR);
        assert.equal(world.invariants.launches - before, 8);
      }, answers));
  });
}

describe('an instance that hangs in its shutdown without a profile', () => {
  it('is replaced once its interface is free', () =>
    play(async (world) => {
      Object.assign(world.region.settings, { shutdownMilliseconds: 20 * MINUTE, dismantleMilliseconds: 20 * MINUTE });
      const manager = terminateManager(world);
      await run(world, 15 * MINUTE);
      assert.deepEqual(world.truth.flaws(), [`${manager.id} is shutting-down`]);
    }));

  for (const owner of ['team', 'cluster']) {
    it(`is left alone and delays no repair, if it is another ${owner}'s with our tags (Safety 6)`, () =>
      play(async (world) => {
        const { truth, clock, store } = world;
        const manager = terminateManager(world);
        const stranger = truth.instance(addStranger(world.region, 'managers')) ?? assert.fail();
        const clientToken = owner === 'cluster' ? manager.clientToken?.replace(/[0-9a-f]+$/, 'abc') : undefined;
        Object.assign(stranger, { state: 'shutting-down', profile: undefined, clientToken });
        Object.assign(stranger, { stateReason: manager.stateReason, endedAt: manager.endedAt });
        world.tagger.tag(stranger.id, Object.fromEntries(manager.tags));
        assert.ok(await clock.run(() => !truth.isMachineMissing(), MINUTE));
        const { launches } = (await store.load()).records;
        assert.deepEqual(
          [...launches.values()].map(({ failures }) => failures),
          [0, 0, 0],
        );
        await run(world, 5 * MINUTE);
        assert.ok(await isWholeWithin(world, MINUTE));
        assert.equal((await store.status())?.whole, true);
      }));
  }
});
