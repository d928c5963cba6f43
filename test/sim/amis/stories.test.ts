import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { variants } from '../../support/variants.ts';
import { withGroup } from '../changes.ts';
import { specOf } from '../spec.ts';
import { DAY, shop } from './shop.ts';

describe('a new AMI', () => {
  for (const workers of [2, ...variants(0)]) {
    it(`that breaks the overlay networks gets one machine, also weeks later: ${workers} workers`, async () => {
      const { world, expire, settle, tried, withNewAmi, returns } = await shop(specOf(3, workers), 'drops-vxlan');
      await expire();
      await settle();
      assert.match(await returns(), /because i-\w+ reaches no other machine through the overlay network ingress/);
      await world.clock.advance(14 * DAY);
      await settle();
      assert.deepEqual([tried.size, withNewAmi()], [1, 0]);
      await world.commit((spec) => withGroup(spec, 'workers', { allocation: { kind: 'size', size: 3 } }));
      await settle();
      assert.equal(withNewAmi(), 0);
    });
  }
});
