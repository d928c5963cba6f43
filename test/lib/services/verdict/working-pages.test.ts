import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runCli } from '../../../../lib/cli/run.ts';
import { imageOf } from '../../../../lib/services/docker/service-spec.ts';
import { outputOf, type Product } from '../../../sim/deploys/command.ts';
import { shopAt } from '../../../sim/deploys/scripts/shop.ts';
import { World } from '../../../sim/deploys/world.ts';
import { withIngress } from '../../../support/ingress.ts';
import { createCliWorld } from '../../cli/world.ts';
import { wishing } from '../../controller/plan/disks/with-disk.ts';

/**
 * A site whose start page answers with the status in its image's tag, and whose page /health works.
 * @param landing the page to which the start page redirects, and which has the status instead
 * @param redirect gives the `Location` of the start page, if that has no `landing`
 */
async function createSite(landing?: string, redirect = () => '') {
  const world = new World(await createCliWorld(withIngress(wishing(), { otherPorts: ['8443'] })), {});
  const status = () => Number(/:(\d+)/.exec(imageOf(world.swarm.servicesOf(null)[0]?.spec))?.[1]);
  const answer = (path: string) => {
    if (path === '/health') return { status: 200 };
    if (landing === undefined) return { status: status(), location: redirect() };
    return path === '/' ? { status: 302, location: landing } : { status: status(), location: `${path}1` };
  };
  const product: Product = (cli, words) =>
    runCli({ ...cli, requestPage: async ({ path }) => ({ ...answer(path), server: 'app' }) }, words);
  return async (line: string, tag?: number, more: Record<string, string> = {}) => {
    const labels = { 'everswarm.host': 'shop.example.com', ...more };
    const fields = { healthcheck: { test: ['CMD', 'check'] }, ports: ['80'], deploy: { labels } };
    const services = [
      { name: 'web', kind: 'app' as const, image: `app:${tag}`, mounts: [], variable: 0, replicas: 1, fields },
    ];
    const checkout = { project: { ...shopAt({ number: 1 }, false), services }, clone: 'own', folder: 'shop' } as const;
    const command = world.type({ words: line.split(' '), stack: 'shop', ...(tag && { checkout }) }, { product });
    await world.rest(30);
    return { exit: command.exit, said: outputOf(command), status: status() };
  };
}

describe('a page that worked before a release', () => {
  for (const [before, after, exit] of [
    [200, 400, 1],
    [302, 404, 1],
    [401, 400, 1],
    [404, 404, 0],
    [200, 401, 0],
    [200, 403, 1],
    [302, 403, 0],
    [401, 403, 0],
    [200, 429, 0],
  ] as const) {
    it(`${exit === 0 ? 'may' : 'must not'} go from ${before} to ${after}`, async () => {
      const run = await createSite();
      await run('deploy shop', before);
      const ended = await run('deploy shop --rollback', after);
      assert.deepEqual([ended.exit, ended.status], [exit, exit === 0 ? after : before], ended.said);
      assert.match(ended.said, new RegExp(`with status ${after}`));
      assert.equal(ended.said.split('everswarm.health').length - 1, exit, 'a failure names its remedy once');
    });
  }

  for (const status of [403, 404]) {
    it(`fails the release with ${status} again and again, until the label chooses another page`, async () => {
      const run = await createSite();
      await run('deploy shop', 200);
      for (let attempt = 0; attempt < 3; attempt++) {
        const { exit, said } = await run('deploy shop', status);
        assert.equal(exit, 1, said);
        assert.match(said, /40\d, but with 200 before the release.* everswarm\.health: \/health/s);
      }
      assert.equal((await run('deploy shop', status, { 'everswarm.health': '/health' })).exit, 0);
    });
  }

  for (const status of [500, 403, 404]) {
    it(`must not give ${status} behind a redirect`, async () => {
      const run = await createSite('/login');
      await run('deploy shop', 200);
      const ended = await run('deploy shop --rollback', status);
      assert.deepEqual([ended.exit, ended.status], [1, 200], ended.said);
      assert.match(ended.said, new RegExp(`a redirect to /login, which gives status ${status}`));
    });
  }

  it('is named without its query, which may have a token', async () => {
    const run = await createSite();
    const labels = { 'everswarm.health': '/up?token=hidden' };
    await run('deploy shop', 200, labels);
    const { said } = await run('deploy shop', 500, labels);
    assert.match(said, /GET \/up for shop.example.com/);
    assert.doesNotMatch(said, /hidden/);
  });

  it('passes with a note if its redirects never end', async () => {
    const run = await createSite('/1');
    const { exit, said } = await run('deploy shop', 302);
    assert.equal(exit, 0, said);
    assert.match(said.replace(/\s+/g, ' '), /could not check the page of shop_web, because .* more redirects than/);
  });

  it('keeps a rollback from returning to a release that broke the page unseen', async () => {
    const run = await createSite();
    await run('deploy shop', 200);
    await run('deploy shop --no-wait', 400);
    await run('deploy shop', 500);
    assert.equal((await run('rollback shop')).status, 200);
  });

  it("doesn't fail a rollback to a version that never had the page", async () => {
    const run = await createSite();
    await run('deploy shop', 404);
    await run('deploy shop', 200);
    const { exit, status } = await run('rollback shop');
    assert.deepEqual([exit, status], [0, 404]);
  });
});

