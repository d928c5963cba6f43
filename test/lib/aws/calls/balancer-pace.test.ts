import assert from 'node:assert/strict';
import { it } from 'node:test';
import { TokenBuckets } from '../../../../lab/region/token-buckets.ts';
import { createVirtualClock } from '../../../../lab/sim/clock.ts';
import { BalancerPace } from '../../../../lib/aws/calls/balancer-pace.ts';

for (const [kind, perSecond] of [
  ['registrations', 4],
  ['changes', 3],
] as const) {
  it(`AWS accepts all ${kind} of a load balancer, although the first ones arrive late`, async () => {
    const clock = createVirtualClock(0);
    const pace = new BalancerPace(clock, 6);
    const aws = new TokenBuckets(clock);
    const accepted: boolean[] = [];
    const send = async () => {
      for (const delay of [900, 10, 10, 10]) {
        await pace.turn({ [kind]: 16 });
        await clock.sleep(delay);
        accepted.push(aws.take([{ bucket: kind, rate: { size: 20, perSecond }, tokens: 16 }]) === undefined);
      }
    };
    await Promise.all([send(), clock.advance(60_000)]);
    assert.deepEqual(accepted, [true, true, true, true]);
  });
}
