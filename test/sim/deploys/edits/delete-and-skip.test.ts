/** Follows the advice that names `volumes delete` or `--skip`, and checks that the next release runs on the data. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { variableOf, withValue } from '../../../../lib/services/docker/service-spec.ts';
import { write } from '../model/container.ts';
import type { Swarm } from '../model/swarm.ts';
import { openCluster } from './cluster.ts';
import { compose, server, site } from './files.ts';

type Cluster = Awaited<ReturnType<typeof openCluster>>;

const DEPLOY = 'deploy shop';
const FILE = '/app/uploads/a.pdf';
const shop = (image: string, more = {}) =>
  compose({ web: site(image, { volumes: ['uploads:/app/uploads'], ...more }) });
const RENAMED = { volumes: ['files:/app/uploads'] };

function printed(pattern: RegExp, { said }: { readonly said: string }): string {
  return pattern.exec(said)?.[1] ?? assert.fail(said);
}
const SKIP = /`(--skip [^`]+)`/;

async function releaseOnData({ run, imageOf, has }: Cluster, file = shop('app:9')): Promise<void> {
  assert.doesNotMatch((await run(0, DEPLOY, file)).said, /incomplete|volumes delete/);
  assert.deepEqual([imageOf('web'), has('web', FILE)], ['app:9', true]);
}

function addLateCrashes(swarm: Swarm): void {
  swarm.on('start', (task) => {
    const seconds = Number(variableOf(task.spec, 'CRASH_AFTER'));
    if (seconds) task.program = { phaseAt: (age) => (age < seconds ? 'starting' : 'failed') };
  });
}
const crashing = (seconds: number) => shop('app:1', { environment: { CRASH_AFTER: `${seconds}` } });

describe('a first start that has crashed', () => {
  /** Stands for `failure_action: rollback`, which the model doesn't read from a Compose file. */
  const rollBackBySelf = (swarm: Swarm) =>
    swarm.on('write', (service) => {
      service.spec = withValue(service.spec, ['UpdateConfig', 'FailureAction'], 'rollback');
    });

  for (const [who, flag, changeSwarm] of [
    ['the undo', ' --rollback', undefined],
    ['Swarm', '', rollBackBySelf],
  ] as const) {
    it(`leaves no doubt about the disk after ${who} has taken the mount back`, async () => {
      const cluster = await openCluster(changeSwarm);
      const { run, put } = cluster;
      await run(0, DEPLOY, compose({ web: site('app:1') }));
      await run(1, `${DEPLOY}${flag}`, shop('app:2-crashes'));
      await run(0, DEPLOY, shop('app:3'));
      put('web', FILE);
      await releaseOnData(cluster);
    });
  }

  for (const [seconds, pause] of [
    [15, 0],
    [15, 8],
    [60, 0],
    [60, 30],
  ] as const) {
    it(`leaves no doubt if it takes ${seconds} s, and is corrected ${pause} s later`, async () => {
      const cluster = await openCluster(addLateCrashes);
      const { run, put, world } = cluster;
      await run(1, DEPLOY, crashing(seconds));
      await world.rest(pause);
      await run(1, DEPLOY, crashing(seconds + 1));
      await world.rest(pause);
      assert.doesNotMatch((await run(0, DEPLOY, shop('app:2'))).said, /incomplete/);
      put('web', FILE);
      await releaseOnData(cluster);
    });
  }

  it("doesn't excuse the interruption of a later task that has run much longer", async () => {
    const { run, world } = await openCluster();
    await run(0, DEPLOY, compose({ web: site('app:1') }));
    world.swarm.once('start', (task) => {
      task.program = { phaseAt: () => 'failed' };
    });
    await run(0, `${DEPLOY} --no-wait`, shop('app:2-slow'));
    await world.rest(35);
    await run(0, 'rollback shop --skip shop_uploads');
    assert.match((await run(0, DEPLOY, shop('app:3'))).warnings, /shop_uploads may be incomplete/);
  });

  it("doesn't excuse the interruption of its correction", async () => {
    const { run } = await openCluster(addLateCrashes);
    await run(1, DEPLOY, crashing(15));
    await run(0, `${DEPLOY} --no-wait`, shop('app:2-slow'));
    assert.match((await run(0, DEPLOY, shop('app:3'))).warnings, /ends the first start/);
    assert.match((await run(0, DEPLOY, shop('app:4'))).warnings, /shop_uploads may be incomplete/);
  });
});

