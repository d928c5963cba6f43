import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { METRIC } from '../../../lib/base/metrics.ts';
import { isWholeWithin, run, runScenario } from '../planted/scenario.ts';
import { specOf } from '../spec.ts';
import { MINUTE } from '../stories/story.ts';
import { db, deployDb, finish, NEW_DISK } from '../stories/volumes.ts';
import { isManager, running } from '../victims.ts';
import { mountedDisks } from '../volumes/failing-disks.ts';
import { beginVolumes } from '../volumes/people.ts';
import type { World } from '../world.ts';
import { slowManagersAtRest } from './ordeal.ts';

async function play(spec: ReturnType<typeof specOf>, story: (world: World) => Promise<void>): Promise<void> {
  assert.deepEqual(await runScenario(1, { checksServices: true }, story, spec), []);
}

const managersOf = (world: World) =>
  running(world)
    .filter(isManager)
    .map(({ id }) => id);

describe('silence alone raises no other alarm (Safety 42)', () => {
  it('the only manager has a disk, and is slow for 20 minutes', () =>
    play(specOf(1, 0), async (world) => {
      beginVolumes(world);
      await finish(world, db(world).deploy({ home: '10.42.0.10', sizeGiB: 10 }));
      await isWholeWithin(world, 10 * MINUTE);
      await slowManagersAtRest(world, 20);
      assert.deepEqual(world.outlets.mailed, []);
      assert.equal((await world.store.status())?.whole, true);
    }));

  it('an unchanged list of the services is stored only every five minutes', () =>
    play(NEW_DISK.spec, async (world) => {
      const revision = async () => (await world.store.load()).records.watch?.revision ?? 0;
      await deployDb(world, 'on a disk');
      await run(world, 2 * MINUTE);
      const before = await revision();
      await run(world, 6 * MINUTE);
      assert.equal(await revision(), before + 1);
    }));

  it('three managers are slow', () => play(specOf(3, 1), slowManagersAtRest));

  it('people hear of managers whose agents are all offline', () =>
    play(specOf(3, 0), async (world) => {
      for (const id of managersOf(world)) world.fleet.faults.agentOffline(id);
      await run(world, 20 * MINUTE);
      world.outlets.metrics.clear();
      await run(world, 2 * MINUTE);
      const { SilentManagers, QuorumMargin } = Object.fromEntries(world.outlets.metrics);
      assert.deepEqual([SilentManagers, QuorumMargin], [3, undefined]);
    }));

  it('a silent worker is named, and its disk neither waits nor stops being full', () =>
    play(NEW_DISK.spec, async (world) => {
      await deployDb(world, 'on a disk');
      (mountedDisks(world)[0] ?? assert.fail()).usedBytes = 9.5 * 2 ** 30;
      await run(world, 2 * MINUTE);
      world.fleet.faults.agentOffline(db(world).diskWithData?.attachment?.instanceId ?? '');
      await run(world, 7 * MINUTE);
      world.outlets.metrics.clear();
      await run(world, 2 * MINUTE);
      const { WaitingVolumes, FullDisks } = Object.fromEntries(world.outlets.metrics);
      assert.deepEqual([WaitingVolumes, FullDisks], [undefined, 1]);
      assert.deepEqual(
        world.sideRules.lastHeld.map(({ rule }) => rule),
        ['silent'],
      );
    }));

  it('the run that meets hanging engines finds out that they have lost their leader', async () => {
    for (const seconds of [5, 18, 25, 40]) {
      await play(specOf(3, 0), async (world) => {
        const { clock, lambda, fleet, outlets } = world;
        await clock.run(() => lambda.running.size > 0, 2 * MINUTE);
        await run(world, 5 * MINUTE - seconds * 1000);
        fleet.faults.partition(managersOf(world).map((id) => [id]));
        await run(world, seconds * 1000 + 50_000);
        assert.equal(outlets.metrics.get(METRIC.quorumMargin), -1, `cut ${seconds} s before the run`);
      });
    }
  });
});
