import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { variants } from '../support/variants.ts';
import { wireCarrier } from './clients.ts';
import { simulate } from './simulate.ts';

describe('direct calls into the region', () => {
  for (const seed of [2, ...variants(5, 11)]) {
    it(`give the same timeline as the SDK's clients over the region's protocols: seed ${seed}`, async () => {
      const direct = await simulate({ seed, keepTimeline: true });
      const wire = await simulate({ seed, keepTimeline: true, carrier: wireCarrier });
      const differs = direct.timeline.findIndex((line, index) => line !== wire.timeline[index]);
      assert.equal(direct.timeline[differs], wire.timeline[differs]);
      assert.equal(direct.digest, wire.digest);
    });
  }
});
