import assert from 'node:assert/strict';
import { existsSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { CAMPAIGN_FILE, CAMPAIGN_SEEDS, firstSeedOf } from '../sim/campaign-seeds.ts';
import { chooseSlice, SLICES, sliceOf } from '../slices.ts';
import { CI, isLong, means, runsIn } from '../tiers.ts';

const tiersOf = (file: string) => (['quick', 'ci', 'all'] as const).filter((tier) => runsIn(tier, file));

describe('the tiers', () => {
  it('take a new short file into the first, and a new long one only into the third', () => {
    assert.deepEqual(tiersOf('test/lib/new.test.ts'), ['quick', 'ci', 'all']);
    assert.deepEqual(tiersOf('test/e2e/heal.long.test.ts'), ['ci', 'all']);
    for (const folder of ['e2e', 'sim', 'lab']) assert.deepEqual(tiersOf(`test/${folder}/new.long.test.ts`), ['all']);
  });

  it('keep the stories that guard the rules of `deploy` in the first', () => {
    for (const name of ['edits/four-questions', 'access/access']) {
      assert.ok(existsSync(join(import.meta.dirname, `../sim/deploys/${name}.test.ts`)), name);
    }
    const files = globSync('test/sim/deploys/{access,edits}/*.test.ts', { cwd: join(import.meta.dirname, '../..') });
    const moved = files.filter((file) => !isLong(file) && !runsIn('quick', file));
    assert.deepEqual(moved, [], 'docs/dev/recipes.md says why `npm test` must run these files.');
  });

  it('lose no file of CI when it is renamed', () => {
    const files = globSync('test/**/*.test.ts', { cwd: join(import.meta.dirname, '../..') });
    const lost = CI.filter((entry) => !files.some((file) => means(entry, file)));
    assert.deepEqual(lost, [], 'Correct these entries of test/tiers.ts.');
  });
});

describe('the slices', () => {
  it('run every file once in ten nights, and something in each night', () => {
    const files = globSync('test/**/*.test.ts', { cwd: join(import.meta.dirname, '../..') });
    const chosen = Array.from({ length: 10 }, (_, day) => chooseSlice('today', new Date(Date.UTC(2027, 0, day, 2))));
    const nights = chosen.map((slice) => files.filter((file) => sliceOf(file) === slice));
    assert.deepEqual(nights.flat().sort(), files.sort());
    assert.ok(nights.every(({ length }) => length > 0));
  });

  it('give the campaign the same seeds all day, and none of them on the next day', () => {
    const seedAt = (time: string) => firstSeedOf(new Date(time));
    assert.equal(seedAt('2027-01-31T23:59Z'), seedAt('2027-01-31T00:00Z'));
    assert.ok(seedAt('2027-02-01T00:00Z') >= seedAt('2027-01-31T23:59Z') + CAMPAIGN_SEEDS);
    assert.ok(existsSync(join(import.meta.dirname, '../..', CAMPAIGN_FILE)));
  });

  it('can be chosen by their names', () => {
    const chosen = [...SLICES, 'other'].map((name) => chooseSlice(name, new Date()));
    assert.deepEqual(chosen, [...SLICES, undefined]);
  });
});