describe('a redirect that no visitor can follow', () => {
  for (const target of ['http://localhost:3000/login', 'http://shop.example.com:3000/login']) {
    it(`is rolled back, and the terminal shows ${target} without its query`, async () => {
      const run = await createSite(undefined, () => `${target}?token=hidden`);
      await run('deploy shop', 200);
      const { exit, status, said } = await run('deploy shop --rollback', 307);
      assert.deepEqual([exit, status, said.includes(target), said.includes('hidden')], [1, 200, true, false], said);
    });
  }

  it('fails a first deployment, and each repetition', async () => {
    const run = await createSite(undefined, () => 'http://0.0.0.0/');
    for (let attempt = 0; attempt < 3; attempt++) assert.equal((await run('deploy shop', 307)).exit, 1);
  });

  it("doesn't fail a rollback to a version that has served with it", async () => {
    let target = 'http://other.example.com/';
    const run = await createSite(undefined, () => target);
    await run('deploy shop', 307);
    target = 'http://localhost/';
    assert.match((await run('deploy shop --rollback', 500)).said, /previous deployment runs again/);
    await run('deploy shop --no-rollback', 500);
    const { exit, said } = await run('rollback shop');
    assert.deepEqual([exit, said.includes(target)], [0, true], said);
    assert.equal((await run('deploy shop', 307)).exit, 0);
  });

  it('fails an automatic rollback to a version that has never served', async () => {
    const run = await createSite(undefined, () => 'http://localhost/');
    await run('deploy shop', 200);
    await run('deploy shop --no-rollback', 307);
    assert.doesNotMatch((await run('deploy shop --rollback', 500)).said, /previous deployment runs again/);
  });

  it('only gets a remark if a version that has served has it already', async () => {
    let target = 'http://shop.example.com:8443/';
    const run = await createSite(undefined, () => target);
    assert.equal((await run('deploy shop', 307)).exit, 0, 'the port of another listener is no dead end');
    target = 'http://localhost/';
    for (const tag of [307, 307, 302]) {
      const { exit, said } = await run('deploy shop', tag);
      assert.deepEqual([exit, said.includes(target)], [0, true], said);
    }
    assert.equal((await run('restart shop_web')).exit, 0);
    await run('deploy shop', 200);
    assert.deepEqual(
      [(await run('deploy shop --no-rollback', 307)).exit, (await run('restart shop_web')).exit],
      [1, 1],
    );
  });
});
