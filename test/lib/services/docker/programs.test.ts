import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { classifyDataPath } from '../../../../lib/services/compose/mounts/evidence/signs.ts';
import { IGNORED, onLaptop, web } from '../compose/mounts/laptop.ts';
import { bundleOf } from '../samples.ts';

describe('a database with restart: "no"', () => {
  const running = [{ name: 'shop_db', labels: { 'everswarm.runs': 'once' }, mounts: [] }];
  const read = async (fields: string, folder = {}) =>
    (await bundleOf(`services: { db: { restart: "no", ${fields} } }`, folder)).results;
  const runsOnce = async (fields: string, folder = {}) => (await read(fields, folder)).order?.once.has('db');

  for (const image of ['postgis/postgis:17-3.5', 'mirror.test:5000/library/postgres:17', 'valkey/valkey', 'couchdb']) {
    it(`keeps running as ${image}, but its client runs once`, async () => {
      assert.equal(await runsOnce(`image: "${image}"`), false);
      assert.equal(await runsOnce(`image: "${image}", command: sh seed.sh`), true);
    });
  }

  it('is not recognised by a part of a name, or by the name of a built image', async () => {
    for (const fields of ['image: acme/postgres-backup', 'image: postgres/seed', 'image: acme/postgres, build: .']) {
      assert.equal(await runsOnce(fields), true, fields);
    }
  });

  it('still runs once if an earlier version deployed it so', async () => {
    assert.equal((await read('image: postgis/postgis')).needsSwarm, true);
    assert.equal(await runsOnce('image: postgis/postgis', { running }), true);
  });

  it('becomes a server when an official image loses the command of a client', async () => {
    assert.equal(await runsOnce('image: postgres', { running }), false);
  });
});

describe('the file of a database', () => {
  for (const file of ['app.sqlite', 'app.duckdb', 'schema.DAT', 'segments_2', 'PG_VERSION']) {
    it(`counts as data in a task, and is not sent unasked: ${file}`, async () => {
      assert.equal(classifyDataPath(`/srv/${file}`), 'database');
      assert.equal((await onLaptop(web(`./${file}:/srv/${file}`), { files: { [file]: IGNORED } })).kind, 'asks');
    });
  }

  it('stays in a running service that got it from an earlier version', async () => {
    const [compose, files] = [web('./app.duckdb:/srv/app.duckdb'), { 'app.duckdb': IGNORED }];
    const { running } = await onLaptop(`${compose}x-everswarm ./app.duckdb: files\n`, { files });
    assert.equal((await onLaptop(compose, { files, running })).kind, 'files');
  });
});
