import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ContainerFacts } from '../../../../../lib/services/swarm/terminal/examine.ts';
import { containerFacts } from '../../../services/samples.ts';
import { createShopWorld, type Life } from './shop-world.ts';

const COMPOSE = `services:
  api: { image: nginx, healthcheck: { test: [CMD, ready], start_period: 2m } }
  web: { image: nginx, depends_on: { api: { condition: service_healthy } } }
`;

const checked = (isHealthy: boolean) =>
  containerFacts({ healthCommand: ['CMD', 'ready'], healthChecks: [{ exitCode: isHealthy ? 0 : 1, output: '' }] });

/** A stack that runs. An election hits the next task of `api`, about which its machine gives this answer. */
async function openShop(answer: (seconds: number) => ContainerFacts | Promise<ContainerFacts>, life?: Life) {
  const asked: string[] = [];
  const seconds = (): number => (shop.clock.now() - began) / 1000;
  const shop = await createShopWorld(COMPOSE, {}, async ({ container }) => {
    asked.push(container);
    return await answer(seconds());
  });
  await shop.deploy();
  const began = shop.clock.now();
  shop.swarm.once('start', (task) => {
    task.electionAt = task.createdAt + 1;
    delete shop.lives.api;
  });
  if (life) shop.lives.api = life;
  shop.giveImage('api', 'nginx:2');
  return { ...shop, asked, seconds };
}

describe('a task that Swarm calls running because of an election', () => {
  for (const end of ['failed', 'complete'] as const) {
    it(`fails the release when it ends as ${end} without a good check, and --rollback undoes that`, async () => {
      const shop = await openShop(() => checked(false), { 1: 'running', 130: end });
      const { exit, text } = await shop.deploy('--rollback');
      assert.equal(exit, 1, text);
      assert.match(text, /shop_api: a task ended without passing its health check/);
      assert.equal(shop.service('api').spec.TaskTemplate?.ContainerSpec?.Image, 'nginx:1');
      assert.ok(shop.seconds() < 180);
    });
  }

  it('holds back the services that need it until it is healthy', async () => {
    const shop = await openShop((seconds) => checked(seconds >= 90));
    shop.giveImage('web', 'nginx:2');
    const { exit, after, text } = await shop.deploy();
    assert.deepEqual([exit, (after.web ?? 0) >= 85], [0, true], text);
  });

  it('is no success when the command is repeated', async () => {
    const shop = await openShop(() => checked(false));
    assert.notEqual((await shop.deploy('--timeout', '30s')).exit, 0);
    assert.notEqual((await shop.deploy('--timeout', '30s')).exit, 0);
  });

  it('makes a restart wait too', async () => {
    const shop = await openShop((seconds) => checked(seconds >= 90));
    const { exit, notes } = await shop.runFor(3_600_000, 'restart', 'shop_api', '--yes');
    assert.deepEqual([exit, shop.seconds() >= 90], [0, true], notes.join('\n'));
  });

  it('costs one question if it has no health check, and other tasks cost none', async () => {
    const shop = await openShop(() => containerFacts());
    shop.giveImage('web', 'nginx:2');
    assert.deepEqual([(await shop.deploy()).exit, shop.asked.length], [0, 1]);
  });

  it('counts with a warning if its machine refuses or never answers', async () => {
    for (const answer of [() => Promise.reject(new Error('denied')), () => new Promise<never>(() => undefined)]) {
      const { exit, text } = await (await openShop(answer)).deploy();
      assert.equal(exit, 0, text);
      assert.match(text, /warning: a task of shop_api counts as running, but may not be healthy/);
    }
  });
});
