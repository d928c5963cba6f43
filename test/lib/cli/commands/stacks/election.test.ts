import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CONTAINER, type ServiceSpec, withValue } from '../../../../../lib/services/docker/service-spec.ts';
import { FORCE_UPDATE } from '../../../../../lib/services/docker/spec-parts.ts';
import type { ContainerFacts } from '../../../../../lib/services/swarm/terminal/examine.ts';
import type { Task } from '../../../../sim/deploys/model/task.ts';
import { CREATED_AT, containerFacts, planned, serviceSpec, write } from '../../../services/samples.ts';
import { addressedService, createDeployWorld } from '../../deploy-world.ts';
import { task } from '../../services-world.ts';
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

function crashAfterElection(started: Task): void {
  started.electionAt = started.createdAt + 1;
  started.program = { phaseAt: (age) => (age < 20 ? 'running' : 'failed') };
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

  it('is healthy after one good check, and not before its first check', async () => {
    const log = [1, 1, 0].map((exitCode) => ({ exitCode, output: '' }));
    const shop = await openShop((seconds) => ({ ...checked(true), healthChecks: seconds < 60 ? [] : log }));
    assert.deepEqual([(await shop.deploy()).exit, shop.seconds() >= 60], [0, true]);
  });

  it('is known to have been healthy after its good check has left the health log', async () => {
    const shop = await openShop((seconds) => checked(seconds < 15));
    shop.swarm.once('start', crashAfterElection);
    shop.lives.web = { 1: 'starting', 60: 'running' };
    shop.giveImage('web', 'nginx:2');
    const { exit, text } = await shop.deploy();
    assert.equal(exit, 0, text);
  });

  it('may crash once in a new service, as it may without an election', async () => {
    const shop = await createShopWorld(COMPOSE, {}, async () => checked(false));
    shop.swarm.once('start', crashAfterElection);
    const { exit, text } = await shop.deploy();
    assert.equal(exit, 0, text);
  });

  it('fails a new service whose tasks keep crashing', async () => {
    const shop = await createShopWorld(COMPOSE, {}, async () => checked(false));
    shop.swarm.on('start', crashAfterElection);
    const { exit, after, text } = await shop.deploy();
    assert.deepEqual([exit, after.web], [1, undefined], text);
    assert.match(text, /3 tasks failed/);
  });

  it('may crash while a service that it needs is starting', async () => {
    const compose = COMPOSE.replace('service_healthy', 'service_started');
    const shop = await createShopWorld(compose, {}, async () => checked(false));
    await shop.deploy();
    shop.lives.api = { 1: 'starting', 60: 'running' };
    for (const name of ['api', 'web']) shop.giveImage(name, 'nginx:2');
    shop.swarm.once('start', () => shop.swarm.once('start', crashAfterElection));
    const { exit, text } = await shop.deploy();
    assert.equal(exit, 0, text);
  });

  it('costs no question long after the election, or if it was running before the election', async () => {
    const shop = await openShop(() => checked(true));
    await shop.deploy();
    shop.asked.length = 0;
    await shop.clock.advance(3_600_000);
    assert.equal((await shop.deploy()).exit, 0);
    for (const one of shop.swarm.working()) one.electionAt = shop.clock.now();
    assert.deepEqual([(await shop.deploy()).exit, shop.asked], [0, []]);
  });

  for (const isHealthy of [true, false]) {
    it(`makes an unwatched release the target of a rollback only if it is healthy (${isHealthy})`, async () => {
      const shop = await openShop(() => checked(isHealthy));
      const spec = withValue(serviceSpec('api', { image: 'nginx:2' }), ['Mode', 'Replicated', 'Replicas'], 6);
      shop.wanted.set('api', spec);
      await shop.deploy('--no-wait');
      shop.swarm.on('start', (one) => {
        if (one.spec.TaskTemplate?.ContainerSpec?.Image === 'nginx:2') one.electionAt = one.createdAt + 1;
      });
      await shop.clock.advance(60_000);
      shop.giveImage('api', 'nginx:3');
      await shop.deploy();
      await shop.runFor(3_600_000, 'rollback', 'shop', '--yes', '--no-wait');
      assert.equal(shop.service('api').spec.TaskTemplate?.ContainerSpec?.Image, isHealthy ? 'nginx:2' : 'nginx:1');
    });
  }

  it('is undone by --rollback after the controller has forced its update', async () => {
    const shop = await openShop(() => checked(true));
    shop.lives.web = { 1: 'starting', 60: 'failed' };
    shop.giveImage('web', 'nginx:2');
    shop.hooks.onState = () => {
      if (shop.seconds() < 20) return undefined;
      delete shop.hooks.onState;
      delete shop.lives.web;
      shop.swarm.write(withValue(shop.service('api').spec, FORCE_UPDATE, 1));
      return undefined;
    };
    const { exit, text } = await shop.deploy('--rollback');
    const { ContainerSpec, ForceUpdate } = shop.service('api').spec.TaskTemplate ?? {};
    assert.deepEqual([exit, ContainerSpec?.Image, ForceUpdate], [1, 'nginx:1', 1], text);
  });

  it('counts with a warning if its machine refuses or never answers', async () => {
    for (const answer of [() => Promise.reject(new Error('denied')), () => new Promise<never>(() => undefined)]) {
      const { exit, text } = await (await openShop(answer)).deploy();
      assert.equal(exit, 0, text);
      assert.match(text, /warning: a task of shop_api counts as running, but may not be healthy/);
    }
  });
});

