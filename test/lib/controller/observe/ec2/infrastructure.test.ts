import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import type { DescribeInstancesResult, Instance } from '@aws-sdk/client-ec2';
import { createVirtualClock } from '../../../../../lab/sim/clock.ts';
import { ObservationError } from '../../../../../lib/aws/calls/observation-error.ts';
import type { CommandOutcome } from '../../../../../lib/aws/ssm/run-command.ts';
import { observeInfrastructure } from '../../../../../lib/controller/observe/ec2/infrastructure.ts';
import { probeMachines } from '../../../../../lib/controller/observe/probe.ts';
import { awsError, fakeEc2, fakeSsm } from '../../../../support/fake-aws.ts';

const running: Instance = {
  InstanceId: 'i-1',
  State: { Name: 'running' },
  Placement: { AvailabilityZone: 'eu-central-1a' },
  SubnetId: 'subnet-1',
  PrivateIpAddress: '10.0.0.10',
  LaunchTime: new Date(1000),
  BlockDeviceMappings: [{ Ebs: { VolumeId: 'vol-root' } }],
  StateTransitionReason: 'User initiated (1970-01-01 00:00:09 GMT)',
  IamInstanceProfile: { Arn: 'arn:aws-cn:iam::123456789012:instance-profile/everswarm/demo/managers/x' },
  ClientToken: '3_0123456789ab_10.0.0.10_00',
  // Everyone with `ec2:CreateTags` can change these.
  Tags: [
    { Key: 'everswarm:cluster', Value: 'demo' },
    { Key: 'everswarm:group', Value: 'workers' },
    { Key: 'everswarm:logical-id', Value: '10.0.1.10' },
    { Key: 'everswarm:config-hash', Value: 'another' },
  ],
};
const gone: Instance = {
  InstanceId: 'i-0',
  State: { Name: 'terminated' },
  Placement: { AvailabilityZone: 'eu-central-1a' },
  LaunchTime: new Date(500),
  Tags: [{ Key: 'everswarm:cluster', Value: 'demo' }],
};
const TAGGED = { Name: 'tag:everswarm:cluster', Values: ['demo'] };
const LAUNCHED = { Name: 'iam-instance-profile.arn', Values: ['*:instance-profile/everswarm/demo/*/*'] };

const IMPAIRED = {
  InstanceId: 'i-1',
  SystemStatus: { Status: 'ok' as const },
  InstanceStatus: { Status: 'impaired' as const, Details: [{ ImpairedSince: new Date(3000) }] },
};

const profile = (name: string) => `arn:aws:iam::123456789012:instance-profile/${name}`;

function observe(options: {
  readonly instances?: readonly DescribeInstancesResult[];
  /** The instances that EC2 finds by their profile. @default the same */
  readonly launched?: readonly Instance[];
  readonly broken?: string;
  readonly agents?: () => string[];
}) {
  const pages = options.instances ?? [
    { Reservations: [{ Instances: [running] }], NextToken: '1' },
    { Reservations: [{ Instances: [gone] }] },
  ];
  const calls: string[] = [];
  const ec2 = fakeEc2((command, input) => {
    calls.push(command);
    if (command === 'DescribeInstanceStatusCommand') {
      assert.deepEqual('InstanceIds' in input && input.InstanceIds, ['i-1']);
      return { InstanceStatuses: [IMPAIRED], $metadata: {} };
    }
    if (command === options.broken) throw awsError('RequestLimitExceeded', 503);
    const byProfile = isDeepStrictEqual('Filters' in input && input.Filters, [LAUNCHED]);
    if (!byProfile) assert.deepEqual('Filters' in input && input.Filters, [TAGGED]);
    switch (command) {
      case 'DescribeInstancesCommand':
        if (byProfile && options.launched)
          return { Reservations: [{ Instances: [...options.launched] }], $metadata: {} };
        return { ...pages['NextToken' in input && input.NextToken ? Number(input.NextToken) : 0], $metadata: {} };
      case 'DescribeNetworkInterfacesCommand':
        return {
          NetworkInterfaces: [
            {
              NetworkInterfaceId: 'eni-1',
              PrivateIpAddress: '10.0.0.10',
              SubnetId: 'subnet-1',
              AvailabilityZone: 'eu-central-1a',
              Status: 'in-use' as const,
              Attachment: { InstanceId: 'i-1' },
              TagSet: [{ Key: 'everswarm:logical-id', Value: '10.0.0.10' }],
            },
          ],
          $metadata: {},
        };
      default:
        return {
          Volumes: [
            {
              VolumeId: 'vol-1',
              CreateTime: new Date(2000),
              AvailabilityZone: 'eu-central-1a',
              State: 'in-use' as const,
              Attachments: [
                { InstanceId: 'i-0', State: 'detached' as const },
                { InstanceId: 'i-1', State: 'attached' as const },
              ],
            },
          ],
          $metadata: {},
        };
    }
  });
  const ssm = fakeSsm((command) => {
    calls.push(command);
    const online = options.agents?.() ?? ['i-1'];
    return {
      InstanceInformationList: online.map((id) => ({ InstanceId: id, PingStatus: 'Online' as const })),
      $metadata: {},
    };
  });
  return {
    calls,
    result: observeInfrastructure({ ec2, ssm, clock: createVirtualClock(42), cluster: 'demo' }),
  };
}

