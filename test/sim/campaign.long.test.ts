import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ActionKind } from '../../lib/controller/plan/action.ts';
import { ACTIONS } from '../../lib/controller/plan/action-table.ts';
import { keysOf } from '../support/keys-of.ts';
import { variants } from '../support/variants.ts';
import { runCampaign } from './campaign.ts';
import { CAMPAIGN_SEEDS, FIRST_SEED_VARIABLE } from './campaign-seeds.ts';

/** `campaign.test.ts` runs the seeds before this one. */
const FIRST_FIXED = 5;
/** CI stops at this seed, to stay within its budget. `npm run test:all -- --slice seeds` runs the rest. */
const SEEDS_IN_CI = 16;
const SEEDS = Math.max(SEEDS_IN_CI, ...variants(CAMPAIGN_SEEDS));
const firstSeed = process.env[FIRST_SEED_VARIABLE];
const hasFixedSeeds = firstSeed === undefined;
const FROM = hasFixedSeeds ? FIRST_FIXED : Number(firstSeed);
const LAST = hasFixedSeeds ? SEEDS : FROM + SEEDS - 1;
/** The runner takes a test for hung after 12 minutes, and in CI the campaign gets only the CPU that labs leave. */
const SEEDS_PER_TEST = 25;

/**
 * Actions that a few hundred seeds may not reach: they are rare (one in 200 seeds or more), or need a command that the
 * simulation does not give.
 */
const RARE: ReadonlySet<ActionKind> = new Set([
  'expireSnapshots',
  'abandonLaunch',
  'beginRecovery',
  'closeOutage',
  'closeRecovery',
  'endKeyTrial',
  'forceNewCluster',
  'forceTermination',
  'forgetStartRepair',
  'growFileSystem',
  'pauseRollout',
  'prepareOutage',
  'recordOutage',
  'rollBack',
  'tryKey',
  'unmarkVolume',
]);

const reached = new Set<string>();

for (let from = FROM; from <= LAST; from += SEEDS_PER_TEST) {
  const wanted = Math.min(SEEDS_PER_TEST, LAST - from + 1);
  it(`the controller breaks no rule under faults: seeds ${from} to ${from + wanted - 1}`, async () => {
    const { failures, seeds, coverage } = await runCampaign({ from, seeds: wanted, mostFailures: 3 });
    for (const name of coverage.counts.keys()) reached.add(name);
    const shown = failures.map(({ seed, violations }) => `npm run sim -- --seed ${seed}: ${violations[0]?.rule}`);
    assert.deepEqual(shown, []);
    assert.equal(seeds, wanted);
  });
}

// Only the whole campaign must reach every action, because the seeds that this needs vary with each change.
// New seeds can miss an action by chance, which would be a false alarm.
if (hasFixedSeeds && SEEDS === CAMPAIGN_SEEDS) {
  it('the seeds above reach every action that is not rare', () => {
    const missed = keysOf(ACTIONS).filter((kind) => !RARE.has(kind) && !reached.has(`action ${kind}`));
    assert.deepEqual(missed, []);
  });
}
