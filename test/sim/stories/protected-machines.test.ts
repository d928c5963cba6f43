import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isWholeWithin, run, runScenario } from '../planted/scenario.ts';
import { withWorkers } from '../spec.ts';
import { cut, isManager } from '../victims.ts';
import type { World } from '../world.ts';
import { MINUTE } from './story.ts';

const play = async (story: (world: World) => Promise<void>) => assert.deepEqual(await runScenario(1, {}, story), []);

describe('a machine with termination protection (Safety 37)', () => {
  it('holds neither the end of another worker nor the repair of a manager, and people hear of it once', () =>
    play(async (world) => {
      const { truth, region, outlets } = world;
      const [kept = assert.fail(), other = assert.fail()] = truth.sizedGroup('workers');
      Object.assign(kept, { terminationProtected: true });
      for (const { id } of [kept, other]) void region.ec2.stopByHand(id);
      await run(world, 3 * MINUTE);
      assert.equal(other.state, 'terminated');

      const manager = truth.live().find(isManager) ?? assert.fail();
      world.fleet.faults.killEngine(manager.id);
      await run(world, 5 * MINUTE);
      assert.ok(truth.works(manager));
      assert.equal(outlets.sent.filter((text) => text.includes(`(${kept.id}): OperationNotPermitted`)).length, 1);

      Object.assign(kept, { terminationProtected: false });
      assert.ok(await isWholeWithin(world, 3 * MINUTE));
    }));

  it('does not keep its group from launching machines while it should leave', () =>
    play(async (world) => {
      const { truth } = world;
      const workers = () => truth.sizedGroup('workers');
      for (const worker of workers()) Object.assign(worker, { terminationProtected: true });
      await world.commit((spec) => withWorkers(spec, 1));
      await run(world, 3 * MINUTE);
      await world.commit((spec) => withWorkers(spec, 2));
      cut(world, workers().find((one) => truth.works(one)) ?? assert.fail());
      await run(world, 3 * MINUTE);
      assert.equal(workers().filter((one) => truth.works(one)).length, 1);
    }));
});
