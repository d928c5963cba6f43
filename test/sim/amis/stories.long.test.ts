import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withdrawImage } from '../../../lab/region/ec2/images.ts';
import { powerCut } from '../../../lab/region/ec2/lifecycle.ts';
import { TAG } from '../../../lib/base/names.ts';
import { withGroup } from '../changes.ts';
import { acceptOutage, allowOutage } from '../outages/people.ts';
import type { Overrides } from '../overrides.ts';
import { specOf } from '../spec.ts';
import { db, finish } from '../stories/volumes.ts';
import { isManager } from '../victims.ts';
import { refreshByHand } from './new-amis.ts';
import { DAY, shop } from './shop.ts';

describe('a new AMI', () => {
  it('that works runs tasks before a second machine gets it', async () => {
    const { world, expire, until, settle, tried, withNewAmi } = await shop(specOf(3, 2));
    await expire();
    await until(() => [...tried].some((id) => (world.truth.engine(id)?.containers.size ?? 0) > 0));
    assert.deepEqual([tried.size, world.truth.live().length], [1, 6]);
    await settle();
    assert.deepEqual([tried.size, withNewAmi()], [5, 5]);
  });

  for (const [managers, workers] of [
    [3, 2],
    [3, 0],
    [1, 0],
  ] as const) {
    it(`on which no task starts is taken back: ${managers} + ${workers} machines`, async () => {
      const { world, expire, until, settle, tried, withNewAmi, returns } = await shop(specOf(managers, workers));
      const { fleet } = world;
      const { boot } = fleet;
      fleet.boot = (order) => {
        const booting = boot(order);
        for (const id of tried)
          fleet.world.startFaults.machines.set(id, { cause: 'runtime', lasts: 'forever', run: 0 });
        return booting;
      };
      if (managers === 1) await allowOutage(world, 'any');
      await expire();
      await until(async () => (await returns()) !== '');
      await settle();
      assert.match(await returns(), /because .*tasks/);
      assert.deepEqual([tried.size, withNewAmi()], [1, 0]);
    });
  }

  it('is taken back from the only manager', async () => {
    const { world, expire, settle, tried, withNewAmi } = await shop(specOf(1, 1), 'drops-vxlan');
    await allowOutage(world, 'any');
    await expire('managers');
    await settle();
    assert.deepEqual([tried.size, withNewAmi()], [1, 0]);
  });

  it('is taken back from the only manager with the consent of one order', async () => {
    const { world, newer, minute, until, settle, tried, withNewAmi } = await shop(specOf(1, 1), 'drops-vxlan');
    const workers = (await world.store.load()).committed?.images['workers'];
    await refreshByHand(world, newer);
    await world.pin((pin, group) => (group === 'workers' ? (workers ?? pin) : pin));
    await minute();
    await acceptOutage(world);
    await until(() => tried.size > 0);
    await settle();
    assert.deepEqual([tried.size, withNewAmi()], [1, 0]);
  });

  it('is taken back although a change of the group has left no machine with the former one', async () => {
    const { world, expire, until, settle, tried, withNewAmi } = await shop(specOf(3, 1), 'drops-vxlan');
    const [former = assert.fail()] = world.truth.sizedGroup('workers');
    await expire('workers');
    await until(() => tried.size > 0);
    void powerCut(world.region.internals.ec2, former);
    await world.commit((spec) => withGroup(spec, 'workers', { instanceType: 't4g.medium' }));
    await settle();
    assert.equal(withNewAmi(), 0);
  });

  it("of a person's refresh gets one machine, and repairs get the former one", async () => {
    const { world, newer, until, settle, tried, withNewAmi } = await shop(specOf(3, 3), 'drops-vxlan');
    await refreshByHand(world, newer);
    await until(() => tried.size > 0);
    const victims = world.truth.live().filter(({ id }) => !tried.has(id));
    for (const victim of victims) void powerCut(world.region.internals.ec2, victim);
    await settle();
    assert.deepEqual([tried.size, withNewAmi()], [1, 0]);
  });

  it('is not held by a service that was down before', async () => {
    const { expire, crash, minute, settle, withNewAmi } = await shop(specOf(1, 2));
    crash(2_000);
    await minute();
    await expire();
    await settle();
    assert.equal(withNewAmi(), 2);
  });

  it('is taken back if a service breaks meanwhile, and gets another trial after a week', async () => {
    const { world, expire, crash, until, settle, tried, withNewAmi, returns } = await shop(specOf(1, 2));
    await expire();
    await until(() => tried.size > 0);
    crash(2_000);
    await settle();
    assert.match(await returns(), /because (web worked before|the tasks of web fail)/);
    crash(undefined);
    await settle();
    await world.clock.advance(2 * DAY);
    await settle();
    assert.deepEqual([tried.size, withNewAmi()], [1, 0]);
    await world.clock.advance(6 * DAY);
    await settle();
    assert.equal(withNewAmi(), 2);
  });

  it('stays on one machine if it fails and the former one is withdrawn, until a person resumes', async () => {
    const { world, newer, expire, until, settle, withNewAmi } = await shop(specOf(1, 2), 'drops-vxlan');
    for (const former of newer.keys()) withdrawImage(world.region.internals.ec2, former);
    await expire();
    await until(async () => (await world.store.load()).records.rollouts.get('workers')?.pause !== undefined);
    assert.equal(withNewAmi(), 1);
    await world.store.setRolloutPause('workers', undefined);
    await settle();
    assert.equal(withNewAmi(), 2);
  });

  it('is tried on a worker first if the only manager has a disk, although the image of the workers is new', async () => {
    const spec = specOf(1, 1);
    const { world, expire, settle, tried } = await shop(
      { ...spec, volumes: { ...spec.volumes, window: 'any' } },
      'drops-vxlan',
    );
    await finish(world, db(world).deploy({ home: '10.42.0.10', sizeGiB: 10 }));
    await allowOutage(world, 'any');
    await settle();
    await expire('managers');
    await settle();
    assert.deepEqual(
      [...tried].map((id) => world.truth.instance(id)?.tags.get(TAG.group)),
      ['workers'],
    );
  });

  it('gets its second trial in the next weekly window', async () => {
    const { world, expire, until, settle, tried, withNewAmi, returns } = await shop(specOf(1, 0));
    // The world begins on Monday at 12:00.
    const monday = world.clock.now();
    await allowOutage(world, 'Mon 12:15-15:15');
    await expire();
    world.fleet.world.startFaults.services.set('web', (id) => tried.has(id));
    await until(async () => (await returns()) !== '');
    await settle();
    world.fleet.world.startFaults.services.delete('web');
    await world.clock.advance(monday + 7 * DAY - world.clock.now());
    await until(() => withNewAmi() === 1);
  });

  it('waits while no machine answers about it, people are told, and repairs continue', async () => {
    let isMute = false;
    const dependencies: Overrides['dependencies'] = (real) => ({
      ...real,
      askAboutTrial: (...given) =>
        (isMute ? undefined : real.askAboutTrial?.(...given)) ?? Promise.reject(new Error('no')),
    });
    const { world, expire, until, tried } = await shop(specOf(3, 2), undefined, { dependencies });
    const { truth, store, region } = world;
    await expire();
    await until(() => tried.size > 0);
    isMute = true;
    await until(async () => (await store.events(5)).some(({ notice, reason }) => notice && /not proven/.test(reason)));
    const victim = truth.live().find(isManager) ?? assert.fail();
    void powerCut(region.internals.ec2, victim);
    await until(() => truth.live().filter(({ id }) => id !== victim.id && truth.votes(id)).length === 3);
    assert.equal(tried.size, 1);
  });
});
