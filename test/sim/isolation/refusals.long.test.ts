import { describe, it } from 'node:test';
import { keysOf } from '../../support/keys-of.ts';
import { OCCASIONS } from './occasions.ts';
import { refuseForGood } from './refusals.ts';

describe('people hear why, and other repairs continue, while AWS refuses for good (Safety 37):', () => {
  for (const kind of keysOf(OCCASIONS)) {
    const occasion = OCCASIONS[kind];
    if (typeof occasion === 'string') continue;
    it(kind, async (test) => test.diagnostic(await refuseForGood(kind, occasion)));
  }
});
