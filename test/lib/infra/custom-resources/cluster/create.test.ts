import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isRefusal } from '../../../../../lib/aws/deployment-error.ts';
import { awsError } from '../../../../support/fake-aws.ts';
import { launchRecord } from '../../../aws/store/records.ts';
import { wholeSpec } from '../../../spec/samples.ts';
import { PHYSICAL_ID, properties, request } from './requests.ts';
import { becomeWhole, createWorld, look, reasonOf } from './world.ts';

test('Create commits, wakes the reconciler, and answers when the cluster is whole', async () => {
  const world = createWorld();
  const whole = becomeWhole(world, 1, 120_000);
  const outcome = await world.serve(request('Create'));
  await whole;
  assert.deepEqual(outcome, { status: 'SUCCESS', data: { Cluster: 'demo', SpecVersion: '1' } });
  assert.equal(world.answers.length, 1);
  assert.deepEqual(world.answers[0]?.body, {
    Status: 'SUCCESS',
    Reason: 'see Data',
    PhysicalResourceId: PHYSICAL_ID,
    StackId: 'arn:aws:cloudformation:us-east-1:123456789012:stack/demo/1',
    RequestId: 'request-1',
    LogicalResourceId: 'Deployment',
    NoEcho: false,
    Data: { Cluster: 'demo', SpecVersion: '1' },
  });
  const { committed } = await world.store.load();
  assert.deepEqual(committed?.spec, wholeSpec());
  assert.deepEqual(committed?.images['managers'], {
    imageId: 'ami-0a',
    rootDeviceName: '/dev/xvda',
    rootSizeGiB: 30,
    pinnedAt: 1_790_000_000_000,
  });
  assert.equal(committed?.committedBy, 'cloudformation');
  assert.equal(world.counted('InvokeCommand'), 1);
  const acquisition = await world.store.acquire('next');
  assert.ok(acquisition.acquired && acquisition.wanted === 1);
  // It reads the status every second at first and every five later, so it notices this within seconds.
  assert.ok(world.clock.now() - 1_790_000_000_000 < 127_000);
});

test('Create fails before Lambda kills the function, and says why the cluster is not whole', async () => {
  const world = createWorld();
  const reconciled = (async () => {
    await world.clock.sleep(60_000);
    const acquisition = await world.store.acquire('reconciler');
    assert.ok(acquisition.acquired);
    const { lease, wanted } = acquisition;
    const at = world.clock.now();
    await world.store.log([
      { at, kind: 'action-failed', name: 'launch', subject: '10.42.0.10', reason: 'VcpuLimitExceeded', fence: 1 },
      { at, kind: 'action', name: 'terminate', subject: 'i-0', reason: 'its boot script failed', fence: 1 },
    ]);
    await world.store.putStatus(lease, {
      whole: false,
      at,
      fence: lease.fence,
      specVersion: 1,
      held: [{ rule: 'backoff', subject: '10.42.0.10', reason: 'the third launch failed' }],
      waiting: [{ what: 'boot', subject: 'i-1' }],
    });
    await world.store.release(lease, wanted);
  })();
  const reason = reasonOf(await world.serve(request('Create')));
  await reconciled;
  assert.match(reason, /^NotWhole: cluster "demo" did not become whole in time/);
  assert.match(reason, /held: backoff 10\.42\.0\.10: the third launch failed/);
  assert.match(reason, /last terminated: i-0: its boot script failed/);
  assert.match(reason, /waiting: boot i-1/);
  assert.match(reason, /failed: launch 10\.42\.0\.10: VcpuLimitExceeded/);
  assert.equal(world.answers.length, 1);
  assert.equal(world.answers[0]?.body['PhysicalResourceId'], PHYSICAL_ID);
  const elapsed = world.clock.now() - 1_790_000_000_000;
  assert.ok(elapsed > 830_000 && elapsed <= 840_000, String(elapsed));
});

test('an image that EC2 cannot describe for now does not count as a bad spec', async () => {
  const world = createWorld();
  world.faults.push((command) => {
    if (command === 'DescribeImagesCommand') throw awsError('RequestLimitExceeded', 503);
  });
  const outcome = await world.serve(request('Create'));
  assert.ok(outcome.status === 'FAILED' && !isRefusal(outcome.code), JSON.stringify(outcome));
  assert.match(
    outcome.reason,
    /could not find out whether image .*: RequestLimitExceeded.* Nothing was changed\. Try again in a minute/,
  );
});

test('Create ends after a minute if EC2 refuses every launch for good, and says why', async () => {
  const world = createWorld();
  const held = [
    {
      rule: 'refused',
      subject: 'workers',
      reason: 'VcpuLimitExceeded: 5 vCPUs',
    },
    { rule: 'refused', subject: '10.42.0.10', reason: 'it failed before this deployment' },
  ];
  const looked = (async () => {
    await world.clock.sleep(10_000);
    const acquisition = await world.store.acquire('launcher');
    assert.ok(acquisition.acquired);
    const { lease, wanted } = acquisition;
    const failed = { state: 'failed', failures: 2, instanceIds: [] } as const;
    const intendedAt = world.clock.now();
    await world.store.put(
      lease,
      'launches',
      launchRecord('workers/us-east-1a', { ...failed, group: 'workers', intendedAt }),
    );
    await world.store.put(
      lease,
      'launches',
      launchRecord('10.42.0.10', { ...failed, intendedAt: intendedAt - 60_000 }),
    );
    await world.store.release(lease, wanted);
    await look(world, 1, 1_000, false, held);
  })();
  const reason = reasonOf(await world.serve(request('Create')));
  await looked;
  assert.match(reason, /^LaunchRefused: EC2 refuses machines of cluster "demo": workers: VcpuLimitExceeded: 5 vCPUs$/);
  const elapsed = world.clock.now() - 1_790_000_000_000;
  assert.ok(elapsed >= 60_000 && elapsed < 66_000, String(elapsed));
});

