import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { mountsOf, setLocal } from '../../../../lab/machines/simulated/swarm/mounts.ts';
import { DISK_IS_HERE, diskLabel } from '../../../../lib/cluster/disks/labels.ts';
import { given } from '../../region/support/lab-region.ts';
import { createBench } from './bench.ts';

const DISK = 'vol-000000d1';
const LOCAL = { name: 'db', replicas: 1, mounts: [{ volume: 'data', hasDevice: false }], order: 'stop-first' } as const;
const ON_DISK = {
  ...LOCAL,
  mounts: [{ volume: 'data', hasDevice: true }],
  nodeLabels: { [diskLabel('data')]: DISK_IS_HERE },
};

/** One manager, with a blank disk attached. */
async function home() {
  const bench = createBench();
  const { fleet } = bench;
  await bench.swarm(1);
  await fleet.createVolume(DISK, 10);
  await fleet.attach('i-m1', DISK);
  const engine = given(fleet.machines.get('i-m1')?.engine);
  /** @returns the word of the answer, after the Swarm has settled */
  const step = async (name: string, items: string) => {
    const { stdout } = await bench.ok('i-m1', 'disks', { step: name, items });
    await bench.clock.advance(40_000);
    return stdout.split(/\s/)[1];
  };
  return {
    bench,
    engine,
    disk: given(fleet.volumes.get(DISK)),
    step,
    label: (wanted: string) => step('label', `${bench.node('i-m1').id}:data:${wanted}`),
    async deploy(service: typeof LOCAL | typeof ON_DISK) {
      await bench.finish(fleet.swarm.createService('i-m1', service));
      await bench.clock.advance(10_000);
    },
    mounted: () => mountsOf(engine).map(({ disk }) => (disk === undefined ? 'local' : 'disk')),
  };
}

describe('a simulated service with a volume', () => {
  it('needs the label and the link, and keeps its disk mounted until the label is gone', async () => {
    const { bench, step, label, deploy, mounted } = await home();
    await deploy(ON_DISK);
    await label('on');
    assert.equal(await step('link', `data:${DISK}:used`), 'failed');
    assert.deepEqual(mounted(), []);
    assert.equal(await step('link', `data:${DISK}:blank`), 'ok');
    assert.deepEqual(mounted(), ['disk']);
    assert.match(given((await bench.probe('i-m1')).facts.get('disks')), /^data:vol-000000d1:10:(\d+:){4}ok$/);
    assert.equal(await step('unlink', `data:${DISK}`), 'busy');
    assert.equal(await bench.fleet.detach('i-m1', DISK), false);
    await label('off');
    assert.equal(await bench.fleet.detach('i-m1', DISK), true);
  });

  it('gets the volume that the machine has, regardless of its own options', async () => {
    const reserved = await home();
    assert.equal(await reserved.step('reserve', 'data:keep'), 'ok');
    await reserved.deploy(LOCAL);
    assert.deepEqual(reserved.mounted(), []);

    const local = await home();
    setLocal(local.engine.disk, 'data', 7);
    assert.equal(await local.step('reserve', 'data:keep'), 'local');
    await local.label('on');
    await local.deploy(ON_DISK);
    assert.deepEqual(local.mounted(), ['local']);
  });

  it('has its local data copied to the disk only after it has stopped', async () => {
    const { bench, engine, disk, step, deploy } = await home();
    await deploy(LOCAL);
    setLocal(engine.disk, 'data', 7);
    assert.deepEqual([await step('copy', `data:${DISK}`), await step('reserve', 'data:aside')], ['busy', 'busy']);
    await bench.finish(bench.fleet.swarm.scaleService('i-m1', 'db', 0));
    await bench.clock.advance(10_000);
    await step('copy', `data:${DISK}`);
    assert.deepEqual([await step('copy', `data:${DISK}`), await step('reserve', 'data:aside')], ['ok', 'ok']);
    assert.equal(disk.data, 7);
    assert.deepEqual(engine.disk.dockerVolumes.get('data.before-disk'), { kind: 'local', data: 7 });
  });
});
