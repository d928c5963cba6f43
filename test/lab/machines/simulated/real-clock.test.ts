import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AgentResult, AgentTask, Host } from '../../../../lab/machines/host.ts';
import { createSimulatedFleet } from '../../../../lab/machines/simulated/fleet.ts';
import { seededRandom } from '../../../../lab/sim/random.ts';
import { clusterDocument } from '../../../../lib/aws/ssm/documents/documents.ts';
import type { Clock } from '../../../../lib/base/clock.ts';

/** How many times faster than real time the clock runs. */
const SPEED = 100;
const clock: Clock = {
  now: () => Date.now() * SPEED,
  monotonic: () => performance.now() * SPEED,
  sleep: (milliseconds, signal) => sleep(milliseconds / SPEED, undefined, { signal }),
};

test('a machine boots and starts a Swarm on real timers, and destroy stops them', async () => {
  const fleet = createSimulatedFleet({ clock, random: seededRandom(1) });
  const { promise: agent, resolve: connected } = Promise.withResolvers<(task: AgentTask) => void>();
  const { promise: answer, resolve: reported } = Promise.withResolvers<AgentResult>();
  const order = { instanceId: 'i-1', privateIp: '10.0.0.10', macAddress: '02:00:00:00:00:01', vpcCidr: '10.0.0.0/16' };
  const host: Host = {
    agent: {
      contact: () => true,
      connect(_id, deliver) {
        connected(deliver);
        return () => {};
      },
      report: (_id, result) => reported(result),
      refuse: (_id, commandId) => assert.fail(`${commandId} is refused`),
    },
    metadata: () => ({
      ...order,
      zone: 'us-east-1a',
      region: 'us-east-1',
      imageId: 'ami-1',
      instanceType: 't4g.small',
      userData: '# everswarm-boot {"volumeId":"vol-1"}',
      tags: {},
      role: undefined,
    }),
    poweredOff: (id) => assert.fail(`${id} has switched its power off`),
  };
  fleet.plug(host);
  await fleet.prepare(() => {});
  await fleet.createVolume('vol-1', 8);
  await fleet.boot(order);
  await fleet.attach('i-1', 'vol-1');
  const deliver = await agent;
  deliver({
    commandId: 'c-1',
    documentName: clusterDocument('demo', 'swarm-init').name,
    parameters: { instances: ['i-1'], fence: ['1'] },
    script: '',
    timeoutSeconds: 60,
  });
  assert.equal((await answer).status, 'Success');
  assert.deepEqual(fleet.swarm.leaders(), ['i-1']);
  await fleet.destroy();
  assert.equal(fleet.machines.size, 0);
});
