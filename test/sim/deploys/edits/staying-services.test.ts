import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openCluster } from './cluster.ts';
import { PG } from './databases.ts';
import { closed, compose, server, site } from './files.ts';

const BAD = 'app:2-answers-503';
const UPGRADE = 'deploy shop --prune --skip shop_data';
const BROKEN = { environment: { MISCONFIGURED: '1' } };
const needs = (name: string) => ({ depends_on: { [name]: { condition: 'service_healthy' } } });
const upgraded = ({ web = 'app:2', name = 'db', more = {} } = {}) =>
  compose({ web: site(web, needs(name)), [name]: server('postgres:17', `data17:${PG}`, more) });

async function openShop() {
  const cluster = await openCluster();
  const { run, world } = cluster;
  await run(0, 'deploy shop', compose({ web: site('app:1', needs('db')), db: server('postgres:16', `data:${PG}`) }));
  async function crashPostgres17() {
    const crash = (task: ReturnType<typeof world.swarm.working>[number]) => {
      if (task.spec.TaskTemplate?.ContainerSpec?.Image?.includes('postgres:17'))
        task.program = { ...task.program, phaseAt: (age: number) => (age < 2 ? 'starting' : 'failed') };
    };
    world.swarm.on('start', crash);
    world.swarm.working().forEach(crash);
    await world.rest(90);
  }
  return { ...cluster, crashPostgres17 };
}

