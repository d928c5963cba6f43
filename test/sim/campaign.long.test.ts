import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ActionKind } from '../../lib/controller/plan/action.ts';
import { ACTIONS } from '../../lib/controller/plan/action-table.ts';
import { keysOf } from '../support/keys-of.ts';
import { variants } from '../support/variants.ts';
import { runCampaign } from './campaign.ts';

/** `campaign.test.ts` runs the seeds before this one. */
const FROM = 5;
const LAST = 400;
/** Without the variants, the campaign ends after this seed, or later when it has seen every kind of action. */
const AT_LEAST = Math.max(65, ...variants(LAST));
const STEP = 50;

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

/** This action needs more than twice as many seeds as all others, so only the whole campaign waits for it. */
const LATE: readonly ActionKind[] = AT_LEAST < LAST ? ['growDisk'] : [];

const title = 'the controller performs every kind of action and breaks no rule under faults';

it(`${title}: seeds ${FROM} to ${AT_LEAST} or more`, async () => {
  let missed = keysOf(ACTIONS).filter((kind) => !RARE.has(kind) && !LATE.includes(kind));
  for (let [from, to] = [FROM, AT_LEAST]; missed.length > 0 && from <= LAST; [from, to] = [to + 1, to + STEP]) {
    const wanted = Math.min(to, LAST) - from + 1;
    const { failures, seeds, coverage } = await runCampaign({ from, seeds: wanted, mostFailures: 3 });
    const shown = failures.map(({ seed, violations }) => `npm run sim -- --seed ${seed}: ${violations[0]?.rule}`);
    assert.deepEqual(shown, []);
    assert.equal(seeds, wanted);
    missed = missed.filter((kind) => !coverage.counts.has(`action ${kind}`));
  }
  assert.deepEqual(missed, []);
});
