import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { countInRow, drawTimeline } from '../../../lab/bench/commands/timeline.ts';
import { createShop } from './bad-day/trial.ts';

const composeAt = (version: number) => `services:
  web: { image: "nginx:${version}", restart: always, healthcheck: { test: [CMD, check] } }
  api: { image: "nginx:1", restart: always }
  worker: { image: "nginx:1", restart: always }
  db: { image: "store:1", restart: always, volumes: ["data:/data"] }
volumes:
  data:
`;

// `npm run bench -- commands --delays --timeline` counts the same on real engines, with a load balancer.
describe('the round trips that stand in a row, with four services', () => {
  let shop: Awaited<ReturnType<typeof createShop>>;
  before(async () => {
    shop = await createShop({ compose: composeAt });
  });

  for (const { what, line, shows, commands, calls } of [
    // The routine snapshot takes one of the commands for its flush, and three of the calls.
    { what: 'a changed deploy', line: 'deploy shop', shows: /nginx:3/, commands: 9, calls: 8 },
    { what: 'an unchanged deploy', line: 'deploy shop', shows: /nothing to change/, commands: 3, calls: 4 },
    { what: 'ps', line: 'ps', shows: /shop_worker/, commands: 1, calls: 3 },
    { what: 'logs', line: 'logs shop', shows: /^$/, commands: 2, calls: 2 },
  ]) {
    it(`are ${commands} SSM commands and ${calls} other calls for ${what}`, async () => {
      const { exit, text, trips, seconds } = await shop.run(line, { delay: () => 0.4, callTime: 100 });
      assert.equal(exit, 0, text);
      assert.match(text, shows);
      const counted = { commands: countInRow(trips, 'command'), calls: countInRow(trips, 'call') };
      assert.deepEqual(
        counted,
        { commands, calls },
        `${JSON.stringify(counted)}\n${drawTimeline(trips, seconds * 1000)}`,
      );
    });
  }
});
