import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { simulate } from './simulate.ts';

describe('the simulation', () => {
  it('gives the same timeline for the same seed, and another one for another seed', async () => {
    const first = await simulate({ seed: 3 });
    const second = await simulate({ seed: 3, keepTimeline: true });
    assert.equal(second.digest, first.digest);
    assert.ok(second.timeline.length > 50);
    assert.notEqual((await simulate({ seed: 4 })).digest, first.digest);
  });
});