describe('a first start on a shared disk, which a later release has found waiting', () => {
  it('leaves a doubt if its task begins and is replaced', async (context) => {
    const { run, world } = await openCluster();
    const mount = 'uploads:/app/uploads';
    const services = { web: server('app:1-slow', mount), worker: server('app:1', mount) };
    const file = compose({ ...services, mail: server('app:1') });
    const controller = context.mock.method(world.disks, 'tick', async () => {});
    await run(0, `${DEPLOY} --no-wait`, compose(services));
    await run(0, `${DEPLOY} --no-wait`, file);
    controller.mock.restore();
    await world.rest(20);
    const { spec } = world.swarm.services.get('shop_web') ?? assert.fail();
    world.swarm.write(withValue(spec, ['TaskTemplate', 'ContainerSpec', 'Env'], ['DEBUG=1']));
    await world.rest(90);
    assert.match((await run(0, DEPLOY, file)).warnings, /shop_uploads may be incomplete/);
  });
});

describe('a live disk that is marked as incomplete', () => {
  async function openMarked() {
    const cluster = await openCluster();
    const { run, put } = cluster;
    await run(0, `${DEPLOY} --no-wait`, shop('app:1-slow'));
    await run(0, DEPLOY, shop('app:2'));
    put('web', FILE);
    await run(0, DEPLOY, shop('app:2'));
    const warning = await run(0, DEPLOY, shop('app:2'));
    assert.doesNotMatch(warning.said, /volumes delete/);
    return { ...cluster, warning };
  }

  it('loses only its mark by the first advice', async () => {
    const cluster = await openMarked();
    const { run, world, warning } = cluster;
    const tasks = world.swarm.working().map(({ id }) => id);
    await run(0, `${DEPLOY} ${printed(SKIP, warning)}`, shop('app:2'));
    assert.deepEqual(
      world.swarm.working().map(({ id }) => id),
      tasks,
    );
    await releaseOnData(cluster);
  });

  it('keeps its data if the service begins again by the second advice', async () => {
    const cluster = await openMarked();
    const { run, has, warning } = cluster;
    assert.match(warning.said, /mount a volume with a new name/);
    await run(0, `${DEPLOY} ${printed(SKIP, await run(2, DEPLOY, shop('app:2', RENAMED)))}`, shop('app:2', RENAMED));
    assert.equal(has('web', FILE), false);
    await run(0, `rollback shop ${printed(SKIP, await run(0, 'rollback shop'))}`);
    await releaseOnData(cluster);
  });
});

