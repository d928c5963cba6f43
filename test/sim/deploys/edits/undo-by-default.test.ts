import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SECOND } from '../../../../lib/base/time.ts';
import { imageOf } from '../../../../lib/services/docker/service-spec.ts';
import { MACHINES } from '../model/engines.ts';
import type { Task } from '../model/task.ts';
import { openCluster } from './cluster.ts';
import { compose, type Entries, server, site } from './files.ts';

const DEPLOY = 'deploy shop';
const isNew = ({ spec }: Task) => imageOf(spec).startsWith('app:2');
const withDatabase = (services: Entries) => compose({ db: server('store:1', 'data:/data'), ...services });
const shop = (image: string, more = {}) => withDatabase({ web: site(image, more), worker: server(image) });

async function openShop(file: object) {
  const cluster = await openCluster();
  const { world, visit } = cluster;
  await cluster.run(0, DEPLOY, file);
  const errors = { seconds: 0 };
  world.on('tick', () => (errors.seconds += visit() === 200 ? 0 : 1));
  const countReleases = () => world.commands.at(-1)?.releases.length;
  return { ...cluster, swarm: world.swarm, errors, countReleases };
}

describe('a version that is healthy for Docker, but answers with errors', () => {
  it('gives visitors at most 20 s of status 500 beside an unchanged database, and the last lines say so', async () => {
    const { run, imageOf, errors } = await openShop(shop('app:1'));
    const { said } = await run(1, DEPLOY, shop('app:2-answers-500'));
    assert.deepEqual([imageOf('web'), imageOf('worker')], ['app:1', 'app:1']);
    assert.ok(errors.seconds <= 20, `${errors.seconds} s of errors in the model's time`);
    const [, told] = /runs again\. Visitors got errors for about (\d+) s\. Fix the cause[^.]*/.exec(said) ?? [];
    assert.ok(Math.abs(Number(told) - errors.seconds) <= 2, `${errors.seconds} s, but: ${said}`);
    assert.doesNotMatch(said, /--restore/);
  });

  it('is undone if it answers 503, and a `rollback` after that goes no further back', async () => {
    const { run, imageOf } = await openShop(shop('app:0'));
    await run(0, DEPLOY, shop('app:1'));
    await run(1, DEPLOY, shop('app:2-answers-503'));
    assert.equal(imageOf('web'), 'app:1');
    await run(0, 'rollback shop');
    assert.equal(imageOf('web'), 'app:1');
  });

  it('is undone at the timeout, although only a slow worker has kept the command waiting', async () => {
    const withWorker = (web: string, worker: string) =>
      compose({ web: site(web), worker: server(worker, undefined, { stop_grace_period: '10m' }) });
    const { run, imageOf } = await openShop(withWorker('app:1', 'app:1-stops-slowly'));
    await run(1, `${DEPLOY} --timeout 45s`, withWorker('app:2-answers-503', 'app:2'));
    assert.equal(imageOf('web'), 'app:1');
  });

  it('stays with --no-rollback, and the next failure of that kind is not undone either', async () => {
    const { run, imageOf } = await openShop(shop('app:1'));
    const kept = await run(1, `${DEPLOY} --no-rollback`, shop('app:2-answers-500'));
    assert.match(kept.said, /Visitors have had errors for at least \d+ s\..* everswarm rollback shop$/);
    const { said } = await run(1, DEPLOY, shop('app:3-answers-500'));
    assert.equal(imageOf('web'), 'app:3-answers-500');
    assert.match(said, /Nothing was rolled back, because web failed in the same way before this release/);
  });

  it('is marked as being corrected while the next release runs, so that nobody is advised to roll back', async () => {
    const { run, world } = await openShop(shop('app:1'));
    await run(1, `${DEPLOY} --no-rollback`, shop('app:2-answers-500'));
    const corrections: Promise<number | undefined>[] = [];
    const read = async () => (await world.aws.store.stackEvents())[0]?.failure?.correction;
    world.on('tick', () => void (world.commands.at(-1)?.writes && !world.isIdle() && corrections.push(read())));
    await run(0, DEPLOY, shop('app:3'));
    assert.deepEqual([...new Set(await Promise.all(corrections))], [3]);
  });

  it('stays in the first release of a stack, which has nothing to return to', async () => {
    const { run, imageOf } = await openCluster();
    const { said } = await run(1, DEPLOY, compose({ web: site('app:1-answers-500') }));
    assert.equal(imageOf('web'), 'app:1-answers-500');
    assert.doesNotMatch(said, /rollback|Rolling/);
  });

  it('is undone at a timeout, with exit code 1', async () => {
    const { run, imageOf } = await openShop(shop('app:1'));
    await run(1, `${DEPLOY} --timeout 30s`, shop('app:2-answers-503'));
    assert.equal(imageOf('web'), 'app:1');
  });
});

