import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { awsError } from '../../../../sim/aws-error.ts';
import { createShopWorld, type Life } from '../../../cli/commands/stacks/shop-world.ts';

const COMPOSE = `services:
  migrate: { image: nginx }
  web: { image: nginx, depends_on: { migrate: { condition: service_completed_successfully } } }
`;

/** A stack with a good first release. */
async function createShop() {
  const shop = await createShopWorld(COMPOSE, { migrate: { 1: 'running', 3: 'complete' } });
  assert.equal((await shop.deploy()).exit, 0);
  return {
    ...shop,
    async release(name: string, image: string, life: Life, ...words: string[]) {
      shop.giveImage(name, image);
      shop.lives[name] = life;
      return (await shop.deploy(...words)).exit;
    },
    async second() {
      const { out } = await shop.runFor(60_000, 'releases', '-o', 'json');
      const { state, version } = JSON.parse(out.join('')).at(-2);
      return `${state}, ${version}`;
    },
  };
}

const RUNS = { 1: 'running' } as const;

describe('a version that its command has not judged', () => {
  for (const [seconds, verdict] of [
    [0, 'unknown'],
    [600, 'served'],
  ] as const) {
    it(`is ${verdict} ${seconds} s after a time-out in its migration`, async () => {
      const shop = await createShop();
      assert.equal(await shop.release('migrate', 'app:2', { ...RUNS, 300: 'complete' }, '--timeout', '60s'), 3);
      await shop.clock.advance(seconds * 1000);
      await shop.runFor(3_600_000, 'rollback', 'shop', '--yes');
      assert.equal(await shop.second(), `timed out, ${verdict}`);
    });
  }

  for (const [seconds, verdict] of [
    [2, 'unknown'],
    [60, 'failed'],
  ] as const) {
    it(`is ${verdict} after ${seconds} s, if it crashes after 6 s`, async () => {
      const shop = await createShop();
      await shop.release('web', 'app:2', { ...RUNS, 6: 'failed' }, '--no-wait');
      await shop.clock.advance(seconds * 1000);
      await shop.release('web', 'app:3', RUNS);
      assert.equal(await shop.second(), `not awaited, ${verdict}`);
    });
  }

  it('stays in spite of `--rollback` after an error of AWS, and the next command judges it', async () => {
    const shop = await createShop();
    shop.hooks.onState = () => {
      if (shop.service('web').version === 1) return undefined;
      delete shop.hooks.onState;
      throw awsError('ExpiredTokenException', 400);
    };
    assert.equal(await shop.release('web', 'app:2', RUNS, '--rollback'), 4);
    assert.equal(await shop.second(), 'failed, unknown');
    await shop.clock.advance(60_000);
    await shop.release('web', 'app:3', RUNS);
    assert.equal(await shop.second(), 'failed, served');
  });
});
