import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LaunchRecord } from '../../../../../../lib/cluster/records.ts';
import { awsError } from '../../../../../support/fake-aws.ts';
import { launchRecord } from '../../../../aws/store/records.ts';
import { properties, request } from '../requests.ts';
import { createWorld, type World } from '../world.ts';

const DONE = { status: 'SUCCESS', data: { Cluster: 'demo' } };
const START = 1_790_000_000_000;

test('Delete terminates every instance of the cluster and no others', async () => {
  const world = createWorld();
  for (const id of ['i-1', 'i-2']) world.addInstance(id);
  world.addInstance('i-stopped', 'stopped');
  world.addInstance('i-ending', 'shutting-down');
  world.addInstance('i-other', 'running', 'other');
  const ended = world.clock.sleep(5_000).then(() => world.addInstance('i-ending', 'terminated'));
  assert.deepEqual(await world.serve(request('Delete')), DONE);
  await ended;
  const asked = world.calls.filter(({ command }) => command === 'TerminateInstancesCommand');
  assert.deepEqual(
    asked.map(({ input }) => input),
    [{ InstanceIds: ['i-1', 'i-2', 'i-stopped'] }],
  );
  assert.equal(world.instances.get('i-other')?.State?.Name, 'running');
  assert.equal((await world.store.load()).records.mode, 'removing');
  assert.ok((await world.store.acquire('next')).acquired, 'the lease was released');
  assert.equal(world.answers.length, 1);
});

test('Delete succeeds for a cluster that was never created, and when it is repeated', async () => {
  const world = createWorld();
  const neverCreated = { ...request('Delete', { Cluster: 'demo', Spec: 'nonsense' }), PhysicalResourceId: 'stack-xyz' };
  assert.deepEqual(await world.serve(neverCreated), DONE);
  assert.equal(world.answers[0]?.body['PhysicalResourceId'], 'stack-xyz');
  assert.deepEqual(await world.serve(request('Delete')), DONE);
  assert.equal(world.counted('TerminateInstancesCommand'), 0);
});

test('an instance that EC2 lists late is terminated too', async () => {
  const world = createWorld();
  let looks = 0;
  world.faults.push((command) => {
    if (command === 'DescribeInstancesCommand' && ++looks === 2) world.addInstance('i-late', 'pending');
  });
  assert.deepEqual(await world.serve(request('Delete')), DONE);
  assert.equal(world.instances.get('i-late')?.State?.Name, 'terminated');
});

async function launched(world: World, change: Partial<LaunchRecord>): Promise<void> {
  const acquisition = await world.store.acquire('reconciler');
  assert.ok(acquisition.acquired);
  await world.store.put(acquisition.lease, 'launches', launchRecord('10.42.1.10', change));
  await world.store.release(acquisition.lease, acquisition.wanted);
}

test('Delete waits until EC2 lists a recently launched machine, and terminates it', async () => {
  const world = createWorld();
  await launched(world, { state: 'launched', instanceIds: ['i-new'], launchedAt: START - 1_000 });
  const shown = world.clock.sleep(60_000).then(() => world.addInstance('i-new', 'running'));
  assert.deepEqual(await world.serve(request('Delete')), DONE);
  await shown;
  assert.equal(world.instances.get('i-new')?.State?.Name, 'terminated');
  assert.ok(world.clock.now() - START < 100_000, 'Delete waits for nothing else');
});

test('Delete also waits for the machine of a launch with unknown outcome', async () => {
  const world = createWorld();
  await launched(world, { state: 'intended', instanceIds: [], intendedAt: START - 3_600_000, launchedAt: undefined });
  const shown = world.clock.sleep(60_000).then(() => world.addInstance('i-new', 'running'));
  assert.deepEqual(await world.serve(request('Delete')), DONE);
  await shown;
  assert.equal(world.instances.get('i-new')?.State?.Name, 'terminated');
});

