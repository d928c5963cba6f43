import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { parse } from 'yaml';
import { isVolumeName } from '../../../../../lib/cluster/disks/labels.ts';
import { unnamedKey } from '../../../../../lib/services/compose/mounts/unnamed/names.ts';
import { printCompose } from '../../../../../lib/services/compose/print-compose.ts';
import { bundleOf, type StackFolder } from '../../samples.ts';

const compose = (fields: string, rest = '') => `services: { db: { ${fields} } }\nvolumes: { data: }\n${rest}`;

async function found(fields: string, folder?: StackFolder, rest = ''): Promise<string> {
  const { results, problems } = await bundleOf(compose(fields, rest), folder);
  assert.deepEqual(problems.all, []);
  return (results.unnamed?.get('db')?.paths ?? []).map(({ kind, target }) => `${kind} ${target}`).join(', ');
}

async function assertFound(cases: Readonly<Record<string, string>>): Promise<void> {
  for (const [fields, expected] of Object.entries(cases)) assert.equal(await found(fields), expected, fields);
}

describe('data in a volume without a name', () => {
  it('is at the paths for data that the files list', () =>
    assertFound({
      'image: a, volumes: [{ type: volume, target: /srv/uploads }]': 'data /srv/uploads',
      'image: postgres:16, volumes: [/var/lib/postgresql/data/]': 'data /var/lib/postgresql/data',
      'image: a, volumes: [/srv/things]': 'unclear /srv/things',
      'image: a, volumes: [/data/app/node_modules, /tmp, /var/log/nginx, /app/.cache, /app/.next, /var/lib/nginx]': '',
      'image: a, tmpfs: "/data:exec"': '',
    }));

  it("is in the VOLUME of a well-known image, at its release's path", () =>
    assertFound({
      'image: "docker.io/library/mongo:8"': 'data /data/db',
      'image: wordpress': 'data /var/www/html',
      'image: postgres:17-alpine, command: -c fsync=off': 'data /var/lib/postgresql/data',
      'image: postgres:18.4': 'data /var/lib/postgresql',
      'image: postgres': 'data /var/lib/postgresql',
      [`image: postgres:latest@sha256:${'a'.repeat(64)}`]: 'release /var/lib/postgresql',
      'image: postgres:bullseye': 'release /var/lib/postgresql',
      'image: acme/postgres': '',
      'image: constructor': '',
    }));

  it('is not in a client, or in a server that saves nothing', () =>
    assertFound({
      'image: postgres, command: psql -h other': '',
      'image: nextcloud, entrypoint: /cron.sh': '',
      'image: wordpress:cli': '',
      'image: redis:7': 'data /data',
      'image: valkey/valkey:8, volumes: [/data]': 'data /data',
      'image: redis:7, volumes: ["data:/var/lib/redis"]': 'data /data',
      'image: redis:7, command: --dir /var/lib/redis, volumes: ["data:/var/lib/redis"]': '',
      'image: redis:7, command: redis-server --save ""': 'cache /data',
      'image: redis:7, command: [redis-server, --save, "", --appendonly, "no"]': 'cache /data',
      'image: redis:7, command: redis-server /etc/sentinel.conf --sentinel': 'cache /data',
      'image: redis:7, command: redis-server --save "" --appendonly yes': 'data /data',
      'image: redis:7, command: redis-server /etc/redis.conf --save ""': 'data /data',
      'image: redis:7, command: redis-server --save 60 1 --appendonly no': 'data /data',
      'image: rabbitmq:4': 'cache /var/lib/rabbitmq',
      'image: postgres:17, environment: [PGDATA=/dev/shm/pg]': 'cache /dev/shm/pg',
      'image: redis:7, command: redis-server --appendonly yes': 'data /data',
      'image: redis:7, command: sh -c "exec redis-server --appendonly yes"': 'data /data',
      'image: redis:7, command: sh -c "redis-server $$FLAGS", volumes: [/data]': 'data /data',
    }));

  it('is not what another mount holds', () =>
    assertFound({
      'image: postgres:17, volumes: ["data:/var/lib/postgresql/data"]': '',
      'image: postgres:17, tmpfs: /var/lib/postgresql/data': '',
      'image: postgres:18, volumes: ["data:/var/lib/postgresql/18/docker"]': '',
      'image: postgres:17, environment: [PGDATA=/pg/data], volumes: ["data:/pg"]': '',
      'image: mysql, command: --datadir=/sql, volumes: ["data:/sql"]': '',
      'image: wordpress, volumes: ["data:/var/www/html/wp-content"]': '',
      // The image's volume hides this part of them.
      'image: postgres:17, volumes: ["data:/var/lib/postgresql"]': 'data /var/lib/postgresql/data',
      'image: mongo, volumes: ["data:/data"]': 'data /data/db',
      'image: postgres:17, volumes: ["data:/backups"]': 'data /var/lib/postgresql/data',
      'image: postgres:17, environment: [PGDATA=/pg]': 'data /pg',
    }));

  it('follows an env_file, and is not the folder below mounted files', async () => {
    const files = { 'db.env': 'PGDATA=/pg' };
    assert.equal(await found('image: postgres:17, env_file: db.env, volumes: ["data:/pg"]', { files }), '');
    const labelled = 'deploy: { labels: { everswarm.mount./data: files ./seed } }';
    assert.equal(await found(`image: a, volumes: [/data], ${labelled}`), '');
  });

  it('is what a Dockerfile declares or inherits, unless the build writes there', async () => {
    const cases = {
      'FROM postgres:16 AS base\nFROM base\nCOPY a.sql /docker-entrypoint-initdb.d/': 'data /var/lib/postgresql/data',
      'FROM postgres:16\nCMD ["backup", "--all"]': '',
      'FROM postgres:16 AS tools\nFROM node\nVOLUME ["/app/uploads","/tmp"]': 'data /app/uploads',
      'FROM node\nCOPY data /app/data\nVOLUME /app/data': 'unclear /app/data',
      'FROM wordpress\nCOPY theme /usr/src/wordpress/wp-content/themes/a': 'unclear /var/www/html',
    };
    for (const [Dockerfile, expected] of Object.entries(cases)) {
      assert.equal(await found('build: .', { files: { Dockerfile } }), expected, Dockerfile);
    }
  });

  it('is found through the arguments of a build', async () => {
    const cases = [
      [`ARG BASE=postgres:16\nFROM \${BASE}`, '', 'data /var/lib/postgresql/data'],
      ['ARG V=16\nARG BASE="postgres:$V"\nFROM $BASE', 'V: 18', 'data /var/lib/postgresql'],
      ['ARG BASE=postgres:16\nFROM $BASE', 'BASE: node', ''],
      [`ARG HUB BASE\nFROM \${HUB}\${BASE:-mongo}`, '', 'data /data/db'],
      ['FROM node AS a\nARG BASE=mongo\nFROM $BASE', 'BASE: mongo', ''],
      ['ARG DIR=/srv\nFROM node\nARG DIR\nVOLUME $DIR/uploads', '', 'data /srv/uploads'],
      ['FROM node\nARG DIR=/srv\nVOLUME $DIR/uploads', 'DIR: /app', 'data /app/uploads'],
      ['FROM node\nENV DIR=/srv\nVOLUME $DIR/uploads', 'DIR: /app', 'data /srv/uploads'],
    ] as const;
    for (const [Dockerfile, args, expected] of cases) {
      assert.equal(await found(`build: { args: { ${args} } }`, { files: { Dockerfile } }), expected, Dockerfile);
    }
  });

  it('does not depend on the lines of a heredoc', async () => {
    for (const middle of [
      'RUN python3 <<EOF\nfrom os import path\nEOF',
      'COPY <<-"A" <<B /sql/\n\tFROM a;\n\tA\nVOLUME /srv/data\n\tB\nFROM b;\nB',
      'RUN true && \\\r\n  cat <<EOF > /a.sql\r\nFROM a;\r\nEOF\r',
      'RUN echo $((1 << 2))',
    ]) {
      const files = { Dockerfile: `FROM mongo\n${middle}\nVOLUME /srv/uploads\n` };
      assert.equal(await found('build: .', { files }), 'data /data/db, data /srv/uploads', middle);
    }
  });

  it('may be lost if a line or a label says so', async () => {
    assert.equal(await found('image: mongo', {}, 'x-everswarm db:/data/db/: skip'), '');
    assert.equal(await found('image: mongo, deploy: { labels: [everswarm.data=disposable] }'), '');
    const files = { 'sub/a.yaml': compose('image: mongo', 'x-everswarm db:/data/db: skip') };
    const { results } = await bundleOf('include: [sub/a.yaml]', { files });
    assert.deepEqual(results.unnamed?.get('db'), { paths: [], skipped: ['/data/db'] });
  });

  it('becomes an ordinary volume with a line', async () => {
    const { tree, notes } = await bundleOf(compose('image: a, volumes: [/srv]', 'x-everswarm db:/srv: volume'));
    assert.deepEqual(parse(printCompose(tree)), {
      services: { db: { image: 'a', volumes: [{ type: 'volume', source: 'unnamed.db.srv', target: '/srv' }] } },
      volumes: { data: null, 'unnamed.db.srv': {} },
    });
    assert.deepEqual(notes, []);
  });

  it('follows a line with either name of a service that Swarm needs renamed', async () => {
    for (const name of ['my.db', 'my-db']) {
      const { tree } = await bundleOf(`services: { my.db: { image: a } }\nx-everswarm ${name}:/srv: volume`);
      assert.deepEqual(parse(printCompose(tree)).volumes, { 'unnamed.my-db.srv': {} }, name);
    }
  });

  it('reports a line that is wrong or has no effect', async () => {
    const lines = 'x-everswarm web:/a: skip\nx-everswarm db:/a: volume\nx-everswarm db:/b: files';
    const { notes, problems } = await bundleOf(compose('image: a, volumes: ["data:/a"]', lines));
    assert.match(notes.join('\n'), /because no service is named web\n.*because db mounts \/a$/);
    assert.match(problems.all.map(({ remedy }) => remedy).join(), /^volume for a lasting volume, or skip/);
  });

  it('has a name of its own for each service and path', async () => {
    const place = fc.tuple(fc.stringMatching(/^[a-c][a-c.]{0,3}$/), fc.stringMatching(/^(\/[a-c. é]{1,40}){1,3}$/));
    const differ = fc.property(place, place, (one, other) => {
      const isSame = unnamedKey(...one) === unnamedKey(...other);
      return isVolumeName(`${'s'.repeat(63)}_${unnamedKey(...one)}`) && isSame === (one.join() === other.join());
    });
    await fc.assert(differ, { seed: 48 });
    assert.notEqual(unnamedKey('a.b', '/c'), unnamedKey('a', '/b/c'));
  });
});
