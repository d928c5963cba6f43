import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtempDisposable, symlink, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { classifyDataPath, SIGNS } from '../../../lib/services/compose/mounts/evidence/signs.ts';

const DRIVER = `
import json, sys
from everswarm.session.look import look
request, engine = json.load(sys.stdin)
print(json.dumps(look(request, engine.get, ["false"])))`;

/** Looks into a container that has just started. Paths begin with `own/`, `unnamed/` (/srv/store) or `disk/` (/disk). */
async function lookAt(
  files: Record<string, string>,
  { old = [] as string[], paths = [] as string[], hostname = '0123456789ab' } = {},
) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-look-'));
  const at = (name: string) => join(folder.path, name);
  for (const [name, text] of Object.entries({ 'own/.a': '', 'unnamed/.a': '', 'disk/.a': '', ...files })) {
    await mkdir(dirname(at(name)), { recursive: true });
    await (text.startsWith('->') ? symlink(at(text.slice(2)), at(name)) : writeFile(at(name), text));
    if (old.includes(name)) await utimes(at(name), 1e9, 1e9);
  }
  const time = (seconds: number) => new Date(Date.now() + seconds * 1000).toISOString();
  const volume = (Name: string, Destination: string) => ({
    Type: 'volume',
    Name,
    Source: at(Name),
    Destination,
    RW: true,
  });
  const container = {
    ...{
      Id: 'c',
      Image: 'i',
      Created: time(-600),
      State: { StartedAt: time(0) },
      Config: { Hostname: hostname },
    },
    Mounts: [volume('unnamed', '/srv/store'), volume('disk', '/disk')],
    HostConfig: { Mounts: [{ Source: 'disk' }] },
    GraphDriver: { Data: { UpperDir: at('own') } },
  };
  const request = {
    images: [],
    containers: [
      { id: 'c', paths, disks: ['/disk'] },
      { id: 'gone', paths },
    ],
    signs: SIGNS,
  };
  const input = JSON.stringify([request, { '/containers/c/json': container }]);
  const cwd = new URL('../../../templates', import.meta.url);
  const { containers } = JSON.parse(execFileSync('python3', ['-B', '-c', DRIVER], { cwd, input, encoding: 'utf8' }));
  assert.deepEqual(Object.keys(containers), ['c']);
  return containers.c;
}

const DATA = [
  '/data/dump.rdb',
  '/app/db.sqlite3',
  '/app/.tmp/data.db',
  '/app/media/2026/a.jpg',
  '/app/static/uploads/a.png',
  '/app/storage/app/public/a.pdf',
  '/var/lib/postgresql/data/PG_VERSION',
  '/var/lib/redis/appendonly.aof',
];
const NO_DATA = [
  '/app/__pycache__/a.cpython-311.pyc',
  '/app/.next/static/media/a.woff2',
  '/app/celerybeat-schedule.db',
  '/app/data/app.log.1',
  '/app/data/cache.sqlite',
  '/app/node_modules/a/data/a.json',
  '/app/staticfiles/admin/media/a.png',
  '/app/storage/framework/sessions/abc',
  '/app/storage/framework/views/abc.php',
  '/app/storage/logs/laravel.log',
  '/app/tmp/storage/a.jpg',
  '/root/.pki/nssdb/cert9.db',
  '/var/cache/nginx/files/a',
];

describe('the look into a container', () => {
  it('finds databases and uploads, and no caches, logs or compiled files, as the command line does', async () => {
    const { own } = await lookAt(Object.fromEntries([...DATA, ...NO_DATA].map((path) => [`own${path}`, 'x'])));
    assert.deepEqual(own.map(({ file }: { file: string }) => file).sort(), DATA.toSorted());
    assert.deepEqual([...DATA, ...NO_DATA].filter(classifyDataPath), DATA);
  });

  it('knows SQLite by its header, also after many other files', async () => {
    const many = Object.fromEntries(Array.from({ length: 50 }, (_, at) => [`own/app/data/${at}`, 'x']));
    const { own } = await lookAt({ ...many, 'own/app/data/inner/state': 'SQLite format 3\0' });
    assert.deepEqual(own, [{ file: '/app/data/inner/state', folder: '/app/data', isDatabase: true }]);
  });

  it('tells what a volume without a name got from the image from what was written, and leaves disks out', async () => {
    const files = { 'unnamed/main.py': 'x', 'unnamed/seed.db': 'x', 'unnamed/orders': 'x', 'disk/app.db': 'x' };
    const { unnamed, image } = await lookAt(files, { old: ['unnamed/main.py', 'unnamed/seed.db'] });
    assert.deepEqual(unnamed, { '/srv/store': [{ file: '/srv/store/orders', folder: null, isDatabase: false }] });
    assert.deepEqual(image.files.sort(), ['/srv/store/main.py', '/srv/store/seed.db']);
  });

  it('finds SQLite on a disk whose volume is asked for', async () => {
    const { unnamed } = await lookAt({ 'disk/store': 'SQLite format 3\0' }, { paths: ['disk'] });
    assert.deepEqual(unnamed['/disk'], [{ file: '/disk/store', folder: '/disk', isDatabase: true }]);
  });

  it("reads the versions of a disk's databases", async () => {
    const { dataVersions } = await lookAt({
      'disk/18/docker/PG_VERSION': '18\n',
      'disk/base/1/PG_VERSION': '15\n',
      'disk/mariadb_upgrade_info': '11.8.6-MariaDB\0',
      'disk/mysql_upgrade_history': '{"file_format":"1","upgrade_history":[{"version":"8.4.7"},{"version":"9.1.0"}]}',
      'disk/PG_VERSION': '->disk/base/1/PG_VERSION',
    });
    assert.deepEqual(dataVersions, {
      '/disk/18/docker/PG_VERSION': '18',
      '/disk/mariadb_upgrade_info': '11.8',
      '/disk/mysql_upgrade_history': '9.1',
    });
  });

  it("finds a folder with the host's name, but no file", async () => {
    const files = { 'disk/mnesia/rabbit@0123456789ab/a': 'x', 'unnamed/0123456789ab.err': 'x' };
    assert.deepEqual((await lookAt(files)).byHostName, ['/disk']);
  });

  it('finds that folder with and without the suffix of the host name', async () => {
    for (const name of ['mq', 'mq.task']) {
      const { byHostName } = await lookAt({ [`disk/mnesia/rabbit@${name}/a`]: 'x' }, { hostname: 'mq.task' });
      assert.deepEqual(byHostName, ['/disk']);
    }
  });

  it("follows no link to the machine's files", async () => {
    const files = { 'machine/app.db': 'x', 'disk/out': '->machine', 'own/out': '->machine', 'disk/in/a': 'x' };
    const { filled, own } = await lookAt(files, { paths: ['/disk/out', '/disk/in', '/disk/none'] });
    assert.deepEqual([filled, own], [['/disk/in'], []]);
  });
});
