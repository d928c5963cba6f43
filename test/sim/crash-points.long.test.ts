import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { variants } from '../support/variants.ts';
import { play, SCENARIOS } from './scenarios.ts';

/** A crash at a call that only reads leaves what a crash after the last write leaves. Any other call may write. */
const ONLY_READS = /^(Describe|Get|List)[A-Z]|^store\.(load|version|status|unsent|events)$/;

// Exhaustive: in each scenario the function is killed before and after every call that can change AWS, a machine or the
// table. The next event must continue the work.
describe('when the function is killed at any of its writes', () => {
  for (const scenario of SCENARIOS) {
    it(`the next invocation finishes the work: ${scenario.name}`, async () => {
      const { calls, violations } = await play(scenario);
      assert.deepEqual(violations, []);
      const writes = calls.flatMap((name, index) => (ONLY_READS.test(name) ? [] : [index + 1]));
      assert.ok(writes.length > 10, `only ${writes.length} calls to interrupt`);
      // A crash before a write leaves what a crash after the last one leaves, unless both are under way at once.
      // The first scenario has such writes.
      const before = scenario === SCENARIOS[0] ? (['before'] as const) : variants('before');
      for (const call of writes) {
        for (const when of [...before, 'after'] as const) {
          const run = await play(scenario, { call, when });
          assert.deepEqual(run.violations, [], `killed ${when} call ${call}, ${calls[call - 1]}`);
        }
      }
    });
  }
});