test('Delete waits at most two minutes after its launch for a machine that EC2 never lists', async () => {
  const world = createWorld();
  await launched(world, { state: 'launched', instanceIds: ['i-never'], launchedAt: START - 60_000 });
  assert.deepEqual(await world.serve(request('Delete')), DONE);
  const took = world.clock.now() - START;
  assert.ok(took >= 60_000 && took < 70_000, String(took));

  const old = createWorld();
  await launched(old, { state: 'launched', instanceIds: ['i-never'], launchedAt: START - 120_000 });
  assert.deepEqual(await old.serve(request('Delete')), DONE);
  assert.ok(old.clock.now() - START < 5_000);
});

test('the answer names a launch that EC2 may still list when the time is up', async () => {
  const world = createWorld();
  await launched(world, { state: 'launched', instanceIds: ['i-new'], launchedAt: START });
  const outcome = await world.serve(request('Delete'), { remaining: 70_000 });
  assert.match(
    outcome.status === 'FAILED' ? outcome.reason : '',
    /^InstancesLeft: .*: the last launch of 10\.42\.1\.10, which EC2 does not list yet\. Delete the stack again/,
  );
});

test('an error of EC2 doesn’t count as "no instances"', async () => {
  const world = createWorld();
  world.addInstance('i-1');
  let looks = 0;
  world.faults.push((command) => {
    if (command === 'DescribeInstancesCommand' && ++looks <= 3) throw awsError('RequestLimitExceeded', 503);
  });
  assert.deepEqual(await world.serve(request('Delete')), DONE);
  assert.equal(world.instances.get('i-1')?.State?.Name, 'terminated');
});

test('Delete waits for the owner of the lease, and takes over from a crashed one', async () => {
  const world = createWorld();
  world.addInstance('i-1');
  assert.ok((await world.store.acquire('crashed')).acquired);
  assert.deepEqual(await world.serve(request('Delete')), DONE);
  assert.ok(world.clock.now() - START >= 35_000);
});

test('Delete pauses a busy controller, so that it releases the lease early', async () => {
  const world = createWorld();
  world.addInstance('i-1');
  const { store, clock } = world;
  const acquisition = await store.acquire('busy');
  assert.ok(acquisition.acquired);
  const working = (async () => {
    while ((await store.load()).records.pause === undefined) {
      await store.renew(acquisition.lease);
      await clock.sleep(5_000);
    }
    await store.release(acquisition.lease, acquisition.wanted);
  })();
  assert.deepEqual(await world.serve(request('Delete')), DONE);
  await working;
  assert.ok(clock.now() - START < 40_000, String(clock.now() - START));
  assert.equal((await store.load()).records.pause, undefined, 'the mode keeps the controller from launching');
});

test('Delete leaves an operator’s pause in force', async () => {
  const world = createWorld();
  const pause = { by: 'ana', reason: 'works by hand', at: START };
  await world.store.setPause(pause);
  assert.deepEqual(await world.serve(request('Delete')), DONE);
  assert.deepEqual((await world.store.load()).records.pause, pause);
});

test('Delete answers in time and does nothing if another owner never releases the lease', async () => {
  const world = createWorld();
  world.addInstance('i-1');
  const acquisition = await world.store.acquire('busy');
  assert.ok(acquisition.acquired);
  const { lease } = acquisition;
  let busy = true;
  const working = (async () => {
    while (busy) {
      await world.store.renew(lease);
      await world.clock.sleep(8_000);
    }
  })();
  const outcome = await world.serve(request('Delete'));
  busy = false;
  await world.clock.advance(10_000);
  await working;
  assert.match(outcome.status === 'FAILED' ? outcome.reason : '', /^LeaseTaken: "busy" still holds the lease/);
  assert.equal(world.counted('TerminateInstancesCommand'), 0);
  assert.ok(world.clock.now() - START < 860_000);
});

test('the answer names instances that do not terminate in time', async () => {
  const world = createWorld();
  world.addInstance('i-stuck', 'shutting-down');
  const outcome = await world.serve(request('Delete'));
  assert.match(outcome.status === 'FAILED' ? outcome.reason : '', /^InstancesLeft: .*i-stuck \(shutting-down\)/);
  assert.ok(world.clock.now() - START <= 840_000);
});

