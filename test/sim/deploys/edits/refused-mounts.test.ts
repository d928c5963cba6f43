import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { STACK_LABEL } from '../../../../lib/base/names.ts';
import { withDisks } from '../../../../lib/services/rules/disks/with-disks.ts';
import { MANAGER_IPS } from '../../../support/cluster.ts';
import { openCluster } from './cluster.ts';
import { PG } from './databases.ts';
import { compose, server } from './files.ts';

const withMount = (mount: string) => compose({ store: server('app:1', mount) });

/** Opens a cluster in which Everswarm 0.4.0 has given `store` a disk at a path that Docker refuses. */
async function openWithMistake(volume: string, target: string) {
  const cluster = await openCluster();
  const Labels = { [STACK_LABEL]: 'shop' };
  const Mounts = [{ Type: 'volume', Source: volume, Target: target, VolumeOptions: { Labels } }];
  const service = {
    Name: 'shop_store',
    Labels,
    TaskTemplate: { ContainerSpec: { Image: 'app:1', Labels, Mounts } },
    Mode: { Replicated: { Replicas: 1 } },
  };
  const { spec } = withDisks(service, [{ volume, home: MANAGER_IPS[0] ?? '', sizeGiB: 10 }], 62_000);
  const { tasks } = cluster.world.swarm.write(spec);
  await cluster.world.rest(30);
  assert.ok(tasks.some(({ phase }) => phase === 'rejected'));
  return cluster;
}

describe('a mount that Docker refuses', () => {
  it('gets no disk', async () => {
    const { run, world } = await openCluster();
    for (const mount of ['a:/data', 'data', 'data:var/lib/x', 'data:/']) await run(2, 'deploy shop', withMount(mount));
    assert.equal(world.swarm.engines.disks.size, 0);
  });
});

describe('an anonymous volume that is listed twice', () => {
  it('gets one disk, as with 0.4.0', async () => {
    const { run, world } = await openCluster();
    await run(0, 'deploy shop', { services: { db: server('postgres:17', undefined, { volumes: [PG, `${PG}/`] }) } });
    assert.equal(world.swarm.engines.disks.size, 1);
  });
});

describe('an anonymous volume that 0.4.0 has deployed at a path that Docker refuses', () => {
  const ONE_LETTER = ['shop_unnamed.storeA.data-e02f2f3e', 'A:/data'] as const;

  for (const [volume, target] of [ONE_LETTER, ['shop_unnamed.storedata', 'data']] as const) {
    it(`leaves with the correction, which says how to delete the empty disk: ${target}`, async () => {
      const { run, imageOf } = await openWithMistake(volume, target);
      const { said, warnings } = await run(0, 'deploy shop', withMount('files:/data'));
      assert.deepEqual([imageOf('store'), warnings], ['app:1', '']);
      assert.ok(said.includes(`\`everswarm volumes delete ${volume}\``), said);
    });
  }

  it("doesn't return from the record of a removed stack", async () => {
    const { run } = await openWithMistake(...ONE_LETTER);
    await run(0, 'remove shop');
    assert.equal((await run(0, 'deploy shop', withMount('files:/data'))).warnings, '');
  });

  it("doesn't return with a rollback", async () => {
    const { run, imageOf } = await openWithMistake(...ONE_LETTER);
    await run(0, 'deploy shop', withMount('files:/data'));
    assert.match((await run(1, 'rollback shop --skip shop_files')).said, /A:\/data.* Docker refuses/);
    assert.equal(imageOf('store'), 'app:1');
  });
});

describe('a named volume that 0.4.0 has deployed at a path that Docker refuses', () => {
  for (const target of ['var/lib/x', '/']) {
    it(`moves to any path without consent: ${target}`, async () => {
      const { run, imageOf } = await openWithMistake('shop_data', target);
      assert.equal((await run(0, 'deploy shop', withMount('data:/srv/x'))).warnings, '');
      assert.equal(imageOf('store'), 'app:1');
    });
  }

  it('moves after the stack was removed', async () => {
    const { run } = await openWithMistake('shop_data', 'var/lib/x');
    await run(0, 'remove shop');
    assert.equal((await run(0, 'deploy shop', withMount('data:/var/lib/x'))).warnings, '');
  });

  it('is not dropped without consent, because it may have earlier data, and the advice has a valid path', async () => {
    const { run } = await openWithMistake('shop_data', 'var/lib/x');
    const other = withMount('files:/srv/files');
    assert.match((await run(2, 'deploy shop', other)).said, /`data:\/var\/lib\/x`.*`--skip shop_data`/);
    await run(0, 'deploy shop --skip shop_data', other);
  });
});
