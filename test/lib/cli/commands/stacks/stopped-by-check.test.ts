import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withAny } from '../../../services/json-paths.ts';
import { containerFacts, serviceSpec } from '../../../services/samples.ts';
import { createShopWorld } from './shop-world.ts';

const COMPOSE = `services:
  api: { image: nginx, healthcheck: { test: [CMD, ready] }, deploy: { restart_policy: { condition: on-failure } } }
`;

interface Scenario {
  /** What the task's machine says. */
  readonly wasUnhealthy: boolean;
  readonly hasElection?: boolean;
  readonly isCheckInImage?: boolean;
  readonly condition?: string;
}

function apiWith(image: string, { isCheckInImage, condition = 'on-failure' }: Scenario) {
  const spec = withAny(serviceSpec('api', { image }), ['TaskTemplate', 'RestartPolicy'], { Condition: condition });
  if (isCheckInImage) return spec;
  return withAny(spec, ['TaskTemplate', 'ContainerSpec', 'Healthcheck'], { Test: ['CMD', 'ready'] });
}

/** Runs a first version, and prepares a second one whose task fails its checks, and exits with 0 after 90 s. */
async function openShop(scenario: Scenario) {
  const { wasUnhealthy, hasElection = true } = scenario;
  const facts = { healthCommand: ['CMD', 'ready'], healthChecks: [{ exitCode: 1, output: '' }], wasUnhealthy };
  const shop = await createShopWorld(COMPOSE, {}, async () => containerFacts(facts));
  shop.wanted.set('api', apiWith('nginx:1', scenario));
  await shop.deploy();
  shop.wanted.set('api', apiWith('nginx:2', scenario));
  shop.swarm.once('start', (task) => {
    if (hasElection) task.electionAt = task.createdAt + 1;
    const phase = hasElection ? 'running' : 'starting';
    task.program = { phaseAt: (age) => (age < 90 ? phase : 'complete') };
  });
  /** Returns the command's exit code, and the service's image afterwards. */
  const run = async (command: 'deploy' | 'rollback', ...flags: string[]) => {
    await shop.clock.advance(60_000);
    const { exit } = await shop.runFor(3_600_000, command, 'shop', '--yes', ...flags);
    return [exit, shop.service('api').spec.TaskTemplate?.ContainerSpec?.Image];
  };
  return { run, giveImage: (image: string) => shop.wanted.set('api', apiWith(image, scenario)) };
}

describe('a server with on-failure that exits with 0 when Docker stops it for its health check', () => {
  it('is rolled back by Swarm if there is no election', async () => {
    const { run } = await openShop({ wasUnhealthy: true, hasElection: false });
    assert.deepEqual(await run('deploy'), [1, 'nginx:1']);
  });

  for (const isCheckInImage of [false, true]) {
    it(`fails the release, and returns with a rollback (check in the image: ${isCheckInImage})`, async () => {
      const { run } = await openShop({ wasUnhealthy: true, isCheckInImage });
      assert.deepEqual(await run('deploy', '--no-rollback'), [1, 'nginx:2']);
      assert.deepEqual(await run('rollback'), [0, 'nginx:1']);
    });
  }

  it('gives way to a good version, whose rollback skips the bad one', async () => {
    const { run, giveImage } = await openShop({ wasUnhealthy: true });
    await run('deploy', '--no-rollback');
    giveImage('nginx:3');
    assert.deepEqual(await run('deploy'), [0, 'nginx:3']);
    assert.deepEqual(await run('rollback'), [0, 'nginx:1']);
  });

  it('is undone by default', async () => {
    const { run } = await openShop({ wasUnhealthy: true });
    assert.deepEqual(await run('deploy'), [1, 'nginx:1']);
  });

  it('is no success when the command is repeated', async () => {
    const { run } = await openShop({ wasUnhealthy: true });
    await run('deploy', '--no-rollback');
    assert.deepEqual(await run('deploy'), [1, 'nginx:2']);
    assert.deepEqual(await run('rollback'), [0, 'nginx:1']);
  });
});

describe("a migration that has its app's health check", () => {
  it("succeeds, and a rollback doesn't run its previous version", async () => {
    const { run } = await openShop({ wasUnhealthy: false });
    assert.deepEqual(await run('deploy'), [0, 'nginx:2']);
    assert.deepEqual(await run('rollback'), [0, 'nginx:2']);
  });

  it('is not rolled back if it must never restart, even if Docker has stopped it', async () => {
    const { run } = await openShop({ wasUnhealthy: true, condition: 'none' });
    await run('deploy');
    assert.deepEqual(await run('rollback'), [0, 'nginx:2']);
  });
});