test('Delete waits until EC2 has released the interfaces and volumes of terminated machines', async () => {
  const world = createWorld();
  world.addInstance('i-1');
  const Attachment = { InstanceId: 'i-1', Status: 'detaching' as const };
  const eni = {
    NetworkInterfaceId: 'eni-1',
    PrivateIpAddress: '10.42.0.10',
    SubnetId: 'subnet-0',
    AvailabilityZone: 'us-east-1a',
    Status: 'in-use' as const,
    Attachment,
  };
  world.interfaces.push(eni);
  const released = world.clock.sleep(90_000).then(() => world.interfaces.pop());
  assert.deepEqual(await world.serve(request('Delete')), DONE);
  await released;
  const took = world.clock.now() - START;
  assert.ok(took >= 90_000 && took < 100_000, String(took));

  world.interfaces.push(eni);
  const outcome = await world.serve(request('Delete'));
  assert.match(outcome.status === 'FAILED' ? outcome.reason : '', /^InstancesLeft: .*: eni-1 \(attached to i-1\)\./);
});

test('the answer contains the error if AWS refuses a call', async () => {
  const world = createWorld();
  world.addInstance('i-1');
  world.faults.push((command) => {
    if (command === 'TerminateInstancesCommand') throw awsError('UnauthorizedOperation', 403);
  });
  const outcome = await world.serve(request('Delete'));
  assert.match(outcome.status === 'FAILED' ? outcome.reason : '', /^UnauthorizedOperation/);
});

test('Delete says how to lift the termination protection of a machine, and succeeds afterwards', async () => {
  const world = createWorld();
  world.addInstance('i-1');
  let isProtected = true;
  world.faults.push((command) => {
    if (command !== 'TerminateInstancesCommand' || !isProtected) return;
    throw Object.assign(awsError('OperationNotPermitted', 400), {
      message: "The instance 'i-1' may not be terminated.",
    });
  });
  const outcome = await world.serve(request('Delete'));
  assert.match(
    outcome.status === 'FAILED' ? outcome.reason : '',
    /^InstanceProtected: .*--no-disable-api-termination.*delete the stack again.*'i-1'/,
  );
  isProtected = false;
  assert.deepEqual(await world.serve(request('Delete')), DONE);
});

test('Delete starts again after it has lost the lease', async () => {
  const world = createWorld();
  world.addInstance('i-1');
  const { store } = world;
  let stolen = false;
  const tools = {
    ...world.tools(),
    store: {
      ...store,
      renew: async (lease: Parameters<typeof store.renew>[0]) => {
        if (!stolen) {
          stolen = true;
          await store.release(lease, 0);
          assert.ok((await store.acquire('thief')).acquired);
        }
        return store.renew(lease);
      },
    },
  };
  assert.deepEqual(await world.serve(request('Delete'), { makeTools: () => tools }), DONE);
  assert.equal(world.instances.get('i-1')?.State?.Name, 'terminated');
});

test('a Delete for another cluster changes nothing, and is refused if that cluster has machines', async () => {
  const world = createWorld();
  world.addInstance('i-1');
  const other = request('Delete', { ...properties(), Cluster: 'other' });
  assert.equal((await world.serve(other)).status, 'SUCCESS');
  world.addInstance('i-other', 'running', 'other');
  const outcome = await world.serve(other);
  assert.match(outcome.status === 'FAILED' ? outcome.reason : '', /cluster "other"/);
  assert.equal(world.counted('TerminateInstancesCommand'), 0);
});

test('Delete answers before Lambda kills the function, even if a call hangs', async () => {
  const world = createWorld();
  const { store } = world;
  const tools = { ...world.tools(), store: { ...store, acquire: () => new Promise<never>(() => undefined) } };
  const outcome = await world.serve(request('Delete'), { makeTools: () => tools });
  assert.match(outcome.status === 'FAILED' ? outcome.reason : '', /^OutOfTime/);
  assert.equal(world.answers.length, 1);
  assert.equal(world.clock.now() - START, 880_000);
});
