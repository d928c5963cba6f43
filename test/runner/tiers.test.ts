import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { CI, means, runsIn } from '../tiers.ts';

const tiersOf = (file: string) => (['quick', 'ci', 'all'] as const).filter((tier) => runsIn(tier, file));

describe('the tiers', () => {
  it('take a new short file into the first, and a new long one only into the third', () => {
    assert.deepEqual(tiersOf('test/lib/new.test.ts'), ['quick', 'ci', 'all']);
    assert.deepEqual(tiersOf('test/e2e/heal.long.test.ts'), ['ci', 'all']);
    for (const folder of ['e2e', 'sim', 'lab']) assert.deepEqual(tiersOf(`test/${folder}/new.long.test.ts`), ['all']);
  });

  it('lose no file of CI when it is renamed', () => {
    const files = globSync('test/**/*.test.ts', { cwd: join(import.meta.dirname, '../..') });
    const lost = CI.filter((entry) => !files.some((file) => means(entry, file)));
    assert.deepEqual(lost, [], 'Correct these entries of test/tiers.ts.');
  });
});