describe('the advice that comes before a loss', () => {
  async function openWithFile(file = shop('app:1')) {
    const cluster = await openCluster();
    await cluster.run(0, DEPLOY, file);
    cluster.put('web', FILE);
    return cluster;
  }

  it('gives a renamed volume its data', async () => {
    const cluster = await openWithFile();
    const name = printed(/`files: { name: (\S+) }`.*--skip/, await cluster.run(2, DEPLOY, shop('app:2', RENAMED)));
    await cluster.run(0, DEPLOY, { ...shop('app:2', RENAMED), volumes: { files: { name } } });
    await releaseOnData(cluster, { ...shop('app:9', RENAMED), volumes: { files: { name } } });
  });

  it('gives a service its forgotten mount after `remove`', async () => {
    const cluster = await openWithFile();
    await cluster.run(0, 'remove shop');
    const mount = printed(
      /Use the mount `(\S+)`.*--skip/,
      await cluster.run(2, DEPLOY, compose({ web: site('app:2') })),
    );
    await cluster.run(0, DEPLOY, shop('app:2', { volumes: [mount] }));
    await releaseOnData(cluster);
  });

  it('keeps the old disk of a service that changes its name and its volume at once', async () => {
    const { run, has } = await openWithFile();
    const file = compose({ files: server('app:2', 'files:/app/uploads') });
    const { said } = await run(0, `${DEPLOY} --prune --skip shop_uploads`, file);
    assert.match(said, /shop_uploads keeps its disk.*keep it until/);
    assert.doesNotMatch(said, /volumes delete/);
    await run(0, `${DEPLOY} --skip shop_files`, compose({ files: server('app:3', 'uploads:/app/uploads') }));
    assert.ok(has('files', FILE));
  });

  it('keeps the data of a service whose first task was killed', async () => {
    const cluster = await openCluster();
    const { run, put, world } = cluster;
    world.swarm.once('start', (task) => {
      task.program = {
        phaseAt(age) {
          if (age < 8) return 'starting';
          task.error = 'task: non-zero exit (137)';
          return 'failed';
        },
      };
    });
    const failure = await run(1, DEPLOY, shop('app:1'));
    put('web', FILE);
    await run(0, `${DEPLOY} ${printed(SKIP, failure)}`, shop('app:1'));
    await releaseOnData(cluster);
  });

  it('lets a first start end before the rollback', async () => {
    const cluster = await openCluster();
    const { run, world, put } = cluster;
    await run(0, DEPLOY, compose({ web: site('app:1') }));
    await run(0, `${DEPLOY} --no-wait`, shop('app:2-slow'));
    assert.match((await run(3, 'rollback shop')).said, /Repeat the rollback when that start has ended.*--skip/);
    await world.rest(90);
    put('web', FILE);
    await run(0, 'rollback shop');
    await releaseOnData(cluster);
  });

  it('brings back the disk that `volumes keep` once made for a folder', async () => {
    const plain = (image: string, answer?: string) =>
      compose({ web: site(image) }, {}, answer && { 'x-everswarm web:/app/uploads': answer });
    const cluster = await openWithFile(plain('app:1'));
    const { run } = cluster;
    await run(0, 'volumes keep shop_web:/app/uploads');
    await run(0, DEPLOY, plain('app:2', 'skip'));
    await run(0, 'volumes keep shop_web:/app/uploads');
    await releaseOnData(cluster, plain('app:9', 'volume'));
  });

  it('gives a service the kept folder that a change by hand has taken away', async () => {
    const plain = (image: string, lines = {}) => compose({ web: site(image) }, {}, lines);
    const cluster = await openWithFile(plain('app:1'));
    const { run, world } = cluster;
    const { spec } = world.swarm.services.get('shop_web') ?? assert.fail();
    await run(0, 'volumes keep shop_web:/app/uploads');
    world.swarm.write(spec);
    await world.rest(30);
    const key = printed(/runs without .*`(x-everswarm \S+): volume`/, await run(0, DEPLOY, plain('app:1')));
    await releaseOnData(cluster, plain('app:9', { [key]: 'volume' }));
  });

  it("copies no replica's database over that of another", async () => {
    const replicas = (image: string) => compose({ web: server(image, undefined, { deploy: { replicas: 2 } }) });
    const cluster = await openWithFile(replicas('app:1'));
    const { run, world } = cluster;
    for (const { slot, container = assert.fail() } of world.swarm.working()) {
      for (const path of [FILE, '/app/uploads/rows.db']) write(container, path, slot);
    }
    const refusal = await run(1, 'volumes keep shop_web:/app/uploads');
    assert.match(refusal.said, /--task 2 --stdout task-2\.tar/);
    assert.doesNotMatch(refusal.said, /tar x/);
    await run(0, `volumes keep shop_web:/app/uploads ${printed(SKIP, refusal)}`);
    await releaseOnData(cluster, compose({ web: server('app:9') }));
  });
});
