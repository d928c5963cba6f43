import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { imageOf, type ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { planWeb, web } from './planning.ts';

/** Deploys one service again and again. Each time, the registry has another build, unless `build` says otherwise. */
function createService(tag: string, settings: Parameters<typeof web>[0] = {}) {
  let current: ServiceSpec | undefined;
  let builds = 0;
  return async (policy?: string, { image = tag, build = ++builds, variable = 'A=1', more = {} } = {}) => {
    const spec = web({
      'Container.Image': `${image.split('@')[0]}@sha256:${build}`,
      ...settings,
      ...more,
      'Container.Env': [variable],
      'TaskTemplate.Placement.Platforms': [
        { Architecture: 'arm64', OS: 'linux' },
        { Architecture: `a${build}`, OS: 'linux' },
      ],
    });
    const compose = JSON.stringify({ services: { web: { image, pull_policy: policy } } });
    const { changes, notes } = await planWeb(spec, { compose, ...(current && { current }) });
    current = changes[0]?.spec ?? current;
    return { build: Number(imageOf(current).split(':').at(-1)), changes: changes.length, notes: notes.join('\n') };
  };
}

const DATABASE = 'registry.example.com:5000/valkey:8';

describe('a tag that has moved', () => {
  it('is withheld from a database, and each plan names the ways to get the newer build, which work', async () => {
    const deploy = createService(DATABASE);
    await deploy();
    const { changes, notes } = await deploy();
    assert.equal(changes, 0);
    assert.match(notes, /keeps its image.*`pull_policy: always`.*valkey:8@sha256:2/);
    assert.equal((await deploy(undefined, { variable: 'A=2' })).build, 1);
    assert.equal((await deploy('always')).build, 4);
    assert.equal((await deploy()).changes, 0);
    assert.equal((await deploy(undefined, { image: `${DATABASE}@sha256:6` })).build, 6);
    assert.equal((await deploy(undefined, { image: `${DATABASE}.1` })).build, 7);
  });

  const command = (line: string) => ({ 'Container.Args': line.split(' ') });
  const mount = (Target: string, ReadOnly = false) => ({
    'Container.Mounts': [{ Type: 'volume', Source: 'data', Target, ReadOnly }],
  });
  for (const [image, settings, isKept] of [
    ['valkey:latest', {}, true],
    ['nats:2', command('-js'), true],
    ['confluentinc/cp-kafka:7', {}, true],
    ['redpandadata/redpanda:latest', command('redpanda start'), true],
    ['mcr.microsoft.com/mssql/server:2022-latest', {}, true],
    ['acme/cache:1', command('valkey-server --save 60 1'), true],
    ['acme/vectors:1', mount('/var/lib/postgresql/data'), true],
    ['acme/backup:1', mount('/var/lib/postgresql/data', true), false],
    ['valkey:8', command('valkey-cli monitor'), false],
    ['acme/kafka-consumer:1', {}, false],
    ['acme/server:1', mount('/data'), false],
  ] as const) {
    it(`is ${isKept ? 'withheld from' : 'followed by'} ${image} without a pull_policy`, async () => {
      const deploy = createService(image, settings);
      await deploy();
      assert.equal((await deploy()).build, isKept ? 1 : 2);
    });
  }

  it('is withheld from a database whose folder only the running service mounts', async () => {
    const deploy = createService('acme/vectors:1');
    await deploy(undefined, { more: { 'Container.Mounts': [{ Type: 'volume', Target: '/var/lib/mysql' }] } });
    assert.equal((await deploy()).build, 1);
  });

  it('is withheld from a service that was created with the line, and each way to get it works', async () => {
    const deploy = createService('app:1');
    await deploy('if_not_present');
    assert.equal((await deploy('missing', { variable: 'A=2' })).build, 1);
    assert.equal((await deploy('always')).build, 3);
    assert.equal((await deploy('missing')).changes, 0);
    assert.equal((await deploy('missing', { image: 'app:1@sha256:5' })).build, 5);
    assert.equal((await deploy('missing', { image: 'app:2' })).build, 6);
  });

  it('still reaches another running service, whose unchanged file changes nothing', async () => {
    const deploy = createService('app:1');
    await deploy('always');
    assert.equal((await deploy('missing', { build: 1 })).changes, 0);
    const { build, notes } = await deploy('missing');
    assert.equal(build, 2);
    assert.match(notes, /despite its pull_policy.*`image: app:1@sha256:1`/);
  });

  for (const tag of ['app:latest', 'registry.example.com:5000/app', 'builds:shop_web']) {
    it(`is always followed for ${tag}`, async () => {
      const deploy = createService(tag);
      await deploy('missing');
      assert.equal((await deploy('missing')).build, 2);
    });
  }
});
