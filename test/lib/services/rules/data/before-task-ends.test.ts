import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { judgeData } from '../../../../../lib/services/commands/check-data.ts';
import type { ServiceSpec } from '../../../../../lib/services/docker/service-spec.ts';
import type { ContainerSeen } from '../../../../../lib/services/swarm/answers.ts';
import { outlineOf } from '../../../../../lib/services/swarm/specs/mounts.ts';
import type { Values } from '../../json-paths.ts';
import { mount, specOf } from '../disks/samples.ts';
import { CONTAINER, containerSeen, deployed, imageSeen, plan, written } from './samples.ts';

const IMAGE = { [`${CONTAINER}.Image`]: 'acme/store:1' };
const web = (more: Values = {}) => specOf('web', [], { ...IMAGE, ...more });
const changed = (more: Values = {}) => web({ [`${CONTAINER}.Env`]: ['A=1'], ...more });
const running = [web()];
const SKIP = 'services: { web: { image: a } }\nx-everswarm web:/srv/store: skip';
const container = containerSeen({
  unnamed: { '/srv/store': [written('/srv/store/orders')] },
  image: imageSeen({ volumes: ['/srv/store'] }),
});

function doctor(specs: readonly ServiceSpec[], seen: ContainerSeen): string {
  const value = specs.map((spec) => ({ spec, tasks: [{ machine: 'i-1', container: seen }] }));
  const { findings } = judgeData(value);
  return findings.map(({ what, remedy }) => `${what}. ${remedy}`).join('\n');
}

describe("the VOLUME of a new service's image", () => {
  const disksWith = async (image: ReturnType<typeof imageSeen>, file?: string) => {
    const { specs, warnings } = await plan([web()], { image, ...(file && { file }) });
    return [
      outlineOf(specs[0] ?? {})
        .mounts.map(({ target }) => target)
        .join(),
      warnings !== '',
    ];
  };

  it('gets a disk, regardless of the name of the image', async () => {
    assert.deepEqual(await disksWith(imageSeen({ volumes: ['/opt/thing', '/var/cache/thing'] })), [
      '/opt/thing',
      false,
    ]);
  });

  it('gets a warning instead if the image has code there', async () => {
    assert.deepEqual(await disksWith(imageSeen({ volumes: ['/opt/app'], files: ['/opt/app/main.py'] })), ['', true]);
  });

  it('is judged like the well-known image that it descends from, also in a client', async () => {
    assert.deepEqual(await disksWith(imageSeen({ volumes: ['/data'], command: ['valkey-server'] })), ['/data', false]);
    const rabbit = imageSeen({ volumes: ['/var/lib/rabbitmq'], command: ['rabbitmq-server'] });
    assert.deepEqual(await disksWith(rabbit), ['', false]);
    const postgres = imageSeen({ volumes: ['/var/lib/postgresql/data'], command: ['postgres'] });
    assert.deepEqual(await disksWith(postgres), ['/var/lib/postgresql/data', false]);
    assert.deepEqual(await disksWith(postgres, 'services: { web: { image: a, command: psql } }'), ['', false]);
  });

  it('is pulled by one machine, or else checked after the start', async () => {
    const pinned = [web({ [`${CONTAINER}.Image`]: `a:1@sha256:${'0'.repeat(64)}` })];
    const { questions, changes } = await plan(pinned);
    assert.deepEqual(
      [questions.map((one) => 'image' in one && one.image.pull), changes[0]?.watch?.needsSecondLook],
      [[true], false],
    );
    assert.equal((await plan(pinned, { image: null })).changes[0]?.watch?.needsSecondLook, true);
  });
});

