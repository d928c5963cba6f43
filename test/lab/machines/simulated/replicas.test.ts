import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runScript } from '../../../../lab/machines/simulated/shell/script.ts';
import { pauseUpdate, rollBackService } from '../../../../lab/machines/simulated/swarm/updates.ts';
import { parseUsageReport } from '../../../../lib/controller/observe/reports/usage-report.ts';
import { parseReplicaReport } from '../../../../lib/controller/replicas/observe.ts';
import { given } from '../../region/support/lab-region.ts';
import { createBench } from './bench.ts';

const CREATE =
  'docker service create --name web --replicas 2 --reserve-cpu 0.5 ' +
  '--label everswarm.replicas=2-10 --label everswarm.cpu=60% image';

/** One manager with two tasks. It has room for four. */
async function withService() {
  const bench = createBench();
  const { fleet, clock } = bench;
  await bench.swarm(1);
  const machine = given(fleet.machines.get('i-m1'));
  const host = { poweredOff() {} };
  assert.equal((await bench.finish(runScript({ world: fleet.world, host, machine }, CREATE))).stderr, '');
  await clock.advance(10_000);
  const listed = async () =>
    given(parseReplicaReport((await bench.ok('i-m1', 'replicas')).stdout, 'i-m1')?.services[0]);
  return {
    bench,
    listed,
    engine: given(machine.engine),
    setDemand: (cpus: number) => fleet.world.processors.setDemand(fleet.world, 'web', cpus),
    async measured() {
      const { stdout } = await bench.ok('i-m1', 'usage', { reader: 'controller' });
      const { seconds, tasks } = given(parseUsageReport(stdout, 'i-m1'));
      return { seconds, cpus: tasks.map(({ used }) => 10 * Math.round(used.cpus / 10)) };
    },
    /** @returns the word of the answer */
    async scale({ id, version }: { readonly id: string; readonly version: number }, replicas: number) {
      const expires = String(Math.floor(clock.now() / 1000) + 30);
      const { stdout } = await bench.ok('i-m1', 'scale', { services: `${id}:${version}:${replicas}`, expires });
      return stdout.split(/\s/)[1];
    },
  };
}

describe('a simulated service whose replicas follow CPU', () => {
  it('spreads its demand over its tasks, and reports their mean since the last reading', async () => {
    const { bench, setDemand, measured } = await withService();
    setDemand(400);
    assert.deepEqual(await measured(), { seconds: 2, cpus: [200, 200] });
    await bench.clock.advance(30_000);
    setDemand(1200);
    await bench.clock.advance(30_000);
    assert.deepEqual(await measured(), { seconds: 60, cpus: [400, 400] });
  });

  it('uses and reserves at most what its machine has', async () => {
    const { bench, setDemand, measured, listed, scale } = await withService();
    setDemand(9000);
    assert.equal(await scale(await listed(), 5), 'scaled');
    await bench.clock.advance(10_000);
    assert.deepEqual((await measured()).cpus, [500, 500, 500, 500]);
    const { slot, state } = given((await listed()).tasks.at(-1));
    assert.deepEqual({ slot, state }, { slot: 5, state: 'unplaced' });
  });

  it('is not scaled by a command for an older version', async () => {
    const { listed, scale } = await withService();
    const old = await listed();
    assert.deepEqual([await scale(old, 3), await scale(old, 4)], ['scaled', 'changed']);
    assert.equal((await listed()).replicas, 3);
  });

  it('resumes a paused update when it is scaled', async () => {
    const { bench, engine, listed, scale } = await withService();
    await bench.finish(bench.fleet.swarm.redeployService('i-m1', 'web', {}));
    await bench.finish(pauseUpdate(bench.fleet.world, engine, 'web'));
    await bench.clock.advance(60_000);
    assert.equal((await listed()).update, 'paused');
    await scale(await listed(), 3);
    assert.equal((await listed()).update, 'updating');
  });

  it('loses the status of its update and the target of its rollback when it is scaled', async () => {
    const { bench, engine, listed, scale } = await withService();
    await bench.finish(bench.fleet.swarm.redeployService('i-m1', 'web', {}));
    await bench.clock.advance(60_000);
    assert.equal((await listed()).update, 'completed');
    await scale(await listed(), 3);
    assert.equal((await listed()).update, 'none');
    await bench.finish(rollBackService(bench.fleet.world, engine, 'web'));
    const { replicas, force } = given(bench.fleet.swarm.services()[0]);
    assert.deepEqual({ replicas, force }, { replicas: 2, force: 1 });
  });
});