test('Create says once that AWS is still checking the account, and when to deploy again', async () => {
  const world = createWorld();
  const refused = (async () => {
    await world.clock.sleep(10_000);
    const acquisition = await world.store.acquire('launcher');
    assert.ok(acquisition.acquired);
    const failed = { state: 'failed', intendedAt: world.clock.now(), lastError: 'PendingVerification: wait' } as const;
    await world.store.put(acquisition.lease, 'launches', launchRecord('10.42.0.10', failed));
    await world.store.release(acquisition.lease, acquisition.wanted);
  })();
  const reason = reasonOf(await world.serve(request('Create')));
  await refused;
  assert.match(reason, /^PendingVerification: EC2 launches no machines yet[^.]*\. Run `npx cdk deploy` again[^.]*\.$/);
});

test('Create says if the reconciler never runs', async () => {
  assert.match(reasonOf(await createWorld().serve(request('Create'))), /has not completed a pass since/);
});

test('a status from before the commit does not count as whole', async () => {
  const world = createWorld();
  await becomeWhole(world, 0, 0);
  assert.match(reasonOf(await world.serve(request('Create'))), /has not completed a pass since/);
});

test('Update answers after the commit', async () => {
  const world = createWorld();
  const outcome = await world.serve(request('Update'));
  assert.deepEqual(outcome, { status: 'SUCCESS', data: { Cluster: 'demo', SpecVersion: '1' } });
  assert.equal(world.clock.now(), 1_790_000_000_000);
  assert.equal(world.counted('InvokeCommand'), 1);
});

test('Update without a change commits nothing and wakes no reconciler', async () => {
  const world = createWorld();
  await world.serve(request('Update'));
  assert.deepEqual(await world.serve(request('Update')), {
    status: 'SUCCESS',
    data: { Cluster: 'demo', SpecVersion: '1' },
  });
  assert.equal(world.counted('InvokeCommand'), 1);
  assert.equal((await world.store.events(100)).filter(({ kind }) => kind === 'spec').length, 1);
});

test('the answer to invalid properties says what is wrong', async () => {
  const good = properties();
  const cases: [change: Record<string, unknown>, says: RegExp][] = [
    [{ Spec: '{"cluster":"demo"}' }, /InvalidSpec: .*network is missing/s],
    [{ Spec: undefined }, /InvalidRequest: .*Spec/],
    [{ Cluster: 'other' }, /InvalidRequest: .*cluster "other".*"demo"/],
    [{ Deployment: { launchTemplates: {}, subnets: [] } }, /these groups have no launch template: managers, workers/],
    [
      { Deployment: { ...Object(good['Deployment']), tokenRotationHours: 'often' } },
      /InvalidRequest: .*tokenRotationHours/,
    ],
    [
      { Deployment: { ...Object(good['Deployment']), subnets: [] } },
      /the subnets are , but the spec declares 10\.42\.0\.0\/24/,
    ],
  ];
  for (const [change, says] of cases) {
    const world = createWorld();
    assert.match(reasonOf(await world.serve(request('Create', { ...good, ...change }))), says);
    assert.equal(world.answers.length, 1);
    assert.equal((await world.store.load()).committed, undefined);
  }
});

test('Update commits on top of another commit that came first', async () => {
  const world = createWorld();
  const { store } = world;
  const commit = store.commit.bind(store);
  let raced = false;
  const tools = {
    ...world.tools(),
    store: {
      ...store,
      commit: async (...[based, next]: Parameters<typeof commit>) => {
        if (!raced)
          await commit(based, { ...next, committedBy: 'somebody', deployment: { launchTemplates: {}, subnets: [] } });
        raced = true;
        return commit(based, next);
      },
    },
  };
  const outcome = await world.serve(request('Update'), { makeTools: () => tools });
  assert.deepEqual(outcome, { status: 'SUCCESS', data: { Cluster: 'demo', SpecVersion: '2' } });
});

test('the event log says if the reconciler can’t be invoked', async () => {
  const world = createWorld();
  world.faults.push((command) => {
    if (command === 'InvokeCommand') throw awsError('TooManyRequestsException', 429);
  });
  assert.equal((await world.serve(request('Update'))).status, 'SUCCESS');
  assert.match((await world.store.events(1))[0]?.reason ?? '', /TooManyRequestsException/);
});

test('the next deployment reactivates a cluster whose removal was given up', async () => {
  const world = createWorld();
  await world.serve(request('Update'));
  const acquisition = await world.store.acquire('x');
  assert.ok(acquisition.acquired);
  await world.store.put(acquisition.lease, 'mode', 'removing');
  await world.store.release(acquisition.lease, acquisition.wanted);
  await world.serve(request('Update'));
  assert.equal((await world.store.load()).records.mode, 'active');
  assert.equal(world.counted('InvokeCommand'), 2);
  assert.ok((await world.store.acquire('y')).acquired);
});

test('an error while creating the tools is answered too', async () => {
  const world = createWorld();
  const makeTools = () => {
    throw new Error('no environment');
  };
  assert.match(reasonOf(await world.serve(request('Create'), { makeTools })), /no environment/);
});
