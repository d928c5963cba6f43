import { describe, it } from 'node:test';
import { variants } from '../../support/variants.ts';
import { BROKEN } from './dependencies.ts';
import { UNREADABLE } from './records.ts';
import { REPAIRS, tryRepairs } from './trial.ts';

const ALL = Object.entries({ 'nothing else is broken': {}, ...UNREADABLE, ...BROKEN });
/** CI tries every third case. The seeds of its campaign break side work, too. */
const CASES = ALL.flatMap((one, index) => (index % 3 === 0 ? [one] : variants(one)));

describe('killed and frozen machines come back, unless their repair needs what is broken (Safety 37):', () => {
  for (const [name, breakage] of CASES) {
    it(name, async (test) => {
      const seconds = await tryRepairs(breakage);
      test.diagnostic(
        REPAIRS.map((one) => `${one}: ${seconds.has(one) ? `${seconds.get(one)} s` : 'held'}`).join(', '),
      );
    });
  }
});
