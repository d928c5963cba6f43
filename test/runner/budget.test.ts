import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { compare } from './budget.ts';

const BUDGET = { seconds: 100, cpuSeconds: 200, batches: { sim: 100, cli: 60, spec: 40 } };

describe('a run', () => {
  it('gets no warning below a fifth above its budget', () => {
    assert.doesNotMatch(compare({ ...BUDGET, seconds: 119, cpuSeconds: 239 }, BUDGET).join(), /above/);
  });

  it('names the batches that grew or are new, by their growth', () => {
    const run = { seconds: 100, cpuSeconds: 240, batches: { sim: 115, cli: 60, spec: 35, jobs: 30 } };
    assert.deepEqual(compare(run, BUDGET).slice(1, -1), [
      '⚠ The CPU time is 20 % above the budget. These batches grew most:',
      '  jobs: new → 30 CPU s',
      '  sim: 100 → 115 CPU s',
    ]);
  });

  it('gets no warning on a computer of half the speed', () => {
    const run = { seconds: 200, cpuSeconds: 400, batches: { sim: 200, cli: 120, spec: 80 } };
    assert.doesNotMatch(compare(run, BUDGET).join(), /above/);
  });

  it('names a batch that has doubled on a computer of twice the speed', () => {
    const run = { seconds: 75, cpuSeconds: 150, batches: { sim: 100, cli: 30, spec: 20 } };
    assert.match(compare(run, BUDGET).join(), /50 % above .* sim: 50 → 100 CPU s/);
  });

  it('blames no batch on a busy computer', () => {
    assert.match(compare({ ...BUDGET, seconds: 300 }, BUDGET).at(-1) ?? '', /time is 200 % above .* computer is busy/);
  });
});
