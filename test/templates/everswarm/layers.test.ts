import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { linkSync } from 'node:fs';
import { mkdir, mkdtempDisposable, symlink, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { hashFileContent, SIGNS } from '../../../lib/services/compose/mounts/evidence/signs.ts';
import type { MountedFile } from '../../../lib/services/swarm/answers.ts';

const DRIVER = `
import json, sys
from everswarm.session.layers import with_layers
request, engine = json.load(sys.stdin)
seen = {"image": {}, "own": [{"isDatabase": True}]}
print(json.dumps(with_layers(request, {"images": {"j": {"files": []}}, "containers": {"c": seen}}, engine.get)))`;

interface Task {
  readonly skipped?: readonly string[];
  /** Seconds since its start. */
  readonly age?: number;
  /** How many log files it has written into `/app`. */
  readonly logs?: number;
}

/** Paths begin with `own/` or `image/`. The task writes those with `late` in their name an hour after its start. */
async function lookAt(files: Readonly<Record<string, string>>, { skipped = [], age = 0, logs = 0 }: Task = {}) {
  const started = Date.now() / 1000 - age;
  await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-layers-'));
  const at = (name: string) => join(folder.path, name);
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(at(name)), { recursive: true });
    await (text.startsWith('->') ? symlink(at(text.slice(2)), at(name)) : writeFile(at(name), text));
    const time = name.startsWith('image') ? 1 : started + (name.includes('late') ? 3600 : 1);
    await utimes(at(name), time, time);
  }
  await writeFile(at('log'), 'x');
  for (let count = 0; count < logs; count++) linkSync(at('log'), at(`own/app/${count}.log`));
  const engine = {
    '/containers/c/json': {
      Created: new Date(started * 1000).toISOString(),
      State: { StartedAt: new Date(started * 1000).toISOString() },
      Mounts: [],
      GraphDriver: { Data: { UpperDir: at('own'), LowerDir: at('image') } },
    },
    '/images/j/json': { Config: { User: 'node' }, GraphDriver: { Data: { UpperDir: at('image') } } },
  };
  const images = [{ name: 'j', disks: ['/app', '/data', '/none'], users: ['', '7', '7:staff', 'unknown'] }];
  const request = { images, containers: [{ id: 'c', roots: ['/app', '/link'], skipped }], signs: SIGNS };
  const [cwd, input] = [new URL('../../../templates', import.meta.url), JSON.stringify([request, engine])];
  const answer = JSON.parse(execFileSync('python3', ['-B', '-c', DRIVER], { cwd, input, encoding: 'utf8' }));
  const outside: string[] = answer.containers.c.own.map(({ file }: MountedFile) => file).sort();
  return { outside, image: answer.images.j, written: Object.values<MountedFile[]>(answer.containers.c.mounted).flat() };
}

const inApp = (paths: readonly string[]) => Object.fromEntries(paths.map((path) => [`own/app/${path}`, 'x']));