describe('observation', () => {
  it('knows why EC2 ended an instance, unless it is new or somebody terminated it', async () => {
    const ended = (Code: string, Message: string) => ({ ...gone, InstanceId: Code, StateReason: { Code, Message } });
    const Instances = [
      ended('Client.InternalError', 'Client.InternalError: Client error on launch'),
      ended('Server.SpotInstanceTermination', 'Spot instance termination'),
      ended('Client.UserInitiatedShutdown', 'Client.UserInitiatedShutdown: User initiated shutdown'),
      ended('pending', 'pending'),
    ];
    const { instances } = await observe({ instances: [{ Reservations: [{ Instances }] }] }).result;
    assert.deepEqual(
      instances.map((one) => one.ended),
      [
        'Client.InternalError: Client error on launch',
        'Server.SpotInstanceTermination: Spot instance termination',
        undefined,
        undefined,
      ],
    );
  });

  it('reads all pages of instances, the interfaces, the volumes and the agents', async () => {
    const { result } = observe({});
    const { at, instances, interfaces, volumes, agentsOnline, statusChecks, probes } = await result;
    assert.equal(at, 42);
    assert.equal(probes, undefined);
    assert.deepEqual(instances, [
      {
        id: 'i-1',
        state: 'running',
        group: 'managers',
        logicalId: '10.0.0.10',
        generation: 3,
        configHash: '0123456789ab',
        zone: 'eu-central-1a',
        subnetId: 'subnet-1',
        privateIp: '10.0.0.10',
        launchedAt: 1000,
        endedAt: 9_000,
      },
      {
        id: 'i-0',
        state: 'terminated',
        group: undefined,
        logicalId: undefined,
        generation: undefined,
        configHash: undefined,
        zone: 'eu-central-1a',
        subnetId: undefined,
        privateIp: undefined,
        launchedAt: 500,
        endedAt: undefined,
      },
    ]);
    assert.equal(interfaces[0]?.attachedTo, 'i-1');
    assert.deepEqual([volumes[0]?.attachedTo, volumes[0]?.attachment], ['i-1', 'attached']);
    assert.deepEqual(agentsOnline, { seen: true, value: new Set(['i-1']) });
    assert.equal(statusChecks?.get('i-1')?.unreachableSince, 3000);
  });

  it('asks for no agents if no instance runs', async () => {
    const { result, calls } = observe({ instances: [{}] });
    assert.deepEqual((await result).agentsOnline, { seen: true, value: new Set() });
    assert.equal(calls.length, 4);
  });

  it("reports instances with only the cluster's tag as strangers", async () => {
    const { IamInstanceProfile: _, ...naked } = running;
    const others = [
      { ...naked, InstanceId: 'i-2' },
      { ...running, InstanceId: 'i-3', IamInstanceProfile: { Arn: profile('demo-2/managers/x') } },
      { ...running, InstanceId: 'i-4', IamInstanceProfile: { Arn: profile('web/demo/managers/x') } },
      { ...running, InstanceId: 'i-5', IamInstanceProfile: { Arn: profile('everswarm/demo/x') } },
    ];
    const { result } = observe({ instances: [{ Reservations: [{ Instances: [running, ...others] }] }], launched: [] });
    const { instances, strangers } = await result;
    assert.deepEqual(
      instances.map(({ id }) => id),
      ['i-1'],
    );
    assert.deepEqual(
      strangers?.map(({ id, claims }) => [id, claims]),
      others.map(({ InstanceId }) => [InstanceId, '10.0.1.10']),
    );
  });

  it('recognises a machine that has lost its profile in its shutdown, but no stranger that shuts down', async () => {
    const { IamInstanceProfile: _, ...ending } = { ...running, State: { Name: 'shutting-down' as const } };
    const Instances = [
      ending,
      { ...ending, InstanceId: 'i-2', ClientToken: 'terraform-1' },
      { ...ending, InstanceId: 'i-3', IamInstanceProfile: { Arn: profile('everswarm/other/managers/x') } },
    ];
    const { instances, strangers } = await observe({ instances: [{ Reservations: [{ Instances }] }], launched: [] })
      .result;
    assert.deepEqual(
      instances.map(({ id, lostProfile }) => [id, lostProfile]),
      [['i-1', true]],
    );
    assert.deepEqual(
      strangers?.map(({ id }) => id),
      ['i-2', 'i-3'],
    );
  });

  it('finds and identifies a machine without tags', async () => {
    const { Tags: _, ...untagged } = running;
    const { instances, strangers } = await observe({ instances: [{}], launched: [untagged] }).result;
    assert.deepEqual(strangers, []);
    const [{ logicalId, group, generation, untagged: bare } = assert.fail()] = instances;
    assert.deepEqual([logicalId, group, generation, bare], ['10.0.0.10', 'managers', 3, true]);
  });

  it('treats agents as unknown, not as offline, if their request fails', async () => {
    const { result } = observe({
      agents: () => {
        throw awsError('ThrottlingException');
      },
    });
    const { agentsOnline } = await result;
    assert.ok(!agentsOnline.seen);
    assert.match(agentsOnline.reason, /ThrottlingException/);
  });

  for (const broken of ['DescribeInstances', 'DescribeNetworkInterfaces', 'DescribeVolumes']) {
    it(`throws if ${broken} fails`, async () => {
      await assert.rejects(observe({ broken: `${broken}Command` }).result, (error: unknown) => {
        assert.ok(error instanceof ObservationError);
        assert.equal(error.call, broken);
        assert.equal(error.code, 'RequestLimitExceeded');
        return true;
      });
    });
  }

  it('throws if an instance has no id', async () => {
    const { InstanceId: _, ...nameless } = running;
    const { result } = observe({ instances: [{ Reservations: [{ Instances: [nameless] }] }] });
    await assert.rejects(result, { code: 'IncompleteAnswer' });
  });

  it('takes an instance in a state that it does not know for neither running nor gone', async () => {
    const { result } = observe({ instances: [{ Reservations: [{ Instances: [{ ...running, State: {} }] }] }] });
    assert.deepEqual(
      (await result).instances.map(({ state }) => state),
      ['unknown'],
    );
  });
});

describe('probing', () => {
  it('says why a machine is silent', async () => {
    const finished = (exitCode: number, stdout: string): CommandOutcome => ({
      kind: 'finished',
      exitCode,
      stdout,
      stderr: 'why',
    });
    const outcomes = new Map<string, CommandOutcome>([
      ['i-a', { kind: 'offline', reason: 'r' }],
      ['i-b', { kind: 'timeout', reason: 'r' }],
      ['i-c', { kind: 'failed', code: 'X', reason: 'r' }],
      ['i-d', finished(1, '')],
      ['i-e', finished(0, 'binary\0')],
    ]);
    const probes = await probeMachines({ runner: { run: async () => outcomes }, instanceIds: [...outcomes.keys()] });
    assert.deepEqual(
      [...probes.values()].map((probe) => probe.kind === 'silent' && probe.why),
      ['offline', 'timeout', 'failed', 'failed', 'garbled'],
    );
  });
});
