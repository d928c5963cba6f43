import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runCampaign } from './campaign.ts';

/** A sample. `npm test -- --all` runs the seeds up to 400, and `npm run sim` runs any number. */
const SEEDS = 4;

describe('the simulation', () => {
  it(`breaks no rule under faults, and the cluster is whole again afterwards: seeds 1 to ${SEEDS}`, async () => {
    const { failures, seeds } = await runCampaign({ from: 1, seeds: SEEDS, mostFailures: 3 });
    const shown = failures.map(({ seed, violations }) => `npm run sim -- --seed ${seed}: ${violations[0]?.rule}`);
    assert.deepEqual(shown, []);
    assert.equal(seeds, SEEDS);
  });
});
