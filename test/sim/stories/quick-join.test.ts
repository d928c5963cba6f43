import assert from 'node:assert/strict';
import { it } from 'node:test';
import { powerCut } from '../../../lab/region/ec2/lifecycle.ts';
import { scaleOut } from '../figures/scale-out.ts';
import type { Overrides } from '../overrides.ts';
import { isWholeWithin, run, runScenario } from '../planted/scenario.ts';
import type { World } from '../world.ts';
import { MINUTE } from './story.ts';

it('a new worker that starts while the managers answer joins on these answers', async () => {
  const steps: string[] = [];
  let duringProbe = async () => {};
  const dependencies: Overrides['dependencies'] = (real) => ({
    ...real,
    async probe(...question) {
      steps.push('probe');
      await duringProbe();
      return await real.probe(...question);
    },
    async perform(action, context) {
      const outcome = await real.perform(action, context);
      if (outcome.ok && (action.kind === 'launch' || action.kind === 'join')) steps.push(action.kind);
      return outcome;
    },
  });
  const play = async (world: World) => {
    const { truth, clock, region, fleet } = world;
    await run(world, 2 * MINUTE);
    duringProbe = async () => {
      const id = truth.live().find(({ state }) => state === 'pending')?.id;
      if (id === undefined) return;
      while (fleet.machines.get(id)?.agent !== 'on') await clock.sleep(100);
    };
    steps.length = 0;
    void powerCut(region.internals.ec2, truth.sizedGroup('workers')[0] ?? assert.fail());
    await run(world, 5_000);
    assert.ok(await isWholeWithin(world, 5 * MINUTE));
  };
  assert.deepEqual(await runScenario(1, { dependencies }, play), []);
  assert.match(steps.join(), /launch,probe,join/);
});

it('workers that were launched together join together, although their agents come online one by one', async () => {
  const { calls, ratio } = await scaleOut(17);
  assert.ok(ratio <= 1.25, `${ratio} times the minimum, with the calls ${calls.join('; ')}`);
});
