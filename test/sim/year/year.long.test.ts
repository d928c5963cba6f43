import assert from 'node:assert/strict';
import { it } from 'node:test';
import { liveAYear } from './live-a-year.ts';

it('a cluster that is left alone for a year stays whole, with fresh images, certificates and join tokens', async () => {
  const year = await liveAYear(1);
  assert.deepEqual([year.violations, year.flaws], [[], []]);
  assert.ok(year.deaths >= 20 && year.imagesPublished === 26, JSON.stringify(year));
  assert.ok(year.oldestImage < 46 + 7, `a machine ran an image that was ${year.oldestImage} days old`);
  assert.ok(year.oldestImageOfHomes < 46 + 7, `a home ran an image that was ${year.oldestImageOfHomes} days old`);
  assert.ok(year.certificateLeft > 0, `a certificate had ${year.certificateLeft} days left`);
  assert.ok(year.oldestTokens < 2, `the join tokens were ${year.oldestTokens} days old`);
  assert.ok(year.machinesOfVolume >= 5, `the disk followed its home to only ${year.machinesOfVolume} machines`);
  assert.ok(year.crashes >= 20 && year.messages.length >= 20, JSON.stringify(year));
  assert.equal(year.quorumLost, 0);
  assert.deepEqual(year.committers, ['controller'], 'no person changed anything');
});
