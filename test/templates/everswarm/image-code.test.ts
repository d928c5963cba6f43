import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtempDisposable, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { SIGNS } from '../../../lib/services/compose/mounts/evidence/signs.ts';
import { LOOK } from '../../../lib/services/swarm/answers.ts';

const DRIVER = `
import json, sys
from everswarm.session.layers import with_layers
from everswarm.session.look import look
request, engine = json.load(sys.stdin)
print(json.dumps(with_layers(request, look(request, engine.get, []), engine.get)))`;

/**
 * Paths begin with `own` for the task's files, `top` or `base` for the image's layers, or `disk` for the volume at
 * `/app/db`. All files are executable, as after a build on Windows.
 */
async function lookAt(files: Readonly<Record<string, string>>, kept = ['/app/db']) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-code-'));
  const at = (name: string) => join(folder.path, name);
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(at(name)), { recursive: true });
    await (text.startsWith('->') ? symlink(at(text.slice(2)), at(name)) : writeFile(at(name), text, { mode: 0o755 }));
  }
  const began = new Date(0).toISOString();
  const engine = {
    '/containers/c/json': {
      ...{ Image: 'layers', Created: began, State: { StartedAt: began }, Config: { Hostname: 'web' } },
      HostConfig: { Mounts: [{ Source: 'kept' }] },
      Mounts: [{ Type: 'volume', Name: 'kept', RW: true, Source: at('disk'), Destination: '/app/db' }],
      GraphDriver: { Data: { UpperDir: at('own'), LowerDir: `${at('top')}:${at('base')}` } },
    },
    '/images/layers/json': { Id: 'a', GraphDriver: { Data: { UpperDir: at('top'), LowerDir: at('base') } } },
    '/images/containerd/json': { Id: 'b' },
  };
  const question = { paths: [], mounted: [], disks: [], users: [''], pull: false, kept };
  const images = ['layers', 'containerd'].map((name) => ({ name, ...question }));
  const request = { images, containers: [{ id: 'c', paths: [], kept }], signs: SIGNS };
  const input = JSON.stringify([request, engine]);
  const cwd = new URL('../../../templates', import.meta.url);
  const answer = LOOK.parse(
    JSON.parse(execFileSync('python3', ['-B', '-c', DRIVER], { cwd, input, encoding: 'utf8' })),
  );
  return {
    task: answer.containers['c']?.image.code,
    image: answer.images['layers']?.code,
    containerd: answer.images['containerd']?.code,
  };
}

const CODE = `db/migrate/1_add.rb db/migrate/seed_roles.rb prisma/schema.prisma prisma/migrations/1/migration.sql
  server/index.mjs shop/migrations/0001_initial.py database/migrations/users.php db/changelog/1.xml app/app.jar
  data/schema.sql data/migrations/1.sql media/models.py html/index.php app/program
  views/home.haml templates/home.jinja2 src/index.astro Pages/Index.cshtml lib/tasks/import.rake`.split(/\s+/);
const NO_CODE = `db/.gitkeep db/README.md db/seeds.rb prisma/seed.ts database/seeders/UserSeeder.php db/sample-data.sql
  data/products.sql data/products.json data/config.yml db/first.sqlite3 media/logo.svg media/film/part1.ts
  uploads/index.php uploads/index.html storage/app/.gitignore data/LICENSE data/node_modules/a/index.js
  storage/framework/views/0a1b2c.php storage/framework/cache/facade-0a1b.php storage/.keep`.split(/\s+/);

describe("the code in an image's folder", () => {
  it('is told from placeholders, seeds and media', async () => {
    const rows = [...CODE, ...NO_CODE].map((file, at) => ({ file, at, folder: `/data/${at}/${file.split('/')[0]}` }));
    const files = rows.map(({ file, at }) => [`base/data/${at}/${file}`, file.endsWith('program') ? '\x7fELF' : 'x']);
    const reports = await lookAt(
      Object.fromEntries(files),
      rows.map(({ folder }) => folder),
    );
    for (const code of [reports.task, reports.image])
      assert.deepEqual(
        rows.flatMap(({ file, folder }) => (code?.[folder] === null ? [] : file)),
        CODE,
      );
    assert.equal(reports.containerd, undefined, 'an image without visible layers stays unknown');
  });

  it('is reported for each folder with data, without written, replaced or linked files', async () => {
    const databases = Object.fromEntries(['a', 'b', 'c'].map((name) => [`own/${name}/shop.db`, 'rows']));
    const others = { 'base/a/1.rb': 'x', 'own/b/1.rb': 'x', 'base/c/lib/1.rb': 'x', 'top/c/lib': '->base/a' };
    const { task } = await lookAt({ ...databases, ...others }, []);
    assert.deepEqual(task, { '/a': { file: '/a/1.rb' }, '/b': null, '/c': null });
  });

  it('changes with code and settings, but not with seeds, media or the layer that has a file', async () => {
    const digestWith = async (files: Record<string, string>) =>
      (await lookAt({ 'base/app/db/1.rb': 'one', ...files })).image?.['/app/db']?.digest;
    const first = await digestWith({});
    assert.equal(
      await digestWith({ 'top/app/db/1.rb': 'one', 'top/app/db/seeds.rb': 'x', 'top/app/db/a.png': 'x' }),
      first,
    );
    for (const name of ['1.rb', '2.rb', 'routes.yml'])
      assert.notEqual(await digestWith({ [`top/app/db/${name}`]: 'two' }), first);
  });

  it('is compared with the disk that hides it', async () => {
    const files = { 'base/app/db/1.rb': 'one', 'disk/1.rb': 'one', 'disk/shop.db': 'rows' };
    const first = await lookAt(files);
    const digest = first.image?.['/app/db']?.digest;
    assert.deepEqual(first.task?.['/app/db'], { file: '/app/db/1.rb', digest, onDisk: { digest, outdated: null } });
    const second = await lookAt({ ...files, 'top/app/db/2.rb': 'two' });
    assert.deepEqual(second.task?.['/app/db']?.onDisk, { digest, outdated: '/app/db/2.rb' });
  });
});
