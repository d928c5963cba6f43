import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { EC2Client, GetConsoleOutputCommand, TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import { systemClock } from '../../../../lib/base/system-clock.ts';
import type { LaunchRecord } from '../../../../lib/cluster/records.ts';
import { performAction } from '../../../../lib/controller/act/perform.ts';
import type { Action } from '../../../../lib/controller/plan/action.ts';
import { NOW } from '../../../support/cluster.ts';
import { awsError } from '../../../support/fake-aws.ts';
import { actor, finished } from './actor.ts';

const attach: Action = {
  kind: 'attachVolume',
  reason: '',
  logicalId: '10.42.0.10',
  instanceId: 'i-1',
  volumeId: 'vol-1',
  deviceName: '/dev/sdf',
};

describe('attaching a volume', () => {
  it('is retried soon while the instance is not running', async () => {
    const it = await actor({
      ec2: () => {
        throw awsError('IncorrectState');
      },
    });
    const outcome = await performAction(attach, await it.context());
    assert.deepEqual(outcome.ok ? '' : [outcome.code, outcome.retry], ['IncorrectState', 'soon']);
  });

  for (const [holder, ok] of [
    ['i-1', true],
    ['i-2', false],
  ] as const) {
    it(`${ok ? 'succeeds' : 'fails'} if ${holder} has the volume already`, async () => {
      const it = await actor({
        ec2: (command) => {
          if (command === 'AttachVolumeCommand') throw awsError('VolumeInUse');
          return { Volumes: [{ Attachments: [{ InstanceId: holder, State: 'attached' }] }] };
        },
      });
      assert.equal((await performAction(attach, await it.context())).ok, ok);
    });
  }
});

describe('terminating', () => {
  const terminate: Action = { kind: 'terminate', reason: '', instanceIds: ['i-1', 'i-2'] };
  const profileOf = (cluster: string) => ({
    Arn: `arn:aws:iam::123456789012:instance-profile/everswarm/${cluster}/workers/x`,
  });
  const ours = { IamInstanceProfile: profileOf('demo') };
  const listed = (...instances: object[]) => ({ Reservations: [{ Instances: instances }] });
  const terminated = (calls: { command: string; input: object }[]) =>
    calls.flatMap(({ command, input }) =>
      command === 'TerminateInstancesCommand' && 'InstanceIds' in input ? [input.InstanceIds] : [],
    );

  it('terminates instances with a profile of the cluster, and skips terminated ones', async () => {
    const it = await actor({
      ec2: () =>
        listed(
          { InstanceId: 'i-1', State: { Name: 'running' }, ...ours },
          { InstanceId: 'i-2', State: { Name: 'terminated' } },
        ),
    });
    assert.ok((await performAction(terminate, await it.context())).ok);
    assert.deepEqual(terminated(it.calls), [['i-1']]);
  });

  it('does not wait for the console of a new machine', async () => {
    const termination = Promise.withResolvers<void>();
    const ec2 = Object.assign(new EC2Client({}), {
      async send(command: unknown) {
        if (command instanceof TerminateInstancesCommand) termination.resolve();
        if (!(command instanceof GetConsoleOutputCommand)) return listed({ InstanceId: 'i-1', ...ours });
        await termination.promise;
        return { Output: btoa('everswarm-boot: step starting') };
      },
    });
    const context = await (await actor()).context();
    const launches = new Map([['10.42.0.10', { instanceIds: ['i-1'] } as unknown as LaunchRecord]]);
    const records = { ...context.records, launches };
    const outcome = await performAction(terminate, { ...context, records, ec2, clock: systemClock });
    assert.match(outcome.ok ? outcome.detail : '', /terminated i-1; .* at the step "starting"/);
  });

  it('skips the shutdown only of the machines that need none', async () => {
    const it = await actor({
      ec2: () =>
        listed(
          { InstanceId: 'i-1', State: { Name: 'running' }, ...ours },
          { InstanceId: 'i-2', State: { Name: 'running' }, ...ours },
        ),
    });
    assert.ok((await performAction({ ...terminate, skipShutdown: ['i-2'] }, await it.context())).ok);
    assert.deepEqual(
      it.calls.slice(1).map(({ input }) => input),
      [{ InstanceIds: ['i-1'] }, { InstanceIds: ['i-2'], SkipOsShutdown: true }],
    );
  });

  it('is forced only for a machine of the cluster that still shuts down, and is recorded first', async () => {
    const suspicion = { instanceId: 'i-1', symptom: 'hanging-shutdown', since: 5, restartedAt: undefined };
    for (const [instance, sent] of [
      [{ State: { Name: 'shutting-down' }, ...ours }, [{ InstanceIds: ['i-1'], Force: true, SkipOsShutdown: true }]],
      [{ State: { Name: 'terminated' }, ...ours }, []],
      [{ State: { Name: 'shutting-down' } }, []],
      [{ State: { Name: 'shutting-down' }, IamInstanceProfile: profileOf('other') }, []],
    ] as const) {
      const it = await actor({ ec2: () => listed({ InstanceId: 'i-1', ...instance }) });
      await performAction({ kind: 'forceTermination', suspicion, reason: '' }, await it.context());
      assert.deepEqual(
        it.calls.slice(1).map(({ input }) => input),
        sent,
      );
      assert.equal((await it.store.load()).records.suspicions.has('i-1'), sent.length > 0);
    }
  });

  it("terminates nothing if an instance has only the cluster's tag, but not its profile", async () => {
    const Tags = [{ Key: 'everswarm:cluster', Value: 'demo' }];
    for (const IamInstanceProfile of [undefined, profileOf('other')]) {
      const it = await actor({
        ec2: () => listed({ InstanceId: 'i-1', ...ours }, { InstanceId: 'i-2', Tags, IamInstanceProfile }),
      });
      const outcome = await performAction(terminate, await it.context());
      assert.equal(!outcome.ok && outcome.code, 'ForeignInstance');
      assert.deepEqual(terminated(it.calls), []);
    }
  });

  it('terminates nothing if the function was frozen since the plan was made', async () => {
    let isCurrent = true;
    const it = await actor({
      isCurrent: () => isCurrent,
      ec2: () => {
        isCurrent = false;
        return listed({ InstanceId: 'i-1', State: { Name: 'running' }, ...ours });
      },
    });
    const outcome = await performAction(terminate, await it.context());
    assert.deepEqual(outcome.ok ? [] : [outcome.code, outcome.retry], ['Outdated', 'soon']);
    assert.deepEqual(terminated(it.calls), []);
  });

  it('succeeds if EC2 no longer lists the instances', async () => {
    const it = await actor({ ec2: () => listed() });
    assert.ok((await performAction(terminate, await it.context())).ok);
    assert.deepEqual(terminated(it.calls), []);
  });
});

it("restoreTag restores only the cluster's tag", async () => {
  const it = await actor();
  assert.ok(
    (await performAction({ kind: 'restoreTag', reason: '', instanceIds: ['i-1', 'i-2'] }, await it.context())).ok,
  );
  assert.deepEqual(it.calls, [
    {
      command: 'CreateTagsCommand',
      input: { Resources: ['i-1', 'i-2'], Tags: [{ Key: 'everswarm:cluster', Value: 'demo' }] },
    },
  ]);
});

describe('scripts on machines', () => {
  it('turn each exit code and a timeout into an outcome', async () => {
    const remove: Action = { kind: 'removeNodes', reason: '', nodeIds: ['n1'], via: 'i-1' };
    const expected = {
      1: ['ScriptFailed', 'backoff'],
      10: ['WrongMachine', 'backoff'],
      11: ['StaleFence', 'backoff'],
      12: ['Busy', 'soon'],
      13: ['BootNotFinished', 'soon'],
      21: ['JoinRefused', 'soon'],
      22: ['OtherSwarm', 'backoff'],
      30: ['RefusedForSafety', 'backoff'],
      40: ['NoQuorum', 'soon'],
    };
    for (const [exitCode, meaning] of Object.entries(expected)) {
      const it = await actor({ script: () => finished(Number(exitCode), `everswarm: ${exitCode} because`) });
      const outcome = await performAction(remove, await it.context());
      assert.deepEqual(outcome.ok ? '' : [outcome.code, outcome.retry], meaning);
      assert.equal(outcome.ok ? '' : outcome.message, 'i-1: because');
    }
    const silent = await actor({ script: () => ({ kind: 'timeout', reason: 'still running' }) });
    const outcome = await performAction(remove, await silent.context());
    assert.deepEqual(outcome.ok ? '' : [outcome.code, outcome.retry], ['StillRunning', 'soon']);
  });

  it('expire, because Systems Manager may start them minutes late', async () => {
    const it = await actor({ script: () => finished(0, 'done') });
    await performAction({ kind: 'removeNodes', reason: '', nodeIds: ['n1'], via: 'i-1' }, await it.context());
    const { expires } = it.orders[0] ?? assert.fail();
    assert.ok(expires > NOW + 60_000 && expires <= NOW + 120_000);
  });

  it('expire sooner if they can take a vote away', async () => {
    const suspicion = { instanceId: 'i-1', symptom: 'engine-down', since: 5, restartedAt: 7 };
    for (const [document, action] of [
      ['engine-restart', { kind: 'restartEngine', reason: '', instanceId: 'i-1', suspicion }],
      ['engine-stop', { kind: 'stopEngine', reason: '', instanceId: 'i-1', nodeId: 'n1' }],
      ['node-demote', { kind: 'demoteNode', reason: '', via: 'i-1', nodeId: 'n1' }],
      ['swarm-leave', { kind: 'leaveSwarm', reason: '', instanceId: 'i-1', logicalId: '10.42.0.10' }],
    ] as const) {
      const it = await actor({ script: () => finished(15, 'everswarm: 15 too late') });
      const outcome = await performAction(action, await it.context());
      assert.deepEqual(outcome.ok ? '' : [outcome.code, outcome.retry], ['TooLate', 'soon']);
      const order = it.orders[0] ?? assert.fail();
      assert.deepEqual([order.document, order.instanceIds], [document, ['i-1']]);
      assert.ok(order.expires > NOW && order.expires <= NOW + 20_000);
    }
  });

  it('restart an engine only after the restart is recorded', async () => {
    const suspicion = { instanceId: 'i-1', symptom: 'engine-down', since: 5, restartedAt: 7 };
    const it = await actor({ script: () => ({ kind: 'offline', reason: 'gone' }) });
    const context = await it.context();
    assert.ok(!(await performAction({ kind: 'restartEngine', reason: '', instanceId: 'i-1', suspicion }, context)).ok);
    assert.deepEqual((await it.context()).records.suspicions.get('i-1'), suspicion);
    assert.ok((await performAction({ kind: 'absolve', reason: '', instanceId: 'i-1' }, context)).ok);
    assert.equal((await it.context()).records.suspicions.size, 0);
  });

  it('keeps operations apart from suspicions', async () => {
    const suspicion = { instanceId: 'i-1', symptom: 'engine-down', since: 5, restartedAt: 7 };
    const operation = { kind: 'rolling', instanceId: 'i-1', since: 6 } as const;
    const it = await actor();
    const context = await it.context();
    await performAction({ kind: 'beginOperation', reason: '', operation }, context);
    await performAction({ kind: 'suspect', reason: '', suspicion }, context);
    assert.deepEqual((await it.context()).records.operations.get('i-1'), operation);
    await performAction({ kind: 'endOperation', reason: '', instanceId: 'i-1' }, context);
    const { records } = await it.context();
    assert.deepEqual([records.operations.size, records.suspicions.get('i-1')], [0, suspicion]);
  });

  it('remembers since when a volume is missing, until EC2 lists it again', async () => {
    const missing = { logicalId: '10.42.0.10', since: 6 };
    const it = await actor();
    const context = await it.context();
    await performAction({ kind: 'recordMissingVolume', reason: '', missing }, context);
    assert.deepEqual((await it.context()).records.missingVolumes.get('10.42.0.10'), missing);
    await performAction({ kind: 'forgetMissingVolume', reason: '', logicalId: '10.42.0.10' }, context);
    assert.equal((await it.context()).records.missingVolumes.size, 0);
  });
});

describe('initialising the Swarm', () => {
  const claim = (seed: string): Action => ({ kind: 'claimGenesis', reason: '', seed });
  const init = (logicalId: string): Action => ({ kind: 'initSwarm', reason: '', instanceId: 'i-1', logicalId });
  const record = (clusterId: string): Action => ({ kind: 'recordGenesis', reason: '', seed: 'a', clusterId });

  it('happens only on the chosen manager, and only once', async () => {
    const it = await actor();
    const act = async (action: Action) => {
      const outcome = await performAction(action, await it.context());
      return outcome.ok ? 'done' : outcome.code;
    };
    assert.equal(await act(init('a')), 'NotTheSeed');
    assert.equal(await act(claim('a')), 'done');
    assert.equal(await act(claim('b')), 'GenesisClaimed');
    assert.equal(await act(init('b')), 'NotTheSeed');
    assert.equal(await act(init('a')), 'done');
    const { genesis } = (await it.context()).records;
    assert.deepEqual([genesis?.seed, genesis?.begunOn], ['a', 'i-1'], 'recorded before the command');
    assert.equal(await act(record('swarm-1')), 'done');
    assert.equal(await act(record('swarm-2')), 'OtherSwarm');
    assert.equal(await act(init('a')), 'RefusedForSafety');
    assert.equal(it.orders.length, 1);
    assert.equal(it.orders[0]?.parameters['mask'], '22');
  });

  it('is not forgotten if the same manager is chosen again by an older plan', async () => {
    const it = await actor();
    assert.ok((await performAction(claim('a'), await it.context())).ok);
    const older = await it.context();
    assert.ok((await performAction(init('a'), older)).ok);
    assert.ok((await performAction(claim('a'), older)).ok);
    assert.equal((await it.context()).records.genesis?.begunOn, 'i-1');
  });
});

describe('the id of a command', () => {
  it('differs between commands, and between passes that decide the same', async () => {
    const it = await actor();
    const demote = (nodeId: string): Action => ({ kind: 'demoteNode', reason: '', nodeId, via: 'i-1' });
    for (const nodeId of ['n1', 'n2']) await performAction(demote(nodeId), await it.context());
    await it.clock.advance(1);
    await performAction(demote('n1'), await it.context());
    assert.equal(new Set(it.commandIds).size, 3);
    for (const id of it.commandIds) assert.match(id, /^[0-9a-f]{16}$/);
  });
});