describe('a new service with on-failure whose task exits with 0, without an election', () => {
  async function openNewShop(answer: () => Promise<boolean>, compose = COMPOSE) {
    const asked: string[] = [];
    const shop = await createShopWorld(compose, { api: { 1: 'starting', 30: 'complete' } }, async ({ container }) => {
      asked.push(container);
      return containerFacts({ wasUnhealthy: await answer() });
    });
    shop.wanted.set('api', apiWith('nginx:1', { wasUnhealthy: false }));
    return { ...shop, asked };
  }

  it('fails each command if Docker has stopped the task, until a restart works', async () => {
    const shop = await openNewShop(async () => true);
    const restart = async () => (await shop.runFor(3_600_000, 'restart', 'shop_api', '--yes')).exit;
    assert.deepEqual([(await shop.deploy()).exit, (await shop.deploy()).exit, await restart()], [1, 1, 1]);
    delete shop.lives.api;
    assert.equal(await restart(), 0);
    shop.asked.length = 0;
    assert.deepEqual([(await shop.deploy()).exit, shop.asked], [0, []]);
  });

  it("doesn't count as running in the summary if Docker has stopped the task", async () => {
    const shop = await openNewShop(async () => true);
    assert.match((await shop.deploy()).text, /What runs now:\s+api +0 of 1/);
  });

  it('names the command that starts the service if the file is unchanged', async () => {
    const shop = await openNewShop(async () => true);
    await shop.deploy();
    assert.match((await shop.deploy()).text, /stays down until you change it or run `everswarm restart shop_api`/);
  });

  it('succeeds once a corrected version has done its work', async () => {
    const shop = await openNewShop(async (): Promise<boolean> => shop.asked.at(-1) === shop.asked[0]);
    assert.equal((await shop.deploy()).exit, 1);
    const corrected = apiWith('nginx:2', { wasUnhealthy: false });
    shop.wanted.set('api', withAny(corrected, ['UpdateConfig'], { FailureAction: 'continue' }));
    const { exit, text } = await shop.deploy();
    assert.equal(exit, 0, text);
  });

  it('is not run twice by a restart if its condition is none, even if Docker has stopped the task', async () => {
    const shop = await openNewShop(async () => true);
    shop.wanted.set('api', apiWith('nginx:1', { wasUnhealthy: true, condition: 'none' }));
    await shop.deploy();
    const { notes } = await shop.runFor(3_600_000, 'restart', 'shop_api', '--yes');
    assert.match(notes.join('\n'), /runs only once/);
  });

  it("starts by the warning's advice if its machine can't be asked", async () => {
    const shop = await openNewShop(() => Promise.reject(new Error('denied')));
    assert.match((await shop.deploy()).text, /restart_policy.condition to any, and deploy/);
    delete shop.lives.api;
    shop.wanted.set('api', apiWith('nginx:1', { wasUnhealthy: false, condition: 'any' }));
    assert.deepEqual([(await shop.deploy()).exit, shop.swarm.serving('shop_api')], [0, ['nginx:1']]);
  });

  it('can be scaled to 0 after Docker has stopped the task', async () => {
    const shop = await openNewShop(async () => true);
    await shop.deploy();
    const { exit, notes } = await shop.runFor(3_600_000, 'scale', 'shop_api=0', '--yes');
    assert.equal(exit, 0, notes.join('\n'));
  });

  it('fails even while a service that it needs is starting, because no other task follows', async () => {
    const compose = `${COMPOSE.replace('nginx,', 'nginx, depends_on: [db],')}  db: { image: nginx }\n`;
    const shop = await openNewShop(async () => true, compose);
    shop.lives.db = { 1: 'starting', 100: 'running' };
    const { exit, text } = await shop.deploy();
    assert.equal(exit, 1, text);
  });

  it('costs one question if its work is done, and none an hour later', async () => {
    const shop = await openNewShop(async () => false);
    assert.deepEqual([(await shop.deploy()).exit, shop.asked.length], [0, 1]);
    await shop.clock.advance(3_600_000);
    assert.deepEqual([(await shop.deploy()).exit, shop.asked.length], [0, 1]);
  });

  it('is not restarted if its work is done', async () => {
    const shop = await openNewShop(async () => false);
    await shop.deploy();
    const { notes } = await shop.runFor(3_600_000, 'restart', 'shop_api', '--yes');
    assert.match(notes.join('\n'), /runs only once/);
  });

  it('succeeds with a warning if its machine refuses or never answers', async () => {
    for (const answer of [() => Promise.reject(new Error('denied')), () => new Promise<never>(() => undefined)]) {
      const { exit, text } = await (await openNewShop(answer)).deploy();
      assert.equal(exit, 0, text);
      assert.match(text, /warning: a task of shop_api has exited with 0/);
    }
  });
});
