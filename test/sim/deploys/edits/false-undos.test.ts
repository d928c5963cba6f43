import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SECOND } from '../../../../lib/base/time.ts';
import { imageOf } from '../../../../lib/services/docker/service-spec.ts';
import type { Swarm } from '../model/swarm.ts';
import type { Task } from '../model/task.ts';
import { openCluster } from './cluster.ts';
import { compose, type Entries, server, site } from './files.ts';

const DEPLOY = 'deploy shop';
const isNew = ({ spec }: Task) => imageOf(spec).startsWith('app:2');
const tasksOf = (swarm: Swarm, name: string) => swarm.services.get(`shop_${name}`)?.tasks ?? [];
const AFTER_MIGRATION = { depends_on: { migrate: { condition: 'service_completed_successfully' } } };

const migrating = (image: string, services: Entries) =>
  compose({
    db: server('store:1', 'data:/data'),
    migrate: { image, restart: 'no', depends_on: { db: { condition: 'service_healthy' } } },
    ...services,
  });

async function openShop(file: object) {
  const cluster = await openCluster();
  await cluster.run(0, DEPLOY, file);
  return { ...cluster, swarm: cluster.world.swarm };
}

describe('a good release', () => {
  it('passes although its site answers 500 until a migration without `depends_on` has ended', async () => {
    const file = (image: string) => migrating(image, { web: site(image) });
    const { run, swarm } = await openShop(file('app:1'));
    const isMigrating = () => tasksOf(swarm, 'migrate').some(({ phase }) => phase === 'running');
    swarm.statusOf = (task) => (isNew(task) && isMigrating() ? 500 : 200);
    await run(0, DEPLOY, file('app:2-migration-takes-25s'));
  });

  it('is not undone after a timeout because one request fails', async () => {
    const { run, swarm, world, imageOf } = await openShop(compose({ web: site('app:1') }));
    const hasTimedOut = () => world.commands.at(-1)?.lines.some((line) => line.includes('shop_search')) === true;
    let failures = 0;
    swarm.statusOf = (task) => (isNew(task) && hasTimedOut() && ++failures === 1 ? 500 : 200);
    await run(3, `${DEPLOY} --timeout 30s`, compose({ web: site('app:2'), search: server('store:1', 'index:/data') }));
    assert.equal(imageOf('web'), 'app:2');
    assert.ok(failures > 0);
  });
});

describe('a broken task that answers on its open connections until Docker kills it', () => {
  async function openStubbornShop() {
    const cluster = await openShop(compose({ web: site('app:1') }));
    const { swarm } = cluster;
    swarm.on('start', (task) => {
      // The model ends an old task at once, so this lets the broken task outlive the start of its successor.
      const broken = isNew(task) ? undefined : tasksOf(swarm, 'web').find(isNew);
      if (broken) Object.assign(broken, { phase: 'stopping', endsAt: swarm.now() + 14 * SECOND });
    });
    const isStopping = () => tasksOf(swarm, 'web').some((task) => isNew(task) && task.phase === 'stopping');
    swarm.statusOf = (task) => (isNew(task) || isStopping() ? 500 : 200);
    return cluster;
  }

  it('does not fail the undo', async () => {
    const { run } = await openStubbornShop();
    assert.match((await run(1, DEPLOY, compose({ web: site('app:2') }))).said, /The previous deployment runs again/);
  });

  it('does not fail the release that fixes it', async () => {
    const { run } = await openStubbornShop();
    await run(1, `${DEPLOY} --no-rollback`, compose({ web: site('app:2') }));
    await run(0, DEPLOY, compose({ web: site('app:3') }));
  });
});

describe('after a migration, a crashing worker', () => {
  async function crashWorker(services: (image: string) => Entries, statusOf?: (task: Task, swarm: Swarm) => number) {
    const file = (image: string) =>
      migrating(image, { ...services(image), worker: server(image, undefined, AFTER_MIGRATION) });
    const cluster = await openShop(file('app:1'));
    const { swarm } = cluster;
    swarm.crashes = (task) => task.spec.Name === 'shop_worker' && isNew(task);
    swarm.statusOf = statusOf && ((task) => (isNew(task) ? statusOf(task, swarm) : 200));
    await cluster.run(1, DEPLOY, file('app:2'));
    return cluster;
  }

  it('leaves a site on the new code that still warms up', async () => {
    const healthcheck = { test: ['CMD', 'check'], start_period: '90s' };
    const { imageOf } = await crashWorker(
      (image) => ({ web: site(image, { ...AFTER_MIGRATION, healthcheck }) }),
      (task, swarm) => (swarm.now() - task.changedAt < 70 * SECOND ? 503 : 200),
    );
    assert.deepEqual([imageOf('web'), imageOf('worker')], ['app:2', 'app:1']);
  });

  it('leaves a server on the new code that has a port but no URL', async () => {
    const { imageOf } = await crashWorker((image) => ({
      api: server(image, undefined, { ...AFTER_MIGRATION, ports: ['8080:80'] }),
    }));
    assert.deepEqual([imageOf('api'), imageOf('worker')], ['app:2', 'app:1']);
  });

  it('does not hide that one of two sites is broken', async () => {
    const admin = { ...AFTER_MIGRATION, deploy: { labels: { 'everswarm.host': 'admin.example.com' } } };
    const { imageOf } = await crashWorker(
      (image) => ({ web: site(image, AFTER_MIGRATION), admin: site(image, admin) }),
      ({ spec }) => (spec.Name === 'shop_admin' ? 500 : 200),
    );
    assert.deepEqual([imageOf('web'), imageOf('admin')], ['app:2', 'app:1']);
  });
});
