import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { VOLUME_LABELS } from '../../../../lib/base/names.ts';
import { openCluster } from './cluster.ts';
import { PG } from './databases.ts';
import { compose, server, site } from './files.ts';
import { addStrictPrograms, changePassword } from './strict-programs.ts';

const DEPLOY = 'deploy shop';
const UNNAMED = 'shop_unnamed.db.var.lib.postgresql.data';

/** A correct file, or one in which these fields of `web` or `db` are different. */
function shop({ web = {}, db = {} } = {}, volumes = {}) {
  return compose(
    {
      web: site('app:1', { volumes: ['uploads:/app/uploads'], environment: { DB_PASSWORD: 'right' }, ...web }),
      db: server('postgres:17', `pgdata:${PG}`, { environment: { POSTGRES_PASSWORD: 'right' }, ...db }),
    },
    volumes,
  );
}

/** Deploys a file with a mistake into a new cluster, and demands its exit code. */
async function makeMistake(exit: number, file: object) {
  const cluster = await openCluster(addStrictPrograms);
  const { run, visit, databaseOf, world } = cluster;
  await run(exit, DEPLOY, file);
  const listDisks = () => world.aws.cluster.volumes.map(({ id }) => id);
  const disks = listDisks();

  /** Deploys a correction. The site must then work, with a database on a disk, and no disk may be gone. */
  async function correct(corrected = shop(), flags = '') {
    const outcome = await run(0, `${DEPLOY} ${flags}`.trim(), corrected);
    const db = world.swarm.working().find(({ spec }) => spec.Name === 'shop_db');
    assert.equal(visit(), 200);
    assert.notEqual(databaseOf('db'), undefined);
    assert.equal(db?.container?.mounts.find(({ target }) => target === PG)?.store.kind, 'disk');
    assert.deepEqual(listDisks().slice(0, disks.length), disks);
    return outcome;
  }
  return { ...cluster, correct, refusalOf: async (refused = shop()) => (await run(2, DEPLOY, refused)).said };
}

describe('a first mistake whose correction runs without a warning', () => {
  const unplaceable = { deploy: { placement: { constraints: ['node.labels.tier==db'] } } };
  for (const [mistake, exit, changes] of [
    ['a relative mount path', 2, { web: { volumes: ['uploads:app/uploads'] } }],
    ['a wrong image name', 2, { web: { image: 'ap:1' } }],
    ['PostgreSQL 18 with the folder of 17', 2, { db: { image: 'postgres:18' } }],
    ['a wrong port', 3, { web: { ports: ['8080'] } }],
    ['a missing password of the database', 1, { db: { environment: {} } }],
    ['a missing password in both services', 1, { db: { environment: {} }, web: { environment: { DB_PASSWORD: '' } } }],
    ['a wrong password in the app', 1, { web: { environment: { DB_PASSWORD: 'wrong' } } }],
    ['a wrong command of the app', 1, { web: { command: ['serv'] } }],
    ['a wrong command of the database', 1, { db: { command: ['postgress'] } }],
    ['an impossible constraint', 2, { db: unplaceable }],
    ['an impossible memory reservation', 2, { db: { deploy: { resources: { reservations: { memory: '64G' } } } } }],
  ] as const) {
    it(mistake, async () => {
      const { correct } = await makeMistake(exit, shop(changes));
      assert.equal((await correct()).warnings, '');
    });
  }

  it('an impossible constraint of a database without a named volume', async () => {
    const { correct } = await makeMistake(2, shop({ db: { ...unplaceable, volumes: [] } }));
    assert.equal((await correct(shop({ db: { volumes: [] } }))).warnings, '');
  });
});

describe('a wrong host', () => {
  it('is corrected with no other warning than that its URL ends', async () => {
    const labels = { 'everswarm.host': 'shpo.example.com' };
    const { correct } = await makeMistake(0, shop({ web: { deploy: { labels } } }));
    assert.equal((await correct()).warnings, 'web loses the URL shpo.example.com, so no service will answer there');
  });
});

