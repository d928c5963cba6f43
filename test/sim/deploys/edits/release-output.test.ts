import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openCluster } from './cluster.ts';
import { compose, server, site } from './files.ts';

const AFTER_MIGRATION = { depends_on: { migrate: { condition: 'service_completed_successfully' } } };

function shop(image: string, { schedule = '30 2 * * *', migration = image } = {}) {
  return compose({
    db: server('store:1', 'data:/data'),
    migrate: { image: migration, depends_on: { db: { condition: 'service_healthy' } } },
    web: site(image, AFTER_MIGRATION),
    report: { image, deploy: { labels: { 'everswarm.schedule': schedule } } },
  });
}

async function openShop(...addPrograms: Parameters<typeof openCluster>) {
  const cluster = await openCluster(...addPrograms);
  const { said: first } = await cluster.run(0, 'deploy shop', shop('app:1'));
  const readMigration = async () => (await cluster.world.aws.store.stackEvents())[0]?.failure?.migration;
  return { ...cluster, first, readMigration };
}

describe('the log of a release', () => {
  it('has a schedule only if that is new, and the state only of services that change', async () => {
    const { run, first } = await openShop();
    assert.match(first, /runs at "30 2 \* \* \*".*db: 1 of 1 running/);
    assert.match(first, /report: scheduled/);
    const { said } = await run(0, 'deploy shop', shop('app:2'));
    assert.match(said, /~ report .*migrate: done.*web: 1 of 1 running/);
    assert.doesNotMatch(said, /runs at|scheduled|db: /);
    assert.match((await run(0, 'deploy shop --verbose', shop('app:3'))).said, /runs at .*db: 1 of 1 running/);
    assert.match((await run(0, 'deploy shop', shop('app:3', { schedule: '0 3 * * *' }))).said, /runs at "0 3/);
  });
});

describe('`rollback`', () => {
  for (const bad of ['app:2-answers-500', 'app:2']) {
    it(`says when the page is back after ${bad}, before it ends`, async () => {
      const { run } = await openShop();
      const deployed = await run(bad === 'app:2' ? 0 : 1, 'deploy shop --no-rollback', shop(bad));
      assert.doesNotMatch(deployed.said, /is back/);
      const { said } = await run(0, 'rollback shop');
      assert.match(said, /The previous version of web is back at https:\/\/shop\.example\.com\/\. .*shop runs after/);
    });
  }

  it("doesn't say that a service without a URL is back at another service's URL", async () => {
    const { run } = await openCluster();
    for (const image of ['app:1', 'app:2'])
      await run(0, 'deploy shop', compose({ web: site('app:1'), api: server(image) }));
    assert.doesNotMatch((await run(0, 'rollback shop')).said, /is back at/);
  });
});

describe('a failed release', () => {
  it('names its migration if that has run', async () => {
    const { run, readMigration } = await openShop();
    const { said } = await run(1, 'deploy shop --no-rollback', shop('app:2-answers-500'));
    assert.deepEqual([said.includes('It started the migration migrate'), await readMigration()], [true, 'finished']);
  });

  it('names no migration whose task has ended before its command could start', async () => {
    const { run, readMigration, world } = await openShop();
    const withoutStart = (task: object) => ({
      ...task,
      state: 'rejected',
      error: 'No such image',
      container: undefined,
    });
    const { answer } = world;
    world.answer = (...request) => {
      const real = Object(answer.apply(world, request));
      const id = world.swarm.services.get('shop_migrate')?.id;
      const tasks = real.tasks?.map((task: { service: string; state: string }) =>
        task.service === id && task.state === 'failed' ? withoutStart(task) : task,
      );
      return { ...real, ...(tasks && { tasks }) };
    };
    const { said } = await run(1, 'deploy shop', shop('app:1', { migration: 'app:2-migration-fails' }));
    assert.deepEqual([said.includes('It started the migration'), await readMigration()], [false, undefined], said);
  });
});
