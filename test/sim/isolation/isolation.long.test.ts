import { describe, it } from 'node:test';
import { BROKEN } from './dependencies.ts';
import { UNREADABLE } from './records.ts';
import { REPAIRS, tryRepairs } from './trial.ts';

describe('killed and frozen machines come back, unless their repair needs what is broken (Safety 37):', () => {
  for (const [name, breakage] of Object.entries({ 'nothing else is broken': {}, ...UNREADABLE, ...BROKEN })) {
    it(name, async (test) => {
      const seconds = await tryRepairs(breakage);
      test.diagnostic(
        REPAIRS.map((one) => `${one}: ${seconds.has(one) ? `${seconds.get(one)} s` : 'held'}`).join(', '),
      );
    });
  }
});