describe('a good version', () => {
  const warming = { healthcheck: { test: ['CMD', 'check'], start_period: '90s' } };
  const newDatabase = { db: server('store:1', 'data:/data', { environment: { CACHE: 'large' } }) };
  for (const [what, status, seconds, next] of [
    ['answers 503 during its start_period', 503, 85, shop('app:2', warming)],
    ['answers 500 for a moment', 500, 4, shop('app:2')],
    ['answers 500 while its database restarts', 500, 45, withDatabase({ ...newDatabase, web: site('app:2') })],
  ] as const) {
    it(`passes although it ${what}`, async () => {
      const { run, swarm, imageOf } = await openShop(shop('app:1'));
      swarm.statusOf = (task) => (isNew(task) && swarm.now() - task.changedAt < seconds * SECOND ? status : 200);
      await run(0, DEPLOY, next);
      assert.equal(imageOf('web'), 'app:2');
    });
  }

  it('is not undone if it is only slow', async () => {
    const { run, imageOf } = await openShop(shop('app:1'));
    const importing = withDatabase({ web: site('app:2'), search: server('store:1', 'index:/data') });
    await run(3, `${DEPLOY} --timeout 30s`, importing);
    assert.equal(imageOf('web'), 'app:2');
  });

  it('returns after a timeout if the previous version no longer works', async () => {
    const { run, world, swarm, visit } = await openShop(shop('app:1'));
    swarm.on('start', () => (swarm.statusOf = (task) => (isNew(task) ? 200 : 500)));
    await run(1, `${DEPLOY} --timeout 30s`, shop('app:2-slow'));
    await world.rest(60);
    assert.equal(visit(), 200);
  });

  it('is not undone for a worker that was crashing before', async () => {
    const file = (image: string) => compose({ web: site(image), worker: server('app:0') });
    const { run, swarm, imageOf } = await openShop(file('app:1'));
    swarm.crashes = ({ spec }) => spec.Name === 'shop_worker';
    await run(1, 'restart shop_worker');
    await run(1, DEPLOY, file('app:2'));
    assert.equal(imageOf('web'), 'app:2');
  });
});

