import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pauseController, resumeController } from '../../../lib/operate/pause.ts';
import { readSituation } from '../../../lib/operate/situation.ts';
import { instanceId, terminate, wholeCluster } from '../../support/cluster.ts';
import { setState } from '../controller/plan/worlds.ts';
import { createOperateWorld } from './world.ts';

test('a paused controller plans no actions, and says who paused it and why', async () => {
  const cluster = wholeCluster();
  terminate(cluster, instanceId(101));
  const { operator, lastEvent, wakes, calls } = await createOperateWorld(cluster);
  assert.notDeepEqual((await readSituation(operator, { ask: true })).plan.actions, []);

  await pauseController(operator, 'the disk array is being moved');

  const { plan } = await readSituation(operator, { ask: true });
  assert.deepEqual(plan.actions, []);
  const held = plan.held.find(({ rule }) => rule === 'paused');
  assert.match(held?.reason ?? '', /paused by ana@laptop .* the disk array is being moved/);
  assert.equal(await lastEvent(), 'action pause demo: the disk array is being moved (by ana@laptop)');
  assert.equal(await wakes(), 1);
  assert.deepEqual(calls, ['InvokeCommand']);
});

test('a resumed controller plans actions again, and the log says who had paused it', async () => {
  const cluster = wholeCluster();
  terminate(cluster, instanceId(101));
  const { operator, lastEvent } = await createOperateWorld(cluster);
  await pauseController(operator, 'for the audit');

  const ended = await resumeController({ ...operator, by: 'bo@desk' });

  assert.equal(ended.reason, 'for the audit');
  assert.notDeepEqual((await readSituation(operator, { ask: true })).plan.actions, []);
  assert.equal(
    await lastEvent(),
    'action resume demo: ana@laptop had paused the controller: for the audit (by bo@desk)',
  );
});

test('resume is refused if the controller is not paused', async () => {
  const { operator, wakes } = await createOperateWorld();
  await assert.rejects(resumeController(operator), { code: 'NotPaused' });
  assert.equal(await wakes(), 0);
});

test('a second pause keeps the first reason', async () => {
  const { operator, store } = await createOperateWorld();
  await pauseController(operator, 'for the audit');
  const { pause, wasPaused } = await pauseController({ ...operator, by: 'bo@desk' }, 'no reason given');
  assert.deepEqual([wasPaused, pause.by, pause.reason], [true, 'ana@laptop', 'for the audit']);
  assert.equal((await store.load()).records.pause?.reason, 'for the audit');
});

for (const [role, id] of [
  ['manager', instanceId(1)],
  ['worker', instanceId(101)],
] as const) {
  test(`resume is refused while a ${role} is stopped, until it is started or the person forces it`, async () => {
    const { operator, store, cluster } = await createOperateWorld();
    await pauseController(operator, 'night');
    setState(cluster, id, 'stopped');
    await assert.rejects(resumeController(operator), {
      code: 'MachinesStopped',
      remedy: new RegExp(`start-instances .*${id}`),
    });
    assert.equal((await store.load()).records.pause?.reason, 'night');
    await resumeController(operator, { isForced: true });

    await pauseController(operator, 'night');
    setState(cluster, id, 'pending');
    await resumeController(operator);
    assert.equal((await store.load()).records.pause, undefined);
  });
}

test('resume is refused while a machine is still stopping', async () => {
  const { operator, cluster } = await createOperateWorld();
  await pauseController(operator, 'night');
  cluster.instances = cluster.instances.map((one) => (one.id === instanceId(1) ? { ...one, state: 'stopping' } : one));
  await assert.rejects(resumeController(operator), { code: 'MachinesStopped' });
});

test('resume is refused after a poweroff on the machine, but not after a stop by AWS', async () => {
  const { operator, cluster } = await createOperateWorld();
  await pauseController(operator, 'night');
  const stop = (ended: string) => {
    cluster.instances = cluster.instances.map((one) =>
      one.id === instanceId(1) ? { ...one, state: 'stopped', ended } : one,
    );
  };
  stop('Client.InstanceInitiatedShutdown: Instance initiated shutdown');
  await assert.rejects(resumeController(operator), { code: 'MachinesStopped' });
  stop('Server.ScheduledStop');
  assert.equal((await resumeController(operator)).reason, 'night');
});
