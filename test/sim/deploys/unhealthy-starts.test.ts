import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { containerOf, variableOf } from '../../../lib/services/docker/service-spec.ts';
import { openCluster } from './edits/cluster.ts';
import { HOST } from './edits/files.ts';
import { listHealthChecks } from './model/health-checks.ts';
import type { Swarm } from './model/swarm.ts';

/**
 * Adds servers that are ready after `READY` seconds, and whose failing checks take `CHECK` seconds. Docker stops such a
 * server after three failures that count, and the server then exits with 0.
 */
function addServers(swarm: Swarm): void {
  swarm.on('start', (task) => {
    const readyAt = Number(variableOf(task.spec, 'READY') ?? 2);
    task.program = {
      checkSeconds: Number(variableOf(task.spec, 'CHECK') ?? 0),
      phaseAt() {
        const checks = listHealthChecks(task);
        if (checks.filter(({ counts, start }) => counts && start < readyAt).length >= 3) return 'complete';
        return checks.some(({ start }) => start >= readyAt) ? 'running' : 'starting';
      },
    };
  });
}

async function openShop(times: object) {
  const cluster = await openCluster(addServers);
  const file = (environment: object, more = {}) => {
    const healthcheck = { test: ['CMD', 'check'], ...times, ...more };
    const deploy = { labels: { 'everswarm.host': HOST } };
    return { services: { web: { image: 'web:1', ports: ['80'], environment, healthcheck, deploy } } };
  };
  await cluster.run(0, 'deploy shop', file({ READY: '2' }));
  const web = cluster.world.swarm.services.get('shop_web') ?? assert.fail('web is missing');
  return { ...cluster, file, web };
}

/** The times of a health check, and the second at which Docker begins its last try if checks take no time. */
const CHECKS = [
  [{ interval: '2s' }, 6],
  [{}, 90],
  [{ interval: '10s', start_period: '40s' }, 60],
] as const;

describe('an update that starts first', () => {
  for (const [times, lastTry] of CHECKS) {
    it(`is rolled back before Docker stops its unhealthy task, with ${JSON.stringify(times)}`, async () => {
      const { run, file, web, variableOf } = await openShop(times);
      const { said } = await run(1, 'deploy shop', file({ READY: '9999' }));
      assert.match(said, /Swarm rolled it back: a new task still failed its health check/);
      assert.doesNotMatch(said, /~ web.*healthcheck/);
      assert.equal(variableOf('web', 'READY'), '2');
      const bad = web.tasks.filter(({ spec }) => containerOf(spec).Env?.includes('READY=9999'));
      assert.deepEqual(
        bad.map(({ phase, age }) => [phase, age < lastTry + 20]),
        [['shutdown', true]],
      );
    });

    it(`passes at its last try, and the same file then restarts nothing, with ${JSON.stringify(times)}`, async () => {
      const { run, file, web } = await openShop(times);
      const slow = { READY: `${lastTry}` };
      await run(0, 'deploy shop', file(slow));
      const [task] = web.tasks;
      assert.match((await run(0, 'deploy shop', file(slow))).said, /nothing to change/);
      assert.equal(web.tasks[0], task);
      assert.match((await run(0, 'deploy shop', file(slow, { start_period: '5m' }))).said, /healthcheck/);
    });
  }

  it('gets as much time as Docker gives it if its checks hang', async () => {
    const { run, file } = await openShop({ interval: '2s' });
    await run(0, 'deploy shop', file({ READY: '46', CHECK: '20' }));
  });

  it('passes if its machine has seen a good check, although Swarm learns of that late', async () => {
    const { run, file, world } = await openShop({ interval: '2s' });
    world.swarm.on('start', (task) => {
      task.program = { healthyAt: 6, phaseAt: (age) => (age < 20 ? 'starting' : 'running') };
    });
    await run(0, 'deploy shop', file({ READY: '6' }));
  });

  it('is rolled back by a repeated command, and by Swarm if no command waits', async () => {
    const { run, file, world, variableOf } = await openShop({ interval: '2s' });
    await run(0, 'deploy shop --no-wait', file({ READY: '9999' }));
    assert.match((await run(1, 'deploy shop', file({ READY: '9999' }))).said, /still failed its health check/);
    await run(0, 'deploy shop --no-wait', file({ READY: '8888' }));
    await world.pass(130);
    assert.equal(variableOf('web', 'READY'), '2');
  });

  it('leaves an unchanged file unchanged, before and after a restart has added the margin', async () => {
    const { run, file } = await openShop({});
    for (const line of ['restart shop_web', 'restart shop_web']) {
      assert.match((await run(0, 'deploy shop', file({ READY: '2' }))).said, /nothing to change/);
      await run(0, line);
    }
  });
});
