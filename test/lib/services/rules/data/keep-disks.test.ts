import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DB, FIRST, factsWith, mount, recordsOf, specOf } from '../disks/samples.ts';
import { CONTAINER, containerSeen, deployed, imageSeen, plan } from './samples.ts';

const running = await deployed([DB]);
const at = (Target: string, volume = 'shop_data') => ({ ...mount(volume), Target });
const NEWER = { [`${CONTAINER}.Image`]: 'acme/db:2' };

describe('a running service with a disk', () => {
  it('has nothing to change with the same file', async () => {
    const { changes, warnings, problems } = await plan([DB], { running });
    assert.deepEqual([changes, warnings, problems], [[], '', '']);
  });

  const renamed = 'services: { db: { image: a, volumes: ["store:/data"] } }\nvolumes: { store: }';
  const refused = [
    ['another volume', [mount('shop_store')], renamed, /Use `store: \{ name: shop_data \}`/],
    ['no volume', [], undefined, /Use the mount `data:\/data`, with `data:` below/],
  ] as const;
  for (const [what, mounts, file, remedy] of refused) {
    it(`gets ${what} only if the command names the disk`, async () => {
      const specs = [specOf('db', mounts)];
      assert.match((await plan(specs, { running, ...(file && { file }) })).problems, remedy);
      assert.match((await plan(specs, { running, skip: ['shop_other'] })).problems, /`--skip shop_data`/);
      const accepted = await plan(specs, { running, skip: ['shop_data'] });
      assert.deepEqual([accepted.problems, /no longer sees its data at \/data/.test(accepted.warnings)], ['', true]);
    });
  }

  it('hears that its data goes along to another path', async () => {
    const specs = [specOf('db', [at('/srv')])];
    assert.match(
      (await plan(specs, { running })).problems,
      /with its data from \/data to \/srv.*looks at \/srv, add `--skip/,
    );
    const { problems, warnings } = await plan(specs, { running, skip: ['shop_data'] });
    assert.deepEqual([problems, warnings], ['', 'db finds the data of shop_data at /srv from now on, not at /data']);
  });

  it('gives up the disk of a folder for a line about that folder, and for no other', async () => {
    const folder = specOf('db', [mount('shop_folder.data')], { 'Labels.everswarm.mount./data': 'volume ./data' });
    const scene = { running: await deployed([folder]) };
    const bare = [specOf('db', [])];
    assert.equal((await plan(bare, { ...scene, results: { declined: ['./data'] } })).problems, '');
    assert.match((await plan(bare, { ...scene, results: { declined: ['./db'] } })).problems, /mount `.\/data:\/data`/);
  });

  it("may have it at its image's new VOLUME, with a warning", async () => {
    const file = 'services: { db: { image: a, volumes: ["data:/srv"] } }\nvolumes: { data: }';
    const scene = { running, file, image: imageSeen({ volumes: ['/srv'] }) };
    const { problems, warnings } = await plan([specOf('db', [at('/srv')], NEWER)], scene);
    assert.deepEqual([problems, warnings], ['', 'db finds the data of shop_data at /srv from now on, not at /data']);
  });

  it('gets no image whose VOLUME hides a part of the disk', async () => {
    const specs = [specOf('db', [mount('shop_data')], NEWER)];
    const image = imageSeen({ volumes: ['/data/db'] });
    assert.match((await plan(specs, { running, image })).problems, /`x-everswarm db:\/data\/db: volume`/);
    const container = containerSeen({ filled: ['/data/db'] });
    assert.match((await plan(specs, { running, image, container })).problems, /hide the data.*the former image/);
  });

  it('gets a volume inside the disk only where that has no files', async () => {
    const specs = [specOf('db', [mount('shop_data'), at('/data/up', 'shop_up')])];
    assert.equal((await plan(specs, { running })).problems, '');
    const container = containerSeen({ filled: ['/data/up'] });
    assert.match((await plan(specs, { running, container })).problems, /hide the data that db has at \/data\/up/);
  });

  it('may drop a disk that was never made, and one that it only read beside its writer', async () => {
    const volumes = factsWith({ records: recordsOf({ shop_data: FIRST }, { state: 'wanted' }) });
    assert.equal((await plan([specOf('db', [])], { running, volumes })).problems, '');
    const both = await deployed([DB, specOf('backup', [{ ...mount('shop_data'), ReadOnly: true }])]);
    const { problems, warnings } = await plan([DB, specOf('backup', [])], { running: both });
    assert.deepEqual([problems, warnings], ['', '']);
  });
});

describe('a disk that `volumes keep` has put over the sources', () => {
  const results = { leftOut: [{ service: 'web', target: '/app', databases: [] }] };
  const kept = at('/app', 'shop_unnamed.web.app');

  it('hides no new build, and may move out of the way', async () => {
    const scene = { running: await deployed([specOf('web', [kept])]), results };
    assert.equal((await plan([specOf('web', [])], scene)).problems, '');
    assert.match((await plan([specOf('web', [], NEWER)], scene)).problems, /the mount `unnamed.web.app:\/data`/);
    const moved = await plan([specOf('web', [{ ...kept, Target: '/data' }], NEWER)], scene);
    assert.deepEqual([moved.problems, /finds the data .* at \/data/.test(moved.warnings)], ['', true]);
  });
});
