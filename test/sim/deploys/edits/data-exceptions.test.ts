import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { variants } from '../../../support/variants.ts';
import { openCluster } from './cluster.ts';
import { compose, server, site } from './files.ts';

const DEPLOY = 'deploy shop';
const shop = (image: string, ...volumes: string[]) =>
  compose({ web: site(image, volumes.length > 0 ? { volumes } : {}) });

describe('the state of a command-line tool', () => {
  const HISTORY = '/root/.ipython/profile_default/history.sqlite';

  it('stops no command, and gets no disk', async () => {
    const { run, put, imageOf } = await openCluster();
    await run(0, DEPLOY, shop('app:1'));
    for (const [path, line, file] of [
      [HISTORY, 'restart shop_web', undefined],
      ['/home/app/.config/gcloud/credentials.db', DEPLOY, shop('app:2')],
      ['/app/.local/share/pnpm/store/index.db', DEPLOY, shop('app:3')],
    ] as const) {
      put('web', path);
      const { said, warnings } = await run(0, line, file);
      assert.ok(warnings.includes(path), said);
      assert.doesNotMatch(said, /volumes keep/);
    }
    put('web', HISTORY);
    assert.deepEqual([(await run(0, DEPLOY, shop('app:3'))).warnings, imageOf('web')], ['', 'app:3']);
  });

  it("excuses no app's database, and stays out of the advice for that database", async () => {
    const { run, put } = await openCluster();
    await run(0, DEPLOY, shop('app:1'));
    const folders = [
      '/root/.config/shop',
      '/root/.local/share/shop',
      '/root/.awsome',
      '/srv/ipython',
      '/root/.conda/envs/shop/var',
      '/root/.local/share/uv/tools/shop/data',
    ];
    for (const path of [HISTORY, ...folders.map((folder) => `${folder}/orders.db`)]) put('web', path);
    const { said } = await run(2, DEPLOY, shop('app:2'));
    const operands = /volumes keep ([^`]+)/.exec(said)?.[1]?.split(' ');
    assert.deepEqual(operands?.toSorted(), folders.map((folder) => `shop_web:${folder}`).toSorted());
  });

  it("is guarded at a new mount, and where its file may hide the app's files", async () => {
    const { run, put } = await openCluster();
    await run(0, DEPLOY, shop('app:1'));
    put('web', HISTORY);
    await run(2, DEPLOY, shop('app:2', 'home:/root'));
    put('web', '/data/shop/orders.db');
    put('web', '/data/.ipython/history.sqlite');
    await run(2, DEPLOY, shop('app:2'));
  });
});

describe('a renamed volume for files that a build makes again', () => {
  const RENAME = `${DEPLOY} --skip shop_old`;
  const UPLOADS = 'uploads:/app/uploads';

  for (const path of ['/app/node_modules', '/usr/local/bundle/', ...variants('/data/staticfiles')]) {
    it(`holds up no return at ${path}, and keeps its disk`, async () => {
      const { run, world, visit, imageOf } = await openCluster();
      await run(0, DEPLOY, shop('app:1', `old:${path}`, UPLOADS));
      // The image stays the same, because an undo starts no older image of a registry on the uploads.
      world.swarm.statusOf = ({ spec }) => (JSON.stringify(spec).includes('shop_new') ? 503 : 200);
      const { warnings } = await run(1, RENAME, shop('app:1', `new:${path}`, UPLOADS));
      world.swarm.statusOf = undefined;
      assert.match(warnings, /stays in shop_new/);
      assert.equal(visit(), 200);
      await run(0, RENAME, shop('app:3', `new:${path}`, UPLOADS));
      await run(0, 'rollback shop');
      assert.deepEqual([imageOf('web'), world.swarm.engines.disks.size], ['app:1', 3]);
    });
  }

  for (const [image, mode, path, stays] of [
    ['app:1', ':ro', '/app/staticfiles', false],
    ['nginx:1', '', '/app/staticfiles', false],
    ['app:1', '', '/app/staticfiles', true],
    ['nginx:1', ':ro', '/app/static', true],
  ] as const) {
    it(`${stays ? 'holds' : 'returns'} ${image}, which mounts the app's ${path} at /srv/static${mode}`, async () => {
      const { run } = await openCluster();
      const both = (web: string, volume: string) =>
        compose({
          web: site(web, { volumes: [`${volume}:${path}`] }),
          proxy: server(image, `${volume}:/srv/static${mode}`),
        });
      await run(0, DEPLOY, both('app:1', 'old'));
      await run(0, RENAME, both('app:2', 'new'));
      const { said } = await run(0, 'rollback shop');
      assert.equal(said.includes('proxy stays as it is'), stays, said);
    });
  }

  it("holds up no return while its first task doesn't become healthy", async () => {
    const { run, imageOf } = await openCluster();
    await run(0, DEPLOY, shop('app:1', 'old:/app/node_modules'));
    await run(3, `${RENAME} --no-rollback --timeout 20s`, shop('app:2-slow', 'new:/app/node_modules'));
    await run(0, 'rollback shop');
    assert.equal(imageOf('web'), 'app:1');
  });

  const otherFolders = variants('/app/assets', '/app/public', '/app/uploads/vendor', '/app/staticfiles/media');
  for (const path of ['/app/static', ...otherFolders]) {
    it(`is not one at ${path}, which can hold uploads`, async () => {
      const { run, imageOf } = await openCluster();
      await run(0, DEPLOY, shop('app:1', `old:${path}`));
      await run(1, `${RENAME} --rollback`, shop('app:2-answers-503', `new:${path}`));
      assert.equal(imageOf('web'), 'app:2-answers-503');
    });
  }
});

describe('a new disk that two services write to', () => {
  it('stays in an undo if one of them has worked on it', async () => {
    const { run, imageOf } = await openCluster();
    const both = (web: string, worker: string, mount: string) =>
      compose({ web: site(web, { volumes: [mount] }), worker: server(worker, mount) });
    await run(0, DEPLOY, both('app:1', 'app:1', 'old:/app/uploads'));
    const { said } = await run(
      1,
      `${DEPLOY} --rollback --skip shop_old`,
      both('app:2-crashes', 'app:2', 'new:/app/uploads'),
    );
    assert.match(said, /web stays as it is, because its former version would not see the data .* shop_new/);
    assert.equal(imageOf('worker'), 'app:2');
  });
});

describe('a rollback that mounts a disk over newer files', () => {
  const UPLOADS = 'uploads:/app/uploads';

  for (const name of ['web', 'renamed']) {
    it(`saves them, if it has --to and starts ${name}`, async () => {
      const { run, put, has, imageOf, world } = await openCluster();
      const withDisk = (image: string) => compose({ [name]: site(image, { volumes: [UPLOADS] }) });
      await run(0, DEPLOY, shop('app:1'));
      await run(0, `${DEPLOY} --prune`, withDisk('app:2'));
      put(name, '/app/uploads/monday.pdf');
      await run(0, 'rollback shop --skip shop_uploads');
      put('web', '/app/uploads/tuesday.pdf');
      const { said } = await run(0, 'rollback shop --to 2');
      const volume = /files in \/app\/uploads of shop_web are saved in (\S+)\./.exec(said)?.[1] ?? assert.fail(said);
      assert.ok(world.swarm.engines.disks.get(volume)?.store.files.has('/tuesday.pdf'));
      await run(0, DEPLOY, withDisk('app:3'));
      assert.deepEqual([imageOf(name), has(name, '/app/uploads/monday.pdf')], ['app:3', true]);
    });
  }

  it('saves uploads that lie in `staticfiles`', async () => {
    const { run, put } = await openCluster();
    await run(0, DEPLOY, shop('app:1', 'assets:/app/staticfiles'));
    await run(0, `${DEPLOY} --skip shop_assets`, shop('app:2'));
    put('web', '/app/staticfiles/uploads/a.pdf');
    assert.match((await run(0, 'rollback shop --to 1')).said, /uploads\/a\.pdf.* are saved in shop_saved/s);
  });

  for (const [line, path] of [
    ['rollback shop', '/app/uploads/tuesday.pdf'],
    ['rollback shop --to 1', '/srv/elsewhere/notes.db'],
  ] as const) {
    it(`saves ${path} in \`${line}\``, async () => {
      const { run, put, world } = await openCluster();
      await run(0, DEPLOY, shop('app:1', UPLOADS));
      await run(0, `${DEPLOY} --skip shop_uploads`, shop('app:2'));
      put('web', path);
      await run(0, line);
      const files = [...world.swarm.engines.disks.values()].flatMap(({ store }) => [...store.files.keys()]);
      assert.ok(files.some((file) => path.endsWith(file)));
    });
  }
});
