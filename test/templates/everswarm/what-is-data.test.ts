import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { SIGNS } from '../../../lib/services/compose/mounts/evidence/signs.ts';
import { risksOf } from '../../../lib/services/rules/data/at-risk.ts';
import { LOOK } from '../../../lib/services/swarm/answers.ts';
import { guardedIn } from '../../../lib/services/swarm/specs/guarded.ts';
import { newStore, write } from '../../sim/deploys/model/container.ts';
import { lookInto } from '../../sim/deploys/model/look.ts';

const DRIVER = `
import json, sys
from everswarm.session.layers import with_layers
from everswarm.session.look import look
print(json.dumps([with_layers(asked, look(asked, engine.get, []), engine.get) for asked, engine in json.load(sys.stdin)]))`;

const PROGRAM = '\x7fELF............\x02\0';
const SQLITE = 'SQLite format 3\0';
const CORE = '\x7fELF............\x04\0';

/** The path of a volume without a name, a file in it, and its content. */
type Row = readonly [string, string, string?];

type How = 'mount' | 'VOLUME' | 'scratch';

function specFor(how: How, path: string) {
  const Mounts = how !== 'VOLUME' ? [{ Type: 'volume', Target: path }] : [];
  const Labels = how === 'scratch' ? { [`everswarm.mount.${path}`]: 'scratch ./folder' } : {};
  return { Name: 'shop_web', Labels, TaskTemplate: { ContainerSpec: { Image: 'app:1', Mounts } } };
}

/** Asks the machine of the simulation about a row. */
function isGuardedInModel(how: How, [target, file]: Row): boolean {
  const spec = specFor(how, target);
  const image = { volumes: how === 'VOLUME' ? [target] : [], command: 'app', data: [], scratch: [] };
  const mounts = [
    { target, store: newStore('unnamed'), isReadOnly: false },
    { target: '', store: newStore('own'), isReadOnly: false },
  ];
  const container = { id: 'c', machine: 'm', hostname: 'web', image, mounts };
  write(container, `${target}/${file}`, 1);
  const task = { machine: 'm', container: lookInto(container, { paths: [], ...guardedIn(spec) }), ...guardedIn(spec) };
  return risksOf(spec, [task]).some(({ isGuarded }) => isGuarded);
}

/** Lets one task write each file. @returns the rows whose tasks must not end */
async function guardedOf(how: How, rows: readonly Row[]): Promise<readonly Row[]> {
  await using top = await mkdtempDisposable(join(tmpdir(), 'everswarm-data-'));
  const layer = join(top.path, 'layer');
  await mkdir(layer);
  const began = new Date(Date.now() - 86_400_000).toISOString();
  const tasks = await Promise.all(
    rows.map(async (row, at) => {
      const [path, file, text = 'x'] = row;
      const Source = join(top.path, `${at}`);
      await mkdir(dirname(join(Source, file)), { recursive: true });
      await writeFile(join(Source, file), text);
      const spec = specFor(how, path);
      const engine = {
        '/containers/c/json': {
          ...{ Image: 'i', Created: began, State: { StartedAt: began }, Config: { Hostname: 'web' } },
          Mounts: [{ Type: 'volume', Name: 'f00', RW: true, Source, Destination: path }],
          GraphDriver: { Data: { UpperDir: layer } },
        },
        '/images/i/json': { Config: { Volumes: how === 'VOLUME' ? { [path]: {} } : {} } },
      };
      const request = { images: [], containers: [{ id: 'c', paths: [], ...guardedIn(spec) }], signs: SIGNS };
      return { row, spec, question: [request, engine] };
    }),
  );
  const input = JSON.stringify(tasks.map(({ question }) => question));
  const cwd = new URL('../../../templates', import.meta.url);
  const answers = JSON.parse(execFileSync('python3', ['-B', '-c', DRIVER], { cwd, input, encoding: 'utf8' }));
  return tasks.flatMap(({ row, spec }, at) => {
    const task = { machine: 'm', container: LOOK.parse(answers[at]).containers['c'], ...guardedIn(spec) };
    return risksOf(spec, [task]).some(({ isGuarded }) => isGuarded) ? [row] : [];
  });
}

const below = (path: string, files: string): Row[] => files.split(' ').map((file) => [path, file]);
const DATA: readonly Row[] = [
  ...below('/data', 'a/.key a/wg0.conf b/config.php out/17 static/faces/17.jpg git/shop.git/packed-refs'),
  ...below('/app/uploads', 'build/plan.pdf vendor/17/invoice.pdf theme.css erl_crash.dump'),
  ...below('/app', 'shop.dump core core.7/a uploads/a.hprof'),
  ['/app/uploads', 'firmware', PROGRAM],
  ['/app', 'uploads/firmware', PROGRAM],
  ['/app', 'uploads/core', CORE],
  ['/srv/git', 'shop.git/packed-refs'],
  ['/build', 'plan.pdf'],
  ['/etc/keys', 'host.key'],
  ['/tmp/shop/orders', '17'],
  ['/var/cache/shop', 'orders.db'],
  ...below('/app', 'uploads/sessions/17/recording.mp4 media/logs/march.pdf tmp/uploads/avatar.png dist/uploads/a.png'),
  ...below('/app/uploads', 'cache/a.png support/17.log'),
  ['/app', 'sessions/bot.session', SQLITE],
  ['/app', 'dist/orders', SQLITE],
  ['/data', 'logs/2026/audit.db', SQLITE],
  ['/data', 'tmp/pg/PG_VERSION'],
  ['/tmp', 'a/uploads/avatar.png'],
];
const NO_DATA: readonly Row[] = [
  ...below('/app', 'erl_crash.dump java_pid7.hprof hs_err_pid7.log core.7 dist/index.html'),
  ...below('/data', 'erl_crash.dump cache/page app.log'),
  ...below('/app', 'sessions/sess_17 build/static/media/logo.svg dist/uploads/index.js uploads/__pycache__/a.pyc'),
  ['/app', 'node_modules/a/zones.db', SQLITE],
  ['/app', 'celerybeat-schedule', SQLITE],
  ['/data', 'core', CORE],
  ['/tmp', 'hsperfdata_root/1'],
  ['/app/node_modules', 'a/data/zones.db'],
];

describe('a machine and the plan together', () => {
  for (const how of ['mount', 'VOLUME'] as const) {
    it(`tell data from caches, code and crash dumps in a ${how}`, async () => {
      assert.deepEqual(await guardedOf(how, [...DATA, ...NO_DATA]), DATA);
    });

    it(`agree with the simulation's machine in a ${how}, except where only a file's content tells`, () => {
      const differing = [...DATA, ...NO_DATA].filter((row) => isGuardedInModel(how, row) !== DATA.includes(row));
      // The simulation's files have no content.
      assert.deepEqual(differing, [
        ['/app', 'sessions/bot.session', SQLITE],
        ['/app', 'dist/orders', SQLITE],
        ['/data', 'core', CORE],
      ]);
    });
  }

  it('guard only databases and uploads in a folder of which the plan has said that it ends with the task', async () => {
    const data: readonly Row[] = [
      ['/app/tmp', 'a/uploads/avatar.png'],
      ['/app/cache', 'tmp/orders', SQLITE],
    ];
    const others = [...below('/var/cache/nginx', 'e/c0/9b1c0e'), ...below('/app/logs', 'log-20261230.txt')];
    assert.deepEqual(await guardedOf('scratch', [...data, ...others]), data);
  });
});
