import assert from 'node:assert/strict';
import { it } from 'node:test';
import { canMount } from '../../../lab/machines/simulated/swarm/mounts.ts';
import { MINUTE, SECOND } from '../../../lib/base/time.ts';
import { deployJob } from '../jobs/people.ts';
import { HOME, OrdinaryCluster, SITE } from './ordinary-cluster.ts';

const DATABASE_START = 20;
/** One of several managers stops Docker cleanly before its end, which takes real engines at least this many seconds. */
const ENGINE_STOP = 11;
const SHAPES = {
  'one machine with Caddy': { machines: 1, hasCaddy: true },
  'one machine with a load balancer': { machines: 1 },
  'three machines': { machines: 3 },
  'five machines': { machines: 5 },
};

/** Counts the seconds from the end of Docker on the database's machine until its successor has mounted the disk. */
function measureReplacement(cluster: OrdinaryCluster): () => number {
  const { clock, truth } = cluster.world;
  let seconds = 0;
  void (async () => {
    for (;;) {
      await clock.sleep(SECOND);
      if (cluster.findMachines('db').length > 0) continue;
      const machine = truth.live().find(({ privateIp }) => privateIp === HOME);
      const engine = machine && truth.works(machine) ? truth.engine(machine.id) : undefined;
      const mounts = [...(truth.state()?.services.values() ?? [])].find(({ name }) => name === 'db')?.mounts;
      if (engine === undefined || (mounts !== undefined && !canMount(engine, mounts))) seconds += 1;
    }
  })();
  return () => seconds;
}

for (const [name, shape] of Object.entries(SHAPES)) {
  it(`nobody notices the refresh of ${name}`, async (test) => {
    const cluster = await OrdinaryCluster.start(shape);
    const isAlone = shape.machines === 1;
    await cluster.deployDatabase({ healthyAfter: DATABASE_START * SECOND });
    if ('hasCaddy' in shape)
      await cluster.deploy('caddy', { order: 'stop-first', ports: [{ target: 443, published: 443, mode: 'host' }] });
    await cluster.deploy('web', { ...SITE, healthyAfter: 30 * SECOND });
    await cluster.deploy('worker', { replicas: 2, order: 'stop-first', healthyAfter: 90 * SECOND });
    void deployJob(cluster.world, {
      name: 'hourly',
      expression: '0 * * * *',
      work: { lasts: 20 * SECOND, exitCode: 0 },
    });
    void deployJob(cluster.world, {
      name: 'nightly',
      expression: '0 4 * * *',
      work: { lasts: 20 * MINUTE, exitCode: 0 },
    });
    const countReplacement = measureReplacement(cluster);
    await cluster.publishAmi();
    await cluster.expectPatched(55);
    await cluster.pass(25, () => cluster.listEnds('nightly').length > 0);

    const [pause = Infinity, ...more] = cluster.pauses.get('db') ?? [];
    const needed = (isAlone ? 0 : ENGINE_STOP) + countReplacement() + DATABASE_START;
    test.diagnostic(`db paused for ${pause} s of ${needed} s needed; not-whole reached ${cluster.secondsNotWhole} s`);
    assert.deepEqual(more, []);
    if (!isAlone) assert.deepEqual([cluster.pauses.get('web'), cluster.pauses.get('worker')], [[], []]);
    assert.deepEqual([cluster.listEnds('hourly'), cluster.listEnds('nightly')], [['itself'], ['itself']]);
    cluster.expectNoTrouble();
    assert.ok(pause <= 1.15 * needed, `the database paused for ${pause} s instead of ${needed} s`);
  });
}