describe('a database that has moved to a new disk', () => {
  for (const name of ['db', 'pg']) {
    for (const [release, exit, flag, web] of [
      ['a good release', 0, '', 'app:2'],
      ['a release that nobody awaited', 0, ' --no-wait', 'app:2'],
      ['a release whose site failed', 1, '', BAD],
    ] as const) {
      it(`keeps that disk if it crashes as ${name} after ${release}, until a person gives the disk up`, async () => {
        const { run, world, crashPostgres17, databaseOf, imageOf } = await openShop();
        await run(exit, `${UPGRADE}${flag}`, upgraded({ web, name }));
        await world.rest(60);
        await crashPostgres17();
        const { said } = await run(3, 'rollback shop');
        assert.deepEqual([imageOf('web'), databaseOf('db')], ['app:1', undefined], said);
        assert.match(said, new RegExp(`${name} doesn't work.*rollback shop --skip shop_data17`));
        assert.doesNotMatch((await run(0, 'rollback shop --skip shop_data17')).said, /today's data|volumes delete/);
        assert.equal(databaseOf('db'), 1);
      });
    }

    it(`returns each time that it has never worked as ${name}`, async () => {
      const { run, world, databaseOf } = await openShop();
      await run(1, `${UPGRADE} --rollback`, upgraded({ name, more: BROKEN }));
      assert.equal(databaseOf('db'), 1);
      await run(1, UPGRADE, upgraded({ name, more: BROKEN }));
      await world.rest(120);
      await run(0, 'rollback shop');
      assert.equal(databaseOf('db'), 1);
    });
  }

  it('is not created on its older disk after it was pruned, unless a person gives the newer disk up', async () => {
    const { run, databaseOf } = await openShop();
    await run(0, UPGRADE, upgraded());
    await run(0, 'deploy shop --prune', compose({ web: site('app:3') }));
    const { said } = await run(3, 'rollback shop --to 1');
    assert.match(said, /db is not created again.*everswarm rollback shop --to 1 --skip shop_data17/);
    assert.equal(databaseOf('db'), undefined);
    await run(0, 'rollback shop --to 1 --skip shop_data17');
    assert.equal(databaseOf('db'), 1);
    await run(0, 'deploy shop --prune', compose({ web: site('app:3') }));
    await run(0, 'rollback shop');
    assert.equal(databaseOf('db'), 1);
  });

  it('keeps that disk if Swarm has forgotten too much of its past', async () => {
    const { run, world } = await openShop();
    await run(1, `${UPGRADE} --no-rollback`, upgraded({ more: BROKEN }));
    await world.rest(900);
    await run(3, 'rollback shop');
  });

  it('keeps that disk while it is stopped, and starts as the error says', async () => {
    const { run, databaseOf } = await openShop();
    await run(0, UPGRADE, upgraded());
    await run(0, 'scale shop_db=0');
    assert.match((await run(3, 'rollback shop')).said, /everswarm scale shop_db=1/);
    await run(0, 'scale shop_db=1');
    await run(0, 'rollback shop');
    assert.equal(databaseOf('db'), 2);
  });

  it('keeps that disk if it has worked after a failed first start', async () => {
    const { run, world, databaseOf } = await openShop();
    let starts = 0;
    world.swarm.on('start', (task) => {
      if (task.spec.TaskTemplate?.ContainerSpec?.Image?.includes('postgres:17') && ++starts === 1)
        task.program = { ...task.program, phaseAt: (age: number) => (age < 2 ? 'starting' : 'failed') };
    });
    await run(0, `${UPGRADE} --no-wait`, compose({ web: site('app:2'), db: server('postgres:17', `data17:${PG}`) }));
    await world.rest(60);
    await run(0, 'rollback shop');
    assert.equal(databaseOf('db'), 2);
  });

  it('keeps that disk if only a later release has never worked on it', async () => {
    const { run, databaseOf } = await openShop();
    await run(0, UPGRADE, upgraded());
    await run(1, 'deploy shop --no-rollback', upgraded({ more: BROKEN }));
    await run(3, 'rollback shop --to 1');
    assert.equal(databaseOf('db'), undefined);
  });

  it('keeps that disk if its former name was stopped instead of pruned', async () => {
    const { run, databaseOf } = await openShop();
    await run(0, 'deploy shop --skip shop_data', upgraded({ name: 'pg' }));
    await run(0, 'scale shop_db=0');
    assert.match((await run(3, 'rollback shop')).said, /use a service that mounts shop_data17/);
    assert.deepEqual([databaseOf('db'), databaseOf('pg')], [undefined, 2]);
    await run(0, 'rollback shop --skip shop_data17');
    assert.equal(databaseOf('db'), 1);
  });

  it('keeps its new name, which the corrected files can use', async () => {
    const { run, databaseOf } = await openShop();
    await run(0, UPGRADE, upgraded({ name: 'pg' }));
    assert.match((await run(3, 'rollback shop')).said, /db doesn't run/);
    await run(0, 'deploy shop', upgraded({ name: 'pg', web: 'app:1' }));
    assert.equal(databaseOf('pg'), 2);
  });
});

describe('a renamed database that has kept its disk', () => {
  const on = (volume: string) => server('postgres:16', `${volume}:${PG}`);
  for (const [other, before] of [
    ['new', {}],
    ['renamed', { db2: on('stats') }],
  ] as const) {
    it(`returns to its former name beside a ${other} database of the same kind`, async () => {
      const { run, databaseOf } = await openCluster();
      await run(0, 'deploy shop', compose({ db: on('data'), ...before }));
      const databases = ['db', 'db2'].map(databaseOf);
      await run(0, 'deploy shop --prune', compose({ orders: on('data'), stats: on('stats') }));
      await run(0, 'rollback shop');
      assert.deepEqual(['db', 'db2'].map(databaseOf), databases);
    });
  }
});

describe('an app that has moved to new disks', () => {
  it('keeps a new disk that it has mounted at another path', async () => {
    const { run, put, has } = await openCluster();
    await run(0, 'deploy shop', compose({ files: server('app:1', 'old:/uploads') }));
    await run(0, 'deploy shop --skip shop_old', compose({ files: server('app:2', 'new:/media') }));
    put('files', '/media/invoice.pdf');
    await run(0, 'rollback shop');
    assert.ok(has('files', '/media/invoice.pdf'));
  });

  for (const name of ['files', 'store']) {
    it(`stops a restore as ${name}, until the command names each disk`, async () => {
      const { run, imageOf } = await openCluster();
      const version = (app: string, number: number, mysql: string) =>
        compose({
          [app]: server(`app:${number}`, undefined, { volumes: [`a${number}:/a`, `b${number}:/b`] }),
          db: server(`mysql:${mysql}`, 'data:/var/lib/mysql'),
        });
      await run(0, 'deploy shop', version('files', 1, '8.0'));
      await run(0, 'deploy shop --prune --skip shop_a1 --skip shop_b1', version(name, 2, '8.4'));
      const restore = 'rollback shop --restore shop_data';
      assert.match((await run(1, restore)).said, /`--skip shop_a2 --skip shop_b2`/);
      await run(1, `${restore} --skip shop_a2`);
      assert.deepEqual([imageOf(name), imageOf('db')], ['app:2', 'mysql:8.4']);
      await run(0, `${restore} --skip shop_a2 --skip shop_b2`);
      assert.equal(imageOf('files'), 'app:1');
    });
  }
});

describe('a service that stays in a return', () => {
  const cache = server('redis:7', undefined, { deploy: { labels: { 'everswarm.data': 'disposable' } } });
  const DROP_CACHE = '--skip shop_unnamed.db.data';
  const before = compose({ web: site('app:1'), db: cache });
  const withDisk = (web: string, more = {}) => compose({ web: site(web), db: server('redis:7', 'queue:/data', more) });

  it('leaves the return complete if it has only gained a disk, with the defaults for that', async () => {
    const { run } = await openCluster();
    await run(0, 'deploy shop', before);
    await run(0, `deploy shop ${DROP_CACHE}`, withDisk('app:2'));
    assert.match((await run(0, 'rollback shop')).warnings, /db stays as it is/);
  });

  it('has its newer settings named without their values, until the files correct them', async () => {
    const { run } = await openCluster();
    await run(0, 'deploy shop', before);
    const { said } = await run(1, `deploy shop ${DROP_CACHE}`, withDisk(BAD, { environment: { MODE: 'sesame' } }));
    assert.match(said, /rollback is incomplete.*db keeps newer settings \(variable MODE\)/);
    assert.doesNotMatch(said, /runs again|sesame/);
    assert.match((await run(3, 'rollback shop -o json')).said, /"settings":\s*\[\s*"variable MODE"/);
    await run(0, 'deploy shop', withDisk('app:1'));
  });

  it('keeps its new disk although it still mounts the older disk at another path', async () => {
    const { run, imageOf } = await openCluster();
    await run(0, 'deploy shop', compose({ web: site('app:1', { volumes: ['old:/up'] }) }));
    await run(0, 'deploy shop --skip shop_old', compose({ web: site('app:2', { volumes: ['new:/new', 'old:/old'] }) }));
    assert.match((await run(0, 'rollback shop')).warnings, /web stays as it is.*--skip shop_new/);
    assert.equal(imageOf('web'), 'app:2');
  });

  it('is judged although the earlier release did not have it', async () => {
    const { run } = await openCluster();
    await run(0, 'deploy shop', compose({ web: site('app:1') }));
    const admin = site(BAD, closed('shop', { 'everswarm.path': '/admin' }));
    await run(3, 'deploy shop', compose({ web: site('app:2'), admin }));
    assert.match((await run(3, 'rollback shop')).said, /admin doesn't work/);
  });
});
