import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ActionKind } from '../../lib/controller/plan/action.ts';
import { ACTIONS } from '../../lib/controller/plan/action-table.ts';
import { keysOf } from '../support/keys-of.ts';
import { variants } from '../support/variants.ts';
import { runCampaign } from './campaign.ts';

/** `campaign.test.ts` runs the seeds before this one. */
const FROM = 5;
const LAST_IN_CI = 25;
const LAST = Math.max(LAST_IN_CI, ...variants(400));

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
  'pauseRollout',
  'prepareOutage',
  'recordOutage',
  'rollBack',
  'tryKey',
  'unmarkVolume',
]);

/** Only the whole campaign must reach every action, because the seeds that this needs vary with each change. */
const EXPECTED_ACTIONS = variants(...keysOf(ACTIONS).filter((kind) => !RARE.has(kind)));

it(`the controller breaks no rule under faults: seeds ${FROM} to ${LAST}`, async () => {
  const wanted = LAST - FROM + 1;
  const { failures, seeds, coverage } = await runCampaign({ from: FROM, seeds: wanted, mostFailures: 3 });
  const shown = failures.map(({ seed, violations }) => `npm run sim -- --seed ${seed}: ${violations[0]?.rule}`);
  assert.deepEqual(shown, []);
  assert.equal(seeds, wanted);
  const missed = EXPECTED_ACTIONS.filter((kind) => !coverage.counts.has(`action ${kind}`));
  assert.deepEqual(missed, []);
});
