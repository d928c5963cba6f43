import assert from 'node:assert/strict';
import { it } from 'node:test';
import { getsRequests } from '../../../../lab/machines/simulated/swarm/log.ts';
import type { ServiceOptions } from '../../../../lab/machines/simulated/swarm/services.ts';
import { MINUTE, SECOND } from '../../../../lib/base/time.ts';
import { createBench } from './bench.ts';

/** Cuts a machine off while a service starts on the leader, and returns the service's task five minutes later. */
async function startDuringCut(cut: { machine: string; seconds: number }, options: Partial<ServiceOptions> = {}) {
  const bench = createBench();
  const { clock, fleet } = bench;
  await bench.swarm(3, 1);
  await bench.finish(
    fleet.swarm.createService('i-m1', { name: 'site', replicas: 1, healthyAfter: 90 * SECOND, ...options }),
  );
  await clock.advance(5 * SECOND);
  await fleet.setNetwork(cut.machine, 'down');
  await clock.advance(cut.seconds * SECOND);
  await fleet.setNetwork(cut.machine, 'up');
  await clock.advance(5 * MINUTE);
  const [task] = fleet.swarm.tasks();
  assert.equal(task?.state, 'running');
  return task;
}

const FOLLOWER_CUT = { machine: 'i-m3', seconds: 25 };

it('a manager that returns forces an election, which leaves a starting task running without requests', async () => {
  const task = await startDuringCut(FOLLOWER_CUT);
  assert.equal(getsRequests(task), false);
  assert.ok(task.since < (task.firstCheck?.passesAt ?? 0), 'the task counts as running before it is healthy');
});

it('neither a worker nor a manager that was away for a few seconds forces an election', async () => {
  assert.ok(getsRequests(await startDuringCut({ machine: 'i-w1', seconds: 25 })));
  assert.ok(getsRequests(await startDuringCut({ machine: 'i-m3', seconds: 5 })));
});

it('an election spares a task that has become healthy while the Swarm had no leader', async () => {
  assert.ok(getsRequests(await startDuringCut(FOLLOWER_CUT, { healthyAfter: 35 * SECOND })));
});

it('an election spares a task without an overlay network, unless it has a port in the routing mesh', async () => {
  assert.ok(getsRequests(await startDuringCut(FOLLOWER_CUT, { hasOverlay: false })));
  assert.ok(!getsRequests(await startDuringCut(FOLLOWER_CUT, { hasOverlay: false, ports: [{ target: 80 }] })));
});
