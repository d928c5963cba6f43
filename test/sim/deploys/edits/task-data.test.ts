import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EXIT } from '../../../../lib/cli/exit-codes.ts';
import { write } from '../model/container.ts';
import { WORKER } from '../model/engines.ts';
import { openCluster } from './cluster.ts';
import { compose, site } from './files.ts';

const DEPLOY = 'deploy shop';
const UPLOAD = '/app/public/uploads/invoice-17.pdf';
const DATABASE = '/app/prisma/prod.sqlite';
const shop = (image: string, more = {}) => compose({ web: site(image, more) });

function findKeepCommand(said: string): string {
  return /`everswarm (volumes keep [^`]+)`/.exec(said)?.[1] ?? assert.fail(said);
}

describe('an upload outside all mounts', () => {
  it('stops `deploy`, `restart` and `scale` with --yes, until the printed command has kept it', async () => {
    const { run, put, has, imageOf } = await openCluster();
    await run(0, DEPLOY, shop('app:1'));
    put('web', UPLOAD);
    assert.match((await run(0, DEPLOY, shop('app:1'))).said, /nothing to change/);
    await run(1, 'restart shop_web');
    await run(1, 'scale shop_web=0');
    await run(0, findKeepCommand((await run(2, DEPLOY, shop('app:2'))).said));
    await run(0, DEPLOY, shop('app:2'));
    assert.deepEqual([imageOf('web'), has('web', UPLOAD)], ['app:2', true]);
  });

  for (const [line, file, image] of [
    [DEPLOY, shop('app:2'), 'app:2'],
    ['restart shop_web', undefined, 'app:1'],
  ] as const) {
    it(`moves to a disk within \`${line}\`, if a person agrees`, async () => {
      const { run, put, has, imageOf, world } = await openCluster();
      await run(0, DEPLOY, shop('app:1'));
      put('web', UPLOAD);
      await run(EXIT.unconfirmed, line, file, { answer: 'n' });
      assert.equal(world.commands.at(-1)?.writes, 0);
      await run(0, line, file, { answer: 'y' });
      assert.deepEqual([imageOf('web'), has('web', UPLOAD)], [image, true]);
    });
  }

  it('is refused in a dry run, and ends with `--skip` without getting a disk', async () => {
    const { run, put, world } = await openCluster();
    await run(0, DEPLOY, shop('app:1'));
    put('web', UPLOAD);
    await run(2, `${DEPLOY} --dry-run`, shop('app:2'), { answer: 'y' });
    await run(0, `${DEPLOY} --skip shop_unnamed.web.app.public.uploads`, shop('app:2'), { answer: 'y' });
    assert.equal(world.swarm.engines.disks.size, 0);
  });
});

it('caches, and a file that each replica makes at its start, hold up no release', async () => {
  const { run, world } = await openCluster();
  world.swarm.on('start', ({ container }) => {
    for (const path of ['/app/data/routes.json', '/app/storage/logs/app.log', '/app/tmp/cache/page', '/tmp/uploads/1'])
      write(container ?? assert.fail(), path, 0);
  });
  for (const image of ['app:1', 'app:2']) {
    assert.equal((await run(0, DEPLOY, shop(image, { scale: 2 }))).warnings, '');
  }
});

describe("a machine that doesn't answer the search for data", () => {
  it('ends no task in which an earlier command has found data, until `--skip` names the folder', async () => {
    const { run, put, has, world } = await openCluster();
    await run(0, DEPLOY, shop('app:1'));
    put('web', DATABASE);
    await run(2, DEPLOY, shop('app:2'));
    world.swarm.engines.silent.add(WORKER);
    await run(1, 'restart shop_web');
    await run(0, DEPLOY, shop('app:1'));
    const { said } = await run(2, DEPLOY, shop('app:2'));
    assert.ok(has('web', DATABASE));
    await run(0, `${DEPLOY} ${/--skip [^`]+/.exec(said)}`, shop('app:2'));
    assert.match((await run(0, DEPLOY, shop('app:3'))).warnings, /did not answer.*`docker cp c0/);
  });

  it('is asked a second time', async () => {
    const { run, put, world } = await openCluster();
    await run(0, DEPLOY, shop('app:1'));
    put('web', DATABASE);
    const answer = world.answer.bind(world);
    let hasPlanned = false;
    world.swarm.engines.silent.add(WORKER);
    world.answer = (command, request, machine) => {
      const given = answer(command, request, machine);
      hasPlanned ||= request.action === 'plan';
      if (hasPlanned && request.action === 'look' && machine === WORKER) world.swarm.engines.silent.clear();
      return given;
    };
    assert.match((await run(1, 'restart shop_web')).said, /volumes keep shop_web:\/app\/prisma/);
  });
});

describe('a rollback to a release from before a volume', () => {
  const volumes = ['uploads:/app/public/uploads'];

  it('gives the disk to the former name of a renamed service', async () => {
    const { run, put, has } = await openCluster();
    await run(0, DEPLOY, shop('app:1'));
    await run(0, `${DEPLOY} --prune`, compose({ renamed: site('app:2', { volumes }) }));
    put('renamed', UPLOAD);
    await run(0, 'rollback shop');
    assert.ok(has('web', UPLOAD));
  });

  it('keeps the disk mounted, with one replica, until `--skip` names the volume', async () => {
    const { run, put, has, imageOf } = await openCluster();
    await run(0, DEPLOY, shop('app:1', { scale: 2 }));
    await run(0, DEPLOY, shop('app:2', { volumes }));
    put('web', UPLOAD);
    assert.match((await run(0, 'rollback shop')).said, /web keeps the data in shop_uploads/);
    assert.deepEqual([imageOf('web'), has('web', UPLOAD)], ['app:1', true]);
    await run(0, DEPLOY, shop('app:3', { volumes }));
    assert.ok(has('web', UPLOAD));
    await run(0, 'rollback shop --to 1 --skip shop_uploads');
    assert.deepEqual([imageOf('web'), has('web', UPLOAD)], ['app:1', false]);
  });
});
