import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { readIfPresent } from '../../../../../lib/base/read-if-present.ts';
import { inspectLocal } from '../../../../../lib/cli/system/inspect-local.ts';
import { bundleStack } from '../../../../../lib/services/project/read-stack.ts';
import { CONTAINER, imageSeen, plan } from '../../rules/data/samples.ts';
import { mount, specOf } from '../../rules/disks/samples.ts';
import { onLaptop } from './laptop.ts';

const COPY_ALL = 'FROM busybox\nCOPY . /app\n';

/** What the translations find in a project that has these files in Git, and those beside them. */
async function resultsOf(mounts: string, tracked: Record<string, string>, others: Record<string, string> = {}) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'everswarm-data-'));
  const put = async (files: Record<string, string>) => {
    for (const [name, text] of Object.entries(files)) {
      await mkdir(dirname(join(folder.path, name)), { recursive: true });
      await writeFile(join(folder.path, name), text);
    }
  };
  const compose = `services: { web: { build: ., volumes: [${mounts}] } }\nvolumes: { data: }`;
  await put({ 'compose.yaml': compose, Dockerfile: COPY_ALL, ...tracked });
  execFileSync('sh', ['-c', 'git init -q && git add -A'], { cwd: folder.path });
  await put(others);
  const paths = [join(folder.path, 'compose.yaml')] as const;
  return (await bundleStack({ paths, stack: 'shop', environment: {}, read: readIfPresent, inspect: inspectLocal }))
    .results;
}

const SPEC = specOf('web', [{ ...mount('shop_data'), Target: '/app/data' }], {
  [`${CONTAINER}.Image`]: 'ecr/demo:shop_web',
});
const DATABASE = { 'data/app.db': 'rows' };

describe("this computer's data in a build", () => {
  it('does not become the first contents of a disk', async () => {
    for (const mounts of ['./data:/app/data', 'data:/app/data']) {
      const results = await resultsOf(mounts, {}, DATABASE);
      const { problems, specs } = await plan([SPEC], { results });
      assert.match(problems, /would start with data\/app.db.*the line `data` in .dockerignore/);
      const later = await plan([SPEC], { results, running: specs });
      assert.deepEqual([later.problems, /the build puts data\/app.db/.test(later.warnings)], ['', true]);
    }
  });

  it('does so if it is in Git, and .dockerignore keeps it out, also as Windows saves that', async () => {
    const all = [
      await resultsOf('data:/app/data', DATABASE),
      await resultsOf('data:/app/data', { '.dockerignore': '\ufeff**/*.db\r\n.git\r\n' }, DATABASE),
      await resultsOf('data:/app/data', {}, { 'data/debug.log': 'x', 'data/cache/page': 'x', 'other/app.db': 'x' }),
    ];
    for (const results of all) assert.equal((await plan([SPEC], { results })).problems, '');
  });

  it('counts after an earlier stage only if the image has it', async () => {
    const Dockerfile = 'FROM busybox AS one\nCOPY . /src\nFROM busybox\nCOPY --from=one /src /app\n';
    const results = await resultsOf('data:/app/data', { Dockerfile }, DATABASE);
    assert.equal((await plan([SPEC], { results })).problems, '');
    assert.match(
      (await plan([SPEC], { results, image: imageSeen({ files: ['/app/data/app.db'] }) })).problems,
      /app.db/,
    );
  });

  it('is named if it is a database among sources that are left out', async () => {
    const { leftOut } = await resultsOf(
      '.:/app, ./data:/app/data',
      {},
      { ...DATABASE, 'db.sqlite3': 'x', 'tmp/a.db': 'x' },
    );
    assert.deepEqual(leftOut, [{ service: 'web', name: '.', target: '/app', databases: ['/app/db.sqlite3'] }]);
  });
});

describe('a folder among left-out sources that another service mounts', () => {
  const files = { Dockerfile: { content: COPY_ALL } };
  const compose = (mounts: string, more = '') =>
    `services:\n  web: { build: ., volumes: [".:/app"] }\n  other: { image: a, volumes: ["${mounts}"] }\n${more}`;
  const ofWeb = async (text: string, laptop = {}) =>
    (await onLaptop(text, { files, ...laptop })).file.services.web.volumes;

  it('is shared if it has uploads, or if the other one only reads it', async () => {
    for (const [mounts, name] of [
      ['./media:/media', 'media'],
      ['./media:/m:ro', 'media'],
      ['./data:/in:ro', 'data'],
    ] as const) {
      assert.deepEqual(await ofWeb(compose(mounts)), [
        { type: 'volume', source: `folder.${name}`, target: `/app/${name}` },
      ]);
    }
  });

  it("is not shared if it is a database's, if a line declines, or if the service runs without it", async () => {
    assert.equal(await ofWeb(compose('./data:/var/lib/mysql')), undefined);
    assert.equal(await ofWeb(compose('./media:/media', 'x-everswarm web:/app/media: skip')), undefined);
    const running = [{ name: 'shop_web', labels: {}, mounts: [] }];
    assert.equal(await ofWeb(compose('./media:/media'), { running }), undefined);
  });
});
