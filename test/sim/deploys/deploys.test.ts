import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSeeds } from './campaign.ts';
import { simulateDeploys } from './simulate.ts';

/** A sample. `npm run sim -- --deploys` runs any number. */
const SEEDS = 20;

describe('the simulation of deploy', () => {
  it(`loses no write without a word: seeds 1 to ${SEEDS}`, async () => {
    const { failures, counts } = await runSeeds({ from: 1, seeds: SEEDS });
    assert.deepEqual(failures, []);
    const cases = ['harmless deployments', 'unchanged files', 'refusals ended by a remedy', 'losses excused by --skip'];
    for (const what of cases) assert.ok(counts.has(what), `no seed has ${what}`);
  });

  it('gives the same timeline for the same seed, and another one for another seed', async () => {
    const { timeline } = await simulateDeploys(3);
    assert.deepEqual((await simulateDeploys(3)).timeline, timeline);
    assert.notDeepEqual((await simulateDeploys(4)).timeline, timeline);
  });
});