describe('an undo', () => {
  const migrating = (image: string, more: Entries = {}) =>
    withDatabase({
      migrate: { image, depends_on: { db: { condition: 'service_healthy' } } },
      web: site(image, { depends_on: { migrate: { condition: 'service_completed_successfully' } } }),
      worker: server(image, undefined, { depends_on: ['web'] }),
      ...more,
    });

  async function openBrittleShop(file: object) {
    const cluster = await openShop(file);
    const { swarm } = cluster;
    let hasNewCodeRun = false;
    swarm.on('start', (task) => (hasNewCodeRun ||= isNew(task) && task.spec.Name === 'shop_web'));
    swarm.statusOf = (task) => (hasNewCodeRun && !isNew(task) ? 500 : 200);
    swarm.crashes = (task) => task.spec.Name === 'shop_worker' && isNew(task);
    return cluster;
  }

  it('leaves a working site on the new code after a migration, and advises no rollback', async () => {
    const { run, imageOf, visit, countReleases } = await openBrittleShop(migrating('app:1'));
    const { said } = await run(1, DEPLOY, migrating('app:2'));
    assert.deepEqual([visit(), imageOf('web'), imageOf('worker'), countReleases()], [200, 'app:2', 'app:1', 1]);
    assert.match(said, /web stays on the new version, because the site works/);
    assert.match(said, /Did the migration damage data\?.* Fix the cause, and run `[^`]*` again\.$/);
  });

  it('then returns only a failing service that Swarm does not roll back', async () => {
    const paused = { deploy: { update_config: { order: 'stop-first', failure_action: 'pause' } } };
    const file = (image: string) => migrating(image, { worker: server(image, undefined, paused) });
    const { run, imageOf, visit } = await openBrittleShop(file('app:1'));
    const { said } = await run(1, DEPLOY, file('app:2'));
    assert.equal(imageOf('worker'), 'app:1', said);
    assert.equal(visit(), 200, said);
  });

  it('returns a site that fails after a migration, and only asks about a restore', async () => {
    const { run, imageOf } = await openShop(migrating('app:1'));
    const { said } = await run(1, DEPLOY, migrating('app:2-answers-500'));
    assert.deepEqual([imageOf('web'), imageOf('worker')], ['app:1', 'app:1']);
    assert.match(said, /Did the migration damage data\?.* Fix the cause, and run `[^`]*` again\.$/);
  });

  it('goes forward again if it breaks a URL, as after a migration that the app runs at its start', async () => {
    const file = (image: string) =>
      withDatabase({ web: site(image), worker: server(image, undefined, { depends_on: ['web'] }) });
    const { run, swarm, imageOf, visit } = await openBrittleShop(file('app:1'));
    const { said } = await run(1, DEPLOY, file('app:2'));
    assert.deepEqual([visit(), imageOf('web')], [200, 'app:2'], said);
    assert.match(said, /That broke https?:\/\/shop\.example\.com\/, so the new version runs again\./);
    swarm.crashes = undefined;
    swarm.statusOf = undefined;
    await run(0, 'rollback shop');
    assert.equal(imageOf('web'), 'app:1');
  });

  for (const flaw of ['answers-500', 'crashes']) {
    it(`keeps a changed secret, but no other setting, of a version that ${flaw}`, async () => {
      const file = (image: string, API_KEY: string, LEVEL: string) => shop(image, { environment: { API_KEY, LEVEL } });
      const { run, imageOf, variableOf } = await openShop(file('app:1', 'leaked-key', 'info'));
      const { said } = await run(1, DEPLOY, file(`app:2-${flaw}`, 'fresh-key', 'debug'));
      const settings = ['API_KEY', 'LEVEL'].map((name) => variableOf('web', name));
      assert.deepEqual([imageOf('web'), ...settings], ['app:1', 'fresh-key', 'info']);
      assert.match(said, /web keeps the new secret in API_KEY, because the previous value may be revoked/);
    });
  }
});

describe('an app with a disk', () => {
  const built = (flaw: string) => `app:shop_web@sha256:${(flaw === '' ? 'a' : 'b').repeat(64)}`;
  const shared = { files: { labels: { 'everswarm.data': 'shared' } } };
  for (const { what, imageFor, volumes = {}, file = 'photo.jpg', returns } of [
    { what: 'the disk is shared', volumes: shared, returns: true },
    { what: 'we build it, and the disk has only uploads', imageFor: built, returns: true },
    { what: 'we build it, and the disk has a database', imageFor: built, file: 'app.sqlite3', returns: false },
    { what: 'its image comes from a registry', returns: false },
  ]) {
    it(`${returns ? 'returns' : 'keeps its newer image'} if ${what}`, async () => {
      const [former = '', newer = ''] = ['', '2'].map((flaw) => imageFor?.(flaw) ?? `app:1${flaw}`);
      const app = (image: string) => compose({ web: site(image, { volumes: ['files:/srv/files'] }) }, volumes);
      const { run, swarm, put, visit } = await openShop(app(former));
      put('web', `/srv/files/${file}`);
      swarm.statusOf = ({ spec }) => (imageOf(spec).startsWith(newer) ? 500 : 200);
      const { said } = await run(1, DEPLOY, app(newer));
      assert.equal(visit(), returns ? 200 : 500, said);
      assert.equal(said.includes('may have converted the data in shop_files'), !returns, said);
    });
  }

  it('keeps its newer image if no machine could search the disk for a database', async () => {
    const app = (image: string) => compose({ web: site(image, { volumes: ['files:/srv/files'] }) });
    const { run, swarm } = await openShop(app(built('')));
    swarm.statusOf = ({ spec }) => (imageOf(spec).startsWith(built('2')) ? 500 : 200);
    for (const machine of MACHINES) swarm.engines.silent.add(machine);
    const { said } = await run(1, DEPLOY, app(built('2')));
    assert.match(said, /may have converted the data in shop_files/);
  });
});
