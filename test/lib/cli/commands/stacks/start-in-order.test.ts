import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { serviceSpec } from '../../../services/samples.ts';
import { createShopWorld, type Life } from './shop-world.ts';

const SHOP = `services:
  web: { image: a, depends_on: { migrate: { condition: service_completed_successfully } } }
  migrate: { image: a, depends_on: { db: { condition: service_healthy } } }
  db: { image: a, healthcheck: { test: a } }
  mail: { image: a, depends_on: [cache] }
  cache: { image: a }
`;
const SUCCEEDS: Life = { 1: 'running', 50: 'complete' };
const FAILS: Life = { 1: 'running', 3: 'failed' };
const shop = (migrate: Life = SUCCEEDS, compose = SHOP) =>
  createShopWorld(compose, { db: { 1: 'starting', 60: 'running' }, migrate });

describe('deploy with depends_on', () => {
  it('starts each service as soon as it may, with one plan, and then has nothing to change', async () => {
    const it = await shop();
    const { exit, after, text } = await it.deploy();
    assert.equal(exit, 0, text);
    assert.deepEqual(after, { db: 0, cache: 0, mail: 1, migrate: 60, web: 110 });
    // The last plan is the check of the images that no machine has described.
    const writes = it.actions().filter((action) => action === 'plan' || action === 'apply');
    assert.deepEqual(writes, ['plan', 'apply', 'apply', 'apply', 'apply', 'plan']);
    assert.deepEqual([it.policyOf('migrate'), it.policyOf('web')], ['none', undefined]);
    assert.match(text, /migrate +new: nginx:1\n +waits until db is healthy\n +runs once\n/);
    const again = await it.deploy();
    assert.deepEqual([again.exit, again.after], [0, {}]);
    const listed = await it.runFor(60_000, 'services');
    assert.equal(listed.exit, 0);
    assert.match(listed.out.join('\n'), /shop_migrate +done +once/);
  });

  it('stops only what depends on a failed migration, each time, until it succeeds', async () => {
    const it = await shop(FAILS);
    const first = await it.deploy('-o', 'json');
    assert.deepEqual([first.exit, Object.keys(first.after)], [1, ['db', 'cache', 'mail', 'migrate']]);
    assert.deepEqual(JSON.parse(first.out.join('\n')).held, ['web']);
    assert.match(first.text, /shop_migrate: exit code 4.*\n.*\n {2}│ no such table[\s\S]*web +not started/);
    const second = await it.deploy('--no-wait');
    assert.deepEqual([second.exit, second.after], [1, { migrate: 0 }]);
    it.lives['migrate'] = SUCCEEDS;
    const third = await it.deploy();
    assert.deepEqual([third.exit, third.after], [0, { migrate: 0, web: 50 }]);
  });

  it('continues after the failure of a service that is not required, and still fails', async () => {
    const it = await shop(FAILS, SHOP.replace('successfully', 'successfully, required: false'));
    const { exit, after } = await it.deploy();
    assert.deepEqual([exit, after['web']], [1, 63]);
  });

  it('waits for the run that an earlier command has left, and starts no second one', async () => {
    const it = await shop();
    const first = await it.deploy('--timeout', '70s');
    assert.deepEqual([first.exit, first.after['web']], [3, undefined]);
    const second = await it.deploy();
    assert.deepEqual([second.exit, second.after], [0, { web: 0 }]);
    assert.ok(it.service('web').createdAt >= it.service('migrate').createdAt + 50_000);
  });

  it('runs no release step before the end of such a run', async () => {
    const it = await shop({ 1: 'running', 200: 'failed' });
    await it.deploy('--timeout', '70s');
    it.give('web', ['Labels', 'everswarm.release'], './warm');
    const { exit, text } = await it.deploy();
    assert.equal(exit, 1);
    assert.match(text, /no release step ran/);
  });

  it('says after Ctrl-C what is in force, and writes nothing else', async () => {
    const it = await shop();
    it.hooks.onState = (second) => void (second > 70 && it.interrupt());
    const { exit, after, text } = await it.deploy();
    assert.deepEqual([exit, after['web']], [130, undefined]);
    assert.match(text, /This command created db, cache, mail and migrate\. It did not change web\./);
  });

  it('plans again after it has lost its manager, and writes nothing twice', async () => {
    const it = await shop();
    it.hooks.onState = (second) => (second > 70 && second < 75 ? { refused: 'no leader' } : undefined);
    const { exit, after, text } = await it.deploy();
    assert.deepEqual([exit, after['migrate'], after['web']], [0, 60, 110], text);
    const writes = it.actions().filter((action) => action === 'plan' || action === 'apply');
    assert.deepEqual(writes, ['plan', 'apply', 'apply', 'apply', 'plan', 'apply', 'plan']);
  });

  it('does not begin to repeat a migration when its last dependent is gone', async () => {
    const it = await shop();
    await it.deploy();
    const rewrite = (text: string) => it.files.set(`${process.cwd()}/compose.yaml`, text);
    const alone = SHOP.replace('service_completed_successfully', 'service_started');
    rewrite(alone);
    assert.deepEqual((await it.deploy()).after, {});
    rewrite(alone.replace('migrate: { image: a', 'migrate: { restart: always, image: a'));
    assert.deepEqual([(await it.deploy()).after, it.policyOf('migrate')], [{ migrate: 0 }, undefined]);
  });

  for (const [field, policy] of [
    ['restart: on-failure', undefined],
    ['deploy: { restart_policy: { condition: none } }', { Condition: 'none' }],
  ] as const) {
    it(`does the same for one with ${field}`, async () => {
      const compose = SHOP.replace('migrate: { image: a', `migrate: { ${field}, image: a`);
      const it = await shop(SUCCEEDS, compose);
      if (policy) it.give('migrate', ['TaskTemplate', 'RestartPolicy'], policy);
      await it.deploy();
      it.files.set(`${process.cwd()}/compose.yaml`, compose.replace('completed_successfully', 'started'));
      assert.deepEqual((await it.deploy()).after, {});
    });
  }

  it('gives a migration that Swarm restarts no rollback, and takes none for its success', async () => {
    const it = await shop();
    await it.deploy();
    it.swarm.write(serviceSpec('migrate'));
    for (const name of ['migrate', 'web']) it.giveImage(name, 'nginx:2');
    // The former version has ended well. After a rollback, its task is no longer outdated.
    it.lives['migrate'] = { 0: 'complete' };
    it.swarm.on('write', (service) => {
      service.update = { state: 'rollback_completed', at: service.updatedAt };
    });
    const { exit, after, text } = await it.deploy();
    assert.deepEqual([exit, after], [1, { migrate: 0 }], text);
    assert.match(text, /shop_migrate: Swarm rolled it back/);
    assert.equal(it.service('migrate').spec['UpdateConfig'], undefined);
  });

  it('runs an interrupted migration again, but not while its silent machine may still run it', async () => {
    const it = await shop({ 1: 'running', 5: 'lost', 100: 'orphaned' });
    const first = await it.deploy();
    assert.equal(first.exit, 1);
    assert.match(first.text, /drained or lost/);
    const began = it.service('migrate').createdAt;
    it.lives['migrate'] = SUCCEEDS;
    assert.equal((await it.deploy()).exit, 0);
    assert.ok((it.service('migrate').tasks[0]?.createdAt ?? 0) >= began + 100_000);
  });

  it('passes the order on through an unchanged service, and restarts with restart: true', async () => {
    const compose = `${SHOP}  proxy: { image: a, depends_on: [web] }
  worker: { image: a, depends_on: { proxy: { condition: service_started, restart: true } } }\n`;
    const it = await shop(SUCCEEDS, compose);
    await it.deploy();
    for (const name of ['migrate', 'proxy']) it.giveImage(name, 'nginx:2');
    const { exit, after, text } = await it.deploy();
    assert.deepEqual([exit, after], [0, { migrate: 0, proxy: 50, worker: 51 }], text);
  });

  it('waits only so long for the health of a service that must merely start, and not with --no-wait', async () => {
    const lives = { cache: { 1: 'starting', 200: 'running' } } as const;
    const compose = 'services:\n  mail: { image: a, depends_on: [cache] }\n  cache: { image: a }\n';
    assert.deepEqual((await (await createShopWorld(compose, lives)).deploy()).after, { cache: 0, mail: 46 });
    const hurried = await createShopWorld(compose, lives);
    await hurried.deploy('--no-wait');
    assert.deepEqual(hurried.actions(), ['plan', 'begin', 'apply', 'end']);
  });
});

describe('a service with restart: "no"', () => {
  const SEED = 'services:\n  seed: { image: a, restart: "no" }\n';

  it('makes deploy fail if it fails soon, and does not hold it if it runs on', async () => {
    assert.equal((await (await createShopWorld(SEED, { seed: { 1: 'running', 20: 'failed' } })).deploy()).exit, 1);
    const { exit, text } = await (await createShopWorld(SEED)).deploy();
    assert.equal(exit, 0);
    assert.match(text, /seed still runs, and nothing will restart it/);
  });

  it('keeps the restart policy that it runs with', async () => {
    const it = await createShopWorld(SEED);
    it.swarm.write(serviceSpec('seed'));
    it.swarm.tick();
    const { exit, after, text } = await it.deploy();
    assert.deepEqual([exit, after], [0, {}]);
    assert.match(text, /seed keeps the restart policy/);
    it.giveImage('seed', 'nginx:2');
    assert.deepEqual([(await it.deploy()).after, it.policyOf('seed')], [{ seed: 0 }, undefined]);
  });
});
