import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { EXIT } from '../../../../lib/cli/exit-codes.ts';
import type { Operator } from '../../../../lib/operate/operator.ts';
import { awsError } from '../../aws-error.ts';
import { read, write } from '../model/container.ts';
import { WORKER } from '../model/engines.ts';
import type { World } from '../world.ts';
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

  it('is named with its stopped container if its task crashes after a refusal, and holds up no fix', async () => {
    const { run, put, world } = await openCluster();
    await run(0, DEPLOY, shop('app:1'));
    put('web', UPLOAD);
    await run(2, DEPLOY, shop('app:2'));
    const [task] = world.swarm.working();
    world.swarm.crashes = (one) => one === task;
    await world.rest(60);
    const { warnings } = await run(0, DEPLOY, shop('app:2'));
    assert.match(warnings, new RegExp(`crashed .*${UPLOAD}.*docker cp ${task?.container?.id.slice(0, 12)}`));
  });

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

describe('a file that the only replica writes at its start, outside all mounts', () => {
  async function openWith(path: string) {
    const cluster = await openCluster();
    const { swarm } = cluster.world;
    const imageNamed = swarm.engines.imageNamed.bind(swarm.engines);
    swarm.engines.imageNamed = (name) => ({ ...(imageNamed(name) ?? assert.fail(name)), folder: '/app' });
    let starts = 0;
    swarm.on('start', ({ container }) => write(container ?? assert.fail(), path, 100 + starts++));
    await cluster.run(0, DEPLOY, shop('app:1'));
    return cluster;
  }

  it('holds up no release, until the task changes that file or adds another', async () => {
    for (const later of ['/app/data/routes.json', '/app/data/orders.json']) {
      const { run, put } = await openWith('/app/data/routes.json');
      await run(0, DEPLOY, shop('app:2'));
      put('web', later);
      await run(2, DEPLOY, shop('app:3'));
    }
  });

  it('is data if it is an upload or a database', async () => {
    for (const path of [UPLOAD, '/app/data/shop.db']) await (await openWith(path)).run(2, DEPLOY, shop('app:2'));
  });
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
    assert.match((await run(0, DEPLOY, shop('app:3'))).warnings, /did not answer.*`sudo docker cp c0/);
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

/** Collects, for each task that starts from now on, whether it has the database. */
function watchStarts({ swarm }: World): readonly boolean[] {
  const starts: boolean[] = [];
  swarm.on('start', ({ container }) => starts.push(read(container ?? assert.fail(), DATABASE) !== undefined));
  return starts;
}

/** Collects the requests for copies. @param failure what the machines answer instead of copying */
function watchCopies(world: World, failure?: object) {
  const requests: Parameters<World['answer']>[1][] = [];
  const answer = world.answer.bind(world);
  world.answer = (command, request, machine) => {
    if (request.action !== 'copy') return answer(command, request, machine);
    requests.push(request);
    return failure ?? answer(command, request, machine);
  };
  return requests;
}

function withoutDiskOrders(operator: Operator): Operator {
  const setDiskOrder = () => Promise.reject(awsError('AccessDeniedException', 400));
  return { ...operator, store: { ...operator.store, setDiskOrder } };
}

describe('data without a disk in a rollback, an undo or `remove`', () => {
  async function openWithTwoReleases(more = {}) {
    const cluster = await openCluster();
    for (const image of ['app:1', 'app:2']) await cluster.run(0, DEPLOY, shop(image, more));
    return cluster;
  }

  it('goes with its service if it is a database', async () => {
    const { run, put, has, imageOf, world } = await openWithTwoReleases();
    put('web', DATABASE);
    const starts = watchStarts(world);
    await run(0, 'rollback shop');
    assert.deepEqual([imageOf('web'), has('web', DATABASE), starts.includes(false)], ['app:1', true, false]);
  });

  it('goes with its service if it is a database that the failed version has created', async () => {
    const { run, has, imageOf, world } = await openWithTwoReleases();
    world.swarm.once('start', ({ container }) => write(container ?? assert.fail(), DATABASE, 1));
    await run(1, `${DEPLOY} --rollback`, shop('app:3-503'));
    assert.deepEqual([imageOf('web'), has('web', DATABASE)], ['app:2', true]);
  });

  it('is saved before `--restore` stops the services, and a database goes with its service', async () => {
    const { run, put, has, imageOf, world } = await openCluster();
    const files = (image: string) =>
      compose({ web: site(image), api: { image }, store: { image, volumes: ['rows:/srv/rows'] } });
    for (const image of ['app:1', 'app:2']) await run(0, DEPLOY, files(image));
    put('web', UPLOAD);
    put('api', DATABASE);
    const copies = watchCopies(world);
    await run(0, findKeepCommand((await run(0, 'rollback shop --restore shop_rows')).said));
    assert.deepEqual([imageOf('web'), has('web', UPLOAD), has('api', DATABASE)], ['app:1', true, true]);
    assert.ok(copies.every(({ onlyAfterEnd }) => !onlyAfterEnd));
  });

  it('is copied at once if the rollback removes a replica, whose container Swarm deletes', async () => {
    const { run, put, world } = await openCluster();
    for (const scale of [1, 2]) await run(0, DEPLOY, shop(`app:${scale}`, { scale }));
    put('web', UPLOAD);
    const copies = watchCopies(world);
    await run(0, 'rollback shop');
    assert.equal(copies[0]?.onlyAfterEnd, false);
  });

  it('asks no machine for a copy if no task has any', async () => {
    const { run, world } = await openWithTwoReleases();
    const copies = watchCopies(world);
    for (const line of ['rollback shop', 'remove shop']) await run(0, line);
    assert.deepEqual([copies, world.swarm.engines.disks.size], [[], 0]);
  });

  it("holds up no rollback if it can't be copied, but keeps a service that would be removed", async () => {
    const { run, put, has, imageOf, world } = await openCluster();
    await run(0, DEPLOY, shop('app:1'));
    await run(0, DEPLOY, compose({ web: site('app:2'), api: { image: 'app:2' } }));
    for (const name of ['web', 'api']) put(name, UPLOAD);
    watchCopies(world, { state: 'failed', why: 'no space left on device' });
    const { said } = await run(3, 'rollback shop');
    assert.match(said, /shop_web: .*no space left.*`sudo docker cp c0.*api stays as it is/s);
    assert.deepEqual([imageOf('web'), has('api', UPLOAD)], ['app:1', true]);
    const refusal = await run(1, 'remove shop');
    assert.ok(has('api', UPLOAD));
    await run(0, `remove shop ${/--skip [^`]+/.exec(refusal.said)}`);
  });

  it('stays in a local volume until the printed command has run, if the role may only deploy', async () => {
    const { run, put, has, world } = await openWithTwoReleases();
    put('web', UPLOAD);
    const copies = watchCopies(world);
    const { said } = await run(0, 'rollback shop', undefined, { changeOperator: withoutDiskOrders });
    assert.match(said, /needs its disk first/);
    assert.equal(copies[0]?.guardsEarlierCopy, true);
    for (const [command] of said.matchAll(/volumes keep [^`]+/g)) await run(0, command);
    assert.ok(has('web', UPLOAD));
  });

  it('keeps its service from returning if it is a database, and the role may only deploy', async () => {
    const { run, put, has, world } = await openWithTwoReleases();
    put('web', DATABASE);
    const copies = watchCopies(world);
    const { said } = await run(1, 'rollback shop', undefined, { changeOperator: withoutDiskOrders });
    assert.deepEqual(copies, []);
    await run(0, findKeepCommand(said));
    await run(0, 'rollback shop');
    assert.ok(has('web', DATABASE));
  });

  it("isn't lost if its machine stops answering, and only a database holds its service back", async () => {
    const { run, put, has, imageOf, world } = await openCluster();
    const files = (image: string) => compose({ web: site(image), api: { image } });
    for (const image of ['app:1', 'app:2']) await run(0, DEPLOY, files(image));
    put('web', UPLOAD);
    put('api', DATABASE);
    await run(2, DEPLOY, files('app:3'));
    world.swarm.engines.silent.add(WORKER);
    assert.match((await run(3, 'rollback shop')).said, /web may have data there.*`sudo docker cp c0/);
    const { said } = await run(1, 'remove shop');
    assert.deepEqual([imageOf('web'), has('api', DATABASE)], ['app:1', true]);
    await run(0, `remove shop ${/--skip [^`]+/.exec(said)}`);
  });

  it("keeps its service from returning if it is a database that can't have a disk", async () => {
    const { run, put, has, imageOf } = await openWithTwoReleases();
    put('web', '/orders.db');
    const { said } = await run(1, 'rollback shop');
    assert.deepEqual([imageOf('web'), has('web', '/orders.db')], ['app:2', true]);
    await run(0, `rollback shop ${/--skip [^`]+/.exec(said)}`);
  });

  it('comes back with the printed command, unless that would hide newer files', async () => {
    const { run, put, has, imageOf } = await openWithTwoReleases();
    put('web', UPLOAD);
    const { said } = await run(0, 'rollback shop');
    assert.equal(imageOf('web'), 'app:1');
    put('web', '/app/public/uploads/newer.pdf');
    const refusal = await run(1, findKeepCommand(said));
    assert.match(refusal.said, /exec --stdout .*--skip .*exec --stdin /);
    await run(0, `${findKeepCommand(said)} ${/--skip [^`]+/.exec(refusal.said)}`);
    await run(0, DEPLOY, shop('app:3'));
    assert.ok(has('web', UPLOAD));
  });

  it('comes back from each replica in the printed way', async () => {
    const { run, has, world } = await openWithTwoReleases({ scale: 2 });
    for (const [at, { container }] of world.swarm.working().entries())
      write(container ?? assert.fail(), `/app/uploads/${at}.pdf`, 1);
    const { said } = await run(0, 'rollback shop');
    assert.deepEqual(world.swarm.serving('shop_web'), ['app:1', 'app:1']);
    await run(0, findKeepCommand(said));
    const [service, volumes] = said.match(/(?<=`)saved: [^`]+/g)?.map((line) => parse(line)) ?? [];
    await run(0, DEPLOY, { services: { web: site('app:3'), saved: { ...service.saved, image: 'app:1' } }, volumes });
    assert.deepEqual([has('web', '/app/uploads/0.pdf'), has('saved', '/saved/1.pdf')], [true, true]);
  });

  it('is joined with newer files in the way that the next deployment prints', async () => {
    const { run, put, has } = await openWithTwoReleases();
    put('web', UPLOAD);
    await run(0, 'rollback shop');
    put('web', '/app/public/uploads/newer.pdf');
    const { said } = await run(2, DEPLOY, shop('app:3'));
    assert.match(said, /exec --stdout .*volumes keep .*exec --stdin /);
    await run(0, `${findKeepCommand(said)} ${/--skip [^`]+/.exec(said)}`);
    await run(0, DEPLOY, shop('app:3'));
    assert.ok(has('web', UPLOAD));
  });

  it('is not forgotten by the next deployment after a rollback', async () => {
    const { run, put } = await openWithTwoReleases();
    put('web', UPLOAD);
    await run(0, 'rollback shop');
    assert.match((await run(0, DEPLOY, shop('app:3'))).said, /shop_unnamed\.web\.app\.public\.uploads/);
  });

  it('is saved if the failed version has written it', async () => {
    const { run, has, world, visit } = await openWithTwoReleases();
    world.swarm.once('start', ({ container }) => write(container ?? assert.fail(), UPLOAD, 1));
    const { said } = await run(1, `${DEPLOY} --rollback`, shop('app:3-answers-503'));
    await run(0, findKeepCommand(said));
    assert.deepEqual([visit(), has('web', UPLOAD)], [200, true]);
  });

  it('comes back with the next deployment after `remove`', async () => {
    const { run, put, has } = await openWithTwoReleases();
    for (const path of [UPLOAD, DATABASE]) put('web', path);
    await run(0, 'remove shop');
    await run(0, DEPLOY, shop('app:3'));
    assert.deepEqual([has('web', UPLOAD), has('web', DATABASE)], [true, true]);
  });
});