describe('a task with data in a volume without a name', () => {
  const command = /`everswarm volumes keep shop_web:\/srv\/store`/;

  it('is not replaced or pruned', async () => {
    assert.match((await plan([changed()], { running, container })).problems, command);
    const pruned = await plan([specOf('other', [])], { running, container, prune: true });
    assert.match(pruned.problems, /`--skip shop_unnamed.web.srv.store`/);
  });

  it('keeps running with the same file, and `deploy` and `doctor` warn', async () => {
    const { changes, problems, warnings } = await plan([web()], { running, container });
    assert.deepEqual([changes, problems], [[], '']);
    assert.match(warnings, command);
    assert.match(doctor(running, container), command);
  });

  it('ends for a line, of which `doctor` knows afterwards', async () => {
    const { specs, problems, warnings } = await plan([changed()], { running, container, file: SKIP });
    assert.equal(problems + warnings + doctor(specs, container), '');
    assert.deepEqual((await plan([changed()], { running: specs, container, file: SKIP })).changes, []);
  });

  it('ends with a warning in a rollback, and if its machine is silent', async () => {
    const all = [
      [await plan([changed()], { running, container, file: null }), /copies that data to a new disk/],
      [await plan([changed()], { running, container: null }), /did not answer/],
    ] as const;
    for (const [{ problems, warnings }, warning] of all)
      assert.deepEqual([problems, warning.test(warnings)], ['', true]);
  });

  it("stays if its machine is silent and it runs a database's image, unless `--skip` names the folder", async () => {
    const image = { [`${CONTAINER}.Image`]: 'postgres:17' };
    const scene = { running: [web(image)], container: null };
    const skip = 'shop_unnamed.web.var.lib.postgresql.data';
    assert.match((await plan([changed(image)], scene)).problems, new RegExp(`did not answer.*--skip ${skip}`));
    assert.equal((await plan([changed(image)], { ...scene, skip: [skip] })).problems, '');
  });

  it('stops a change of a Redis that writes an append-only file, and so is no cache', async () => {
    const file = '/data/appendonlydir/appendonly.aof.1.incr.aof';
    const image = imageSeen({ volumes: ['/data'], command: ['redis-server'] });
    const seen = containerSeen({
      image,
      unnamed: { '/data': [written('/data/nodes', '/data'), { file, folder: '/data', isDatabase: true }] },
    });
    const { problems } = await plan([changed()], { running, container: seen });
    for (const said of [problems, doctor(running, seen)]) assert.match(said, /a database in \/data \(appendonlydir/);
  });

  it('causes no word while the volume is empty, or is that of a cache', async () => {
    const image = imageSeen({ volumes: ['/data'], command: ['redis-server'] });
    const quiet = [
      { ...container, unnamed: { '/srv/store': [] } },
      containerSeen({ image, unnamed: { '/data': [written('/data/nodes', '/data')] } }),
    ];
    for (const seen of quiet) {
      const { problems, warnings } = await plan([changed()], { running, container: seen });
      assert.equal(problems + warnings + doctor(running, seen), '');
    }
  });
});

describe("data in a container's own files", () => {
  const own = [
    written('/app/media/a.jpg', '/app/media'),
    written('/app/var/app.db', '/app/var'),
    written('/app/x.txt'),
  ];
  const scene = { running, container: containerSeen({ own }) };
  const command = /`everswarm volumes keep shop_web:\/app\/media shop_web:\/app\/var`/;

  it('stops a deployment below sources that are left out, and one command saves all of it', async () => {
    const results = { leftOut: [{ service: 'web', target: '/app', databases: [] }] };
    assert.match((await plan([changed()], { ...scene, results })).problems, command);
  });

  it('gets a warning elsewhere, also from `doctor`, if its program gets it again', async () => {
    const database = (folder: string, name: string) => ({ file: `${folder}/${name}`, folder, isDatabase: true });
    const all = [
      containerSeen({ own: [database('/tls', 'acme.json')] }),
      containerSeen({
        own: [database('/mnesia', 'schema.DAT')],
        image: imageSeen({ command: ['rabbitmq-server'], volumes: ['/var/lib/rabbitmq'] }),
      }),
    ];
    for (const seen of all) {
      const { problems, warnings } = await plan([changed()], { running, container: seen });
      assert.equal(problems, '');
      for (const said of [warnings, doctor(running, seen)]) assert.match(said, /volumes keep/);
    }
  });

  it('stops a deployment anywhere if it is a database, but no rollback and no unchanged file', async () => {
    assert.match((await plan([changed()], scene)).problems, command);
    assert.match((await plan([specOf('other', [])], { ...scene, prune: true })).problems, command);
    assert.equal((await plan([changed()], { ...scene, file: null })).problems, '');
    const { changes, problems } = await plan([web()], scene);
    assert.deepEqual([changes, problems], [[], '']);
  });

  it('stops a deployment if Redis has an append-only file there', async () => {
    const redis = containerSeen({
      own: [{ file: '/queue/appendonly.aof', folder: '/queue', isDatabase: true }],
      image: imageSeen({ command: ['redis-server'], volumes: ['/data'] }),
    });
    assert.match((await plan([changed()], { running, container: redis })).problems, /appendonly\.aof/);
  });

  for (const [folder, database] of [
    ['/app/var', '/app/var/a.db'],
    ['/app', '/app/a.db'],
    ['/', '/a.db'],
  ] as const) {
    it(`ends for the line that the refusal names for ${database}, also in later commands`, async () => {
      const one = { running, container: containerSeen({ own: [written(database, folder)] }) };
      const refused = await plan([changed()], { ...one, file: null, command: 'restart' });
      const file = `services: { web: { image: a } }\n${/x-everswarm [^`]+/.exec(refused.problems)}`;
      for (const spec of [web(), changed()]) {
        const { specs, problems } = await plan([spec], { ...one, file });
        const stopped = specs.map((deployedSpec) => ({ ...deployedSpec, Mode: { Replicated: { Replicas: 0 } } }));
        const later = await plan(stopped, { ...one, running: specs, file: null, command: 'scale' });
        assert.deepEqual([problems, later.problems, later.changes.length], ['', '', 1]);
      }
    });
  }
});

describe('a service that files its data under a host name that Docker made up', async () => {
  const queue = (more: Values = {}) => specOf('queue', [mount('shop_data')], more);
  const [spec = {}] = await deployed([queue({ [`${CONTAINER}.Hostname`]: 'x' })]);
  const old = JSON.parse(JSON.stringify(spec).replace(',"Hostname":"x"', ''));
  const scene = { running: [old], container: containerSeen({ byHostName: ['/data'] }) };

  it('gets a new task only with that name', async () => {
    const env = { [`${CONTAINER}.Env`]: ['A=1'] };
    assert.match((await plan([queue(env)], scene)).problems, /Use `hostname: "0123456789ab"`/);
    const named = await plan([queue({ ...env, [`${CONTAINER}.Hostname`]: '0123456789ab' })], scene);
    assert.equal(named.problems + named.warnings, '');
  });

  it('keeps running with the same file, and `deploy` and `doctor` warn', async () => {
    const { changes, warnings } = await plan([queue()], scene);
    assert.deepEqual(changes, []);
    for (const text of [warnings, doctor([old], scene.container)]) assert.match(text, /`hostname: "0123456789ab"`/);
  });
});