describe('a failing app whose correction adds a database that is slow to start', () => {
  it('says what it waits for, and starts without the database when the command is repeated', async () => {
    const { run, world, imageOf } = await makeMistake(1, compose({ web: site('app:1', { command: ['serv'] }) }));
    const { engines } = world.swarm;
    const machinesFor = engines.machinesFor.bind(engines);
    engines.machinesFor = (spec) => (spec.Name === 'shop_db' ? [] : machinesFor(spec));
    const corrected = shop({ web: { environment: {}, volumes: [] } });
    const { said } = await run(3, `${DEPLOY} --timeout 2m`, corrected);
    assert.match(said, /web: waiting until db .*run the same command again/);
    await run(3, `${DEPLOY} --timeout 2m`, corrected);
    assert.equal(imageOf('web'), 'app:1');
  });
});

describe('a first mistake with which a task may have written', () => {
  it('a wrong mount path: the disk moves with --skip, and keeps its files', async () => {
    const { put, has, refusalOf, correct } = await makeMistake(0, shop({ web: { volumes: ['uploads:/app/upload'] } }));
    put('web', '/app/upload/a.pdf');
    assert.match(await refusalOf(), /If its program looks at \/app\/uploads, add `--skip shop_uploads`/);
    await correct(shop(), '--skip shop_uploads');
    assert.ok(has('web', '/app/uploads/a.pdf'));
  });

  for (const [mistake, mount, volume] of [
    ['a wrong database folder', 'pgdata:/var/lib/postgres/data', UNNAMED],
    ['a misspelt volume name', `pgdta:${PG}`, 'shop_pgdta'],
  ] as const) {
    it(`${mistake}: the --skip in the refusal starts an empty database`, async () => {
      const { refusalOf, correct, databaseOf } = await makeMistake(0, shop({ db: { volumes: [mount] } }));
      assert.ok((await refusalOf()).includes(`\`--skip ${volume}\``));
      await correct(shop(), `--skip ${volume}`);
      assert.equal(databaseOf('db'), 2);
    });
  }

  it('a misspelt volume name: the edit in the refusal keeps the database', async () => {
    const { refusalOf, correct, databaseOf } = await makeMistake(0, shop({ db: { volumes: [`pgdta:${PG}`] } }));
    assert.match(await refusalOf(), /`pgdata: { name: shop_pgdta }`/);
    await correct(shop({}, { pgdata: { name: 'shop_pgdta' } }));
    assert.equal(databaseOf('db'), 1);
  });

  it('a wrong database folder: the edit keeps the database, and the misplaced disk needs --skip', async () => {
    const mistake = shop({ db: { volumes: ['pgdata:/var/lib/postgres/data'] } });
    const { refusalOf, correct, databaseOf } = await makeMistake(0, mistake);
    assert.ok((await refusalOf()).includes(`\`pgdata: { name: ${UNNAMED} }\``));
    const edited = shop({}, { pgdata: { name: UNNAMED } });
    assert.match(await refusalOf(edited), /no volume at \/var\/lib\/postgres\/data.*`--skip shop_pgdata`/);
    await correct(edited, '--skip shop_pgdata');
    assert.equal(databaseOf('db'), 1);
  });

  it('a wrong major version: the database starts empty in a renamed volume', async () => {
    const { refusalOf, correct, imageOf } = await makeMistake(0, shop({ db: { image: 'postgres:16' } }));
    assert.match(await refusalOf(), /can't open the data of version 16.* To start empty instead, rename the volume/);
    const renamed = shop({ db: { volumes: [`pgdata17:${PG}`] } });
    assert.match(await refusalOf(renamed), /`--skip shop_pgdata`/);
    await correct(renamed, '--skip shop_pgdata');
    assert.equal(imageOf('db'), 'postgres:17');
  });

  it('a wrong health check: the correction runs, and --skip ends the warning about the first start', async () => {
    const { correct, databaseOf } = await makeMistake(3, shop({ db: { healthcheck: { test: ['CMD', 'chek'] } } }));
    assert.match((await correct()).warnings, /shop_pgdata may be incomplete/);
    assert.match((await correct()).warnings, /deploy once with `--skip shop_pgdata`/);
    await correct(shop(), '--skip shop_pgdata');
    assert.deepEqual([(await correct()).warnings, databaseOf('db')], ['', 1]);
  });

  it('a wrong password of the database: after the command in the refusal, the correction runs', async () => {
    const mistake = shop({ db: { environment: { POSTGRES_PASSWORD: 'wrong' } } });
    const { run, world, correct, databaseOf } = await makeMistake(1, mistake);
    const { said } = await run(2, DEPLOY, shop());
    assert.match(said, /first start.*everswarm exec shop_db psql -U postgres -d postgres -c "\\password"/s);
    assert.equal(databaseOf('db'), 1, '`exec` needs a running task');
    changePassword(world.swarm, 'right');
    assert.deepEqual([(await correct()).warnings, databaseOf('db')], ['', 1]);
  });

  it('a failing database that needed no password has data, so its first password is refused', async () => {
    const withDb = (environment: object) => compose({ db: server('postgres:17', `pgdata:${PG}`, { environment }) });
    const { run, world } = await openCluster();
    world.swarm.crashes = () => true;
    await run(1, DEPLOY, withDb({ POSTGRES_HOST_AUTH_METHOD: 'trust' }));
    world.swarm.crashes = undefined;
    assert.match((await run(2, DEPLOY, withDb({ POSTGRES_PASSWORD: 'right' }))).said, /only at its first start/);
  });

  it('a database that has served with a password from its image is asked about its first variable', async () => {
    const withDb = (environment: object) => compose({ db: server('postgres:17', `pgdata:${PG}`, { environment }) });
    const { run } = await openCluster();
    await run(0, DEPLOY, withDb({}));
    assert.match((await run(2, DEPLOY, withDb({ POSTGRES_PASSWORD: 'right' }))).said, /only at its first start/);
  });

  it('a service without tasks gets no empty disk, because `run` may have filled its local volume', async () => {
    const withUploads = (labels: object) =>
      compose({ files: server('app:1', 'uploads:/app/uploads', { deploy: { replicas: 0, labels } }) });
    const { run } = await openCluster();
    await run(0, DEPLOY, withUploads({ [VOLUME_LABELS.disposable.key]: VOLUME_LABELS.disposable.value }));
    assert.match((await run(0, DEPLOY, withUploads({}))).warnings, /shop_uploads stays a local volume/);
  });

  it('a removed database that needed no password has data, although it never served', async () => {
    const withDb = (environment: object) => compose({ db: server('postgres:17', `pgdata:${PG}`, { environment }) });
    const { run, world } = await openCluster();
    world.swarm.crashes = () => true;
    await run(1, DEPLOY, withDb({ POSTGRES_HOST_AUTH_METHOD: 'trust', POSTGRES_DB: 'shpo' }));
    await run(0, 'remove shop');
    world.swarm.crashes = undefined;
    const { warnings } = await run(0, DEPLOY, withDb({ POSTGRES_PASSWORD: 'right', POSTGRES_DB: 'shop' }));
    assert.match(warnings, /another POSTGRES_PASSWORD.*another POSTGRES_DB/s);
  });

  it('a removed database that has served returns with another password only with --skip', async () => {
    const { run, refusalOf, correct } = await makeMistake(0, shop());
    await run(0, 'remove shop');
    const changed = shop({ db: { environment: { POSTGRES_PASSWORD: 'other' } } });
    assert.match(await refusalOf(changed), /Use the value with which it last ran.*`--skip shop_db:login`/);
    await run(0, `${DEPLOY} --dry-run --skip shop_db:login`, changed);
    await correct();
  });

  it('a volume that has run without a disk gets no empty disk while its service waits for a machine', async () => {
    const withUploads = (deploy: object) => compose({ files: server('app:1', 'uploads:/app/uploads', { deploy }) });
    const { run, world } = await openCluster();
    await run(0, `${DEPLOY} --skip shop_uploads`, withUploads({ replicas: 2 }));
    await run(0, 'scale shop_files=0');
    // Swarm forgets the tasks of the replicas that it removes.
    world.swarm.services.get('shop_files')?.tasks.splice(0);
    await run(1, DEPLOY, withUploads({ placement: { constraints: ['node.labels.tier==db'] } }));
    assert.match((await run(0, DEPLOY, withUploads({}))).warnings, /shop_uploads stays a local volume/);
  });
});
