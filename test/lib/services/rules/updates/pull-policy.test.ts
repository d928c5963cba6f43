import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { imageOf, type ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import { planWeb, web } from './planning.ts';

/** Deploys one service again and again. Each time, the registry has another build, unless `build` says otherwise. */
function createService(tag: string) {
  let current: ServiceSpec | undefined;
  let builds = 0;
  return async (policy: string, { image = tag, build = ++builds, variable = 'A=1' } = {}) => {
    const spec = web({
      'Container.Image': `${image.split('@')[0]}@sha256:${build}`,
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
  it('restarts a database, and the plan names the line, which then works', async () => {
    const deploy = createService(DATABASE);
    await deploy('always');
    assert.match((await deploy('always')).notes, /web restarts only because .* `pull_policy: missing`/);
    const { changes, notes } = await deploy('missing');
    assert.equal(changes, 0);
    assert.match(notes, /keeps its image.*`pull_policy: always`.*valkey:8@sha256:3/);
    assert.equal((await deploy('always', { variable: 'A=2' })).notes, '');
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

  for (const tag of ['valkey:latest', 'registry.example.com:5000/app', 'builds:shop_web']) {
    it(`is always followed for ${tag}`, async () => {
      const deploy = createService(tag);
      await deploy('missing');
      assert.equal((await deploy('missing')).build, 2);
    });
  }
});