describe('a site that needs 90 s to start, and that an election has left unregistered', () => {
  const time = (seconds: number) => new Date(Date.parse(CREATED_AT) + seconds * 1000).toISOString();

  /** The controller's cure comes after 205 s. */
  async function release(cure: 'stop' | 'force' | 'none') {
    const web = addressedService('web', { 'everswarm.host': 'shop.example.com' });
    const first = { id: 'first', container: 'c', createdAt: time(1), electionAt: time(2), isOutdated: false };
    const spec: ServiceSpec = web.Spec;
    const check = { Test: ['CMD', 'ready'], StartPeriod: 100e9 };
    const writes = [write('w', withValue(spec, [...CONTAINER, 'Healthcheck'], check), serviceSpec('web'))];
    const seconds = (): number => world.clock.monotonic() / 1000;
    const world = await createDeployWorld({
      containers: { examine: async () => checked(seconds() >= 90) },
      plan: () =>
        planned(writes, { services: [web], facts: { tasks: [task('web', 'running', { isOutdated: false })] } }),
      state(at) {
        if (at < 205 || cure === 'none') return { services: [web], tasks: [task('web', 'running', first)] };
        const next = task('web', at < 300 ? 'starting' : 'running', { createdAt: time(205) });
        if (cure === 'stop') return { services: [web], tasks: [next, task('web', 'complete', first)] };
        const UpdateStatus = { State: at < 305 ? 'updating' : 'completed', StartedAt: time(205) };
        const replaced = task('web', 'shutdown', { ...first, isOutdated: true });
        return { services: [{ ...web, UpdateStatus }], tasks: [next, replaced] };
      },
      docker: () => ({ exitCode: 0 }),
    });
    world.web.answer = () => ({ status: seconds() < 300 || cure === 'none' ? 502 : 200, server: undefined });
    const { exit, notes } = await world.deploy();
    return { exit, text: notes.join('\n') };
  }

  for (const cure of ['stop', 'force'] as const) {
    it(`is a good release after the controller's cure (${cure})`, async () => {
      const { exit, text } = await release(cure);
      assert.equal(exit, 0, text);
    });
  }

  it('fails before the timeout if no restart comes', async () => {
    assert.match((await release('none')).text, /shop does not work at/);
  });
});
