import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { imageOf } from '../../../lib/services/docker/service-spec.ts';
import { createShop } from '../../lib/cli/bad-day/trial.ts';
import { withoutDigest } from './model/stack-deploy.ts';
import { isLive } from './model/task.ts';

const AFTER_MIGRATION = 'depends_on: { migrate: { condition: service_completed_successfully } }';

const composeWith = (tag: string, deploy = '{}') => `services:
  db: { image: "store:1", restart: always, volumes: ["data:/data"] }
  migrate: { image: "app:${tag}", command: [./migrate], depends_on: [db], deploy: ${deploy} }
  web: { image: "app:${tag}", restart: always, ${AFTER_MIGRATION} }
  report: { image: "app:${tag}", deploy: { labels: { everswarm.schedule: "* * * * *" } } }
volumes: { data: }`;

async function openShop() {
  const shop = await createShop({ isDeployed: false, compose: () => composeWith('1') });
  await shop.prepare('deploy shop');
  const serviceOf = (name: string) => shop.world.swarm.services.get(`shop_${name}`) ?? assert.fail(`${name} is gone`);
  function deploy(tag: string, flags = '', more?: string) {
    shop.files.set('compose.yaml', composeWith(tag, more));
    return shop.run(`deploy shop ${flags}`.trim());
  }
  return { ...shop, serviceOf, deploy };
}

describe('a cron job without `depends_on`', () => {
  for (const flags of ['', '--no-wait']) {
    it(`gets new code only after the migration has succeeded, with "${flags}"`, async () => {
      const { world, serviceOf, deploy } = await openShop();
      const seen: string[] = [];
      world.swarm.on('write', ({ name, spec }) => {
        if (name === 'shop_report')
          seen.push(`${withoutDigest(imageOf(spec))} ${serviceOf('migrate').tasks[0]?.phase}`);
      });
      assert.equal((await deploy('2-migration-fails', flags)).exit, 1);
      assert.equal((await deploy('3-migration-is-long', flags)).exit, 0);
      assert.deepEqual(seen, ['app:3-migration-is-long complete']);
    });
  }
});

describe('the migration of a release that was rolled back', () => {
  it('is cancelled if it still waits for a machine, and the next deployment runs it', async () => {
    const { world, serviceOf, deploy, prepare } = await openShop();
    assert.equal((await deploy('2', '', '{ resources: { reservations: { memory: 99G } } }')).exit, 1);
    await prepare('rollback shop');
    assert.deepEqual(serviceOf('migrate').tasks.filter(isLive), []);
    assert.equal((await deploy('2')).exit, 0);
    assert.deepEqual(world.disks.dataOf('shop_data')?.work, ['app:1', 'app:2']);
  });

  it('is not cancelled once it has started', async () => {
    const { world, deploy, run } = await openShop();
    await deploy('2-migration-takes-200s', '--timeout 20s');
    await run('rollback shop');
    await world.rest(200);
    assert.deepEqual(world.disks.dataOf('shop_data')?.work, ['app:1', 'app:2-migration-takes-200s']);
  });

  it('is not repeated by `run`, although a person can still reverse it', async () => {
    const { run, deploy, prepare } = await openShop();
    await deploy('2');
    assert.doesNotMatch((await run('run shop_migrate ./migrate')).text, /rolled back/);
    await prepare('rollback shop');
    const repeated = await run('run shop_migrate ./migrate');
    assert.deepEqual([repeated.exit, /would repeat its migration/.test(repeated.text)], [125, true], repeated.text);
    const reversed = await run('run shop_migrate ./migrate down');
    // The model has no terminals, so the command gets only as far as asking a manager for its task.
    assert.match(reversed.text, /^warning: .*rolled back.*\nerror: no manager can answer/);
  });
});