describe('the comparison of a container with its image', () => {
  it('finds files of any name, but no caches, logs or compiled code', async () => {
    const data =
      '.env .tmp/data.db a/.key a/wg0.conf b/config.php orders.json out/17 static/faces/17.jpg tmp/db.sqlite3 uploads/vendor/a.js'.split(
        ' ',
      );
    const others = `__pycache__/a.pyc .next/a/b.json app.log.1 celerybeat-schedule.db dist/index.html node_modules/a/data/b
      package-lock.json src/a.js static/a.0123456789ab.png storage/framework/views/a.php storage/logs/a tmp/pids/a
      tmp/b tmp/cache.sqlite tmp/a/b.sqlite`;
    const { written } = await lookAt({
      ...inApp([...data, ...others.split(/\s+/)]),
      'own/app/server': '\x7fELF',
      'own/elsewhere': 'x',
    });
    assert.deepEqual(written.map(({ file }) => file.slice('/app/'.length)).sort(), data);
  });

  it('excuses what the image has unchanged, also in another folder, and follows no link', async () => {
    const image = { 'image/app/touched': 'x', 'image/app/changed': 'y', 'image/lib/logo.png': 'x' };
    const links = { 'machine/a': 'x', 'own/link': '->machine', 'own/app/link': '->machine' };
    const { written } = await lookAt({ ...inApp(['touched', 'changed', 'all/logo.png']), ...image, ...links });
    const [file, digest] = ['/app/changed', hashFileContent(Buffer.from('x'))];
    const found = written.map(({ isGenerated: _, ...rest }) => rest);
    assert.deepEqual(found, [{ file, part: file, folder: '/app', digest, isDatabase: false, isEarly: true }]);
  });

  it('reports a database outside all mounts only if it differs from the image, or has a log', async () => {
    const image = { 'image/app/a/same.db': 'x', 'image/app/b/changed.db': 'y', 'image/app/c/logged.db': 'x' };
    const own = inApp(['a/same.db', 'b/changed.db', 'c/logged.db', 'c/logged.db-wal']);
    const { outside } = await lookAt({ ...image, ...own });
    assert.deepEqual(
      outside.filter((file) => file.endsWith('.db')),
      ['/app/b/changed.db', '/app/c/logged.db'],
    );
  });

  it('reports a database beside one that a line gives up', async () => {
    const { outside } = await lookAt(inApp(['a.db', 'b.db']), { skipped: ['/app/a.db'] });
    assert.deepEqual(outside, ['/app/a.db', '/app/b.db']);
  });

  it('chooses folders that hide nothing of the image, and reports apart what a line gives up', async () => {
    const own = inApp(['web/q/2026/a', 'web/q/b', 'web/q/c', 'web/q/late', 'web/q/0']);
    const image = { 'image/app/web/index.html': 'x', 'image/app/web/q/.gitignore': '*' };
    const { written } = await lookAt(
      { ...own, ...image, 'own/app/x/y': 'SQLite format 3\0' },
      { skipped: ['/app/web/q/0'] },
    );
    assert.deepEqual(
      written.map(({ part, folder, digest, isDatabase }) => [part, folder, digest, isDatabase]),
      [
        ['/app/web/q', '/app/web/q', null, false],
        ['/app/web/q/0', '/app/web/q', null, false],
        ['/app/x', '/app/x', null, true],
      ],
    );
  });

  it('finds data behind any number of other files', async () => {
    const { written } = await lookAt(inApp(['q/17']), { logs: 51_000 });
    assert.deepEqual(
      written.map(({ file }) => file),
      ['/app/q/17'],
    );
  });

  it('does not take an import with old times for a file of the start', async () => {
    const { written } = await lookAt(inApp(['q/17']), { age: 3600 });
    assert.deepEqual(
      written.map(({ isEarly }) => isEarly),
      [false],
    );
  });

  it('takes a file for generated only if the task wrote it in its first seconds', async () => {
    const isGenerated = async (age: number) => (await lookAt(inApp(['data/routes']), { age })).written[0]?.isGenerated;
    // A start that lies in the future keeps a slow test machine from changing the result.
    assert.deepEqual([await isGenerated(-600), await isGenerated(10)], [true, false]);
  });

  it('tells the users of an image, and which of its folders have files', async () => {
    const users = { 'image/etc/passwd': 'root:x:0:0::/:\nnode:x:1000:1001::/:', 'image/etc/group': 'staff:x:50:' };
    const { image } = await lookAt({ ...users, 'image/app/a': 'x', 'image/data/.gitignore': '*' });
    assert.deepEqual(image.owners, { '': '1000:1001', 7: '7:0', '7:staff': '7:50', unknown: '0:0' });
    assert.deepEqual(
      Object.values<{ digest: unknown }>(image.folders).map(({ digest }) => digest !== null),
      [true, false],
    );
  });
});
