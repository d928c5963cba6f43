import assert from 'node:assert/strict';
import type { ResourceStatus, StackResourceSummary, StackStatus } from '@aws-sdk/client-cloudformation';
import type {
  _InstanceType,
  Image,
  Instance,
  InstanceStateName,
  NetworkInterface,
  Subnet,
  Volume,
} from '@aws-sdk/client-ec2';
import { createVirtualClock } from '../../../../../lab/sim/clock.ts';
import type { ClusterStatus } from '../../../../../lib/aws/store/status.ts';
import type { Store } from '../../../../../lib/aws/store/store.ts';
import { launchToken } from '../../../../../lib/base/launch-token.ts';
import { profilePath, TAG } from '../../../../../lib/base/names.ts';
import { textHash } from '../../../../../lib/base/text/text-hash.ts';
import type { ResourceOutcome } from '../../../../../lib/infra/custom-resources/cloudformation/answer.ts';
import {
  type ClusterInvocation,
  handleRequest,
} from '../../../../../lib/infra/custom-resources/cluster/handle-cluster.ts';
import type { RequestTools } from '../../../../../lib/infra/custom-resources/cluster/verify-request.ts';
import {
  awsError,
  emptyEc2In,
  fakeBalancer,
  fakeCloudFormation,
  fakeEc2,
  fakeLambda,
  fakeSsm,
} from '../../../../support/fake-aws.ts';
import { createMemoryStore } from '../../../../support/memory-store.ts';
import { MemoryTable } from '../../../../support/memory-table/table.ts';
import { ANSWERS, request, resource, STACK } from './requests.ts';

export const ARM_PARAMETER = '/aws/service/ecs/optimized-ami/amazon-linux-2023/arm64/recommended/image_id';
/** Fakes of AWS, a store and a clock for a deployment, and of CloudFormation, which sends the requests. */
export function createWorld() {
  const clock = createVirtualClock(1_790_000_000_000);
  const table = new MemoryTable();
  const store: Store = createMemoryStore({ clock, table, cluster: 'demo' });
  const calls: { command: string; input: object }[] = [];
  const answers: { url: string; body: Record<string, unknown> }[] = [];
  const instances = new Map<string, Instance>();
  const interfaces: NetworkInterface[] = [];
  const volumes: Volume[] = [];
  const parameters = new Map([[ARM_PARAMETER, 'ami-0a']]);
  const images = new Map<string, Image>([
    ['ami-0a', image('ami-0a')],
    ['ami-0b', image('ami-0b')],
  ]);
  const subnets = new Map<string, Subnet>(
    [...'abc'].map((letter, index) => [
      `subnet-${index}`,
      { SubnetId: `subnet-${index}`, AvailabilityZone: `us-east-1${letter}`, CidrBlock: `10.42.${index}.0/24` },
    ]),
  );
  /** Zones without any instance type. */
  const withoutType = new Set<string>();
  /** Called before each answer. They can change the world or throw an AWS error. */
  const faults: ((command: string) => void)[] = [];
  const statuses: number[] = [];

  const record = (command: string, input: object) => {
    calls.push({ command, input });
    for (const fault of faults) fault(command);
  };
  const ec2 = fakeEc2((command, input) => {
    record(command, input);
    if (command === 'DescribeInstancesCommand') {
      const found = [...instances.values()].filter(({ State }) => State?.Name !== 'terminated');
      return { $metadata: {}, Reservations: [{ Instances: found }] };
    }
    if (command === 'DescribeIamInstanceProfileAssociationsCommand') {
      const IamInstanceProfileAssociations = [...instances.values()].map(({ InstanceId, IamInstanceProfile }) => ({
        AssociationId: `iip-assoc-${InstanceId}`,
        InstanceId,
        IamInstanceProfile,
      }));
      return { $metadata: {}, IamInstanceProfileAssociations };
    }
    if (command === 'ReplaceIamInstanceProfileAssociationCommand') return { $metadata: {} };
    if (command === 'DescribeNetworkInterfacesCommand') return { $metadata: {}, NetworkInterfaces: interfaces };
    if (command === 'DescribeSubnetsCommand') return { $metadata: {}, Subnets: [...subnets.values()] };
    if (command === 'DescribeVolumesCommand') return { $metadata: {}, Volumes: volumes };
    if (command === 'CreateTagsCommand' && 'Tags' in input) {
      const { Resources = [], Tags = [] } = input;
      for (const { VolumeId = '', Tags: has } of volumes) if (Resources.includes(VolumeId)) has?.push(...Tags);
      return { $metadata: {} };
    }
    if (command === 'TerminateInstancesCommand' && 'InstanceIds' in input) {
      for (const id of input.InstanceIds ?? []) {
        instances.set(id, { ...instances.get(id), State: { Name: 'shutting-down' } });
        void clock.sleep(20_000).then(() => instances.set(id, { ...instances.get(id), State: { Name: 'terminated' } }));
      }
      return { $metadata: {} };
    }
    if (command === 'DescribeImagesCommand' && 'ImageIds' in input) {
      const found = (input.ImageIds ?? []).map((id) => images.get(id));
      if (found.includes(undefined)) throw awsError('InvalidAMIID.NotFound');
      return { $metadata: {}, Images: found.filter((one) => one !== undefined) };
    }
    if (command === 'DescribeInstanceTypeOfferingsCommand' && 'Filters' in input) {
      const zones = ['a', 'b', 'c'].map((letter) => `us-east-1${letter}`).filter((zone) => !withoutType.has(zone));
      const types = input.Filters?.flatMap(({ Values = [] }) => Values) ?? [];
      const offered = zones.flatMap((Location) =>
        types.map((type) => ({ InstanceType: type as _InstanceType, Location })),
      );
      return { $metadata: {}, InstanceTypeOfferings: offered };
    }
    throw new Error(`unexpected: ${command}`);
  });
  const ssm = fakeSsm((command, input) => {
    record(command, input);
    if (command === 'GetParameterCommand' && 'Name' in input) {
      const Value = parameters.get(String(input.Name));
      if (Value === undefined) throw awsError('ParameterNotFound');
      return { $metadata: {}, Parameter: { Value } };
    }
    if (command === 'DeleteParametersCommand') return { $metadata: {} };
    throw new Error(`unexpected: ${command}`);
  });
  /** ARNs of the controller's target groups. */
  const targetGroups = new Set<string>();
  const balancer = fakeBalancer((command, input) => {
    record(command, input);
    const arns = [...targetGroups];
    if (command === 'DescribeTargetGroupsCommand') {
      return {
        $metadata: {},
        TargetGroups: arns.map((TargetGroupArn) => ({ TargetGroupArn, TargetGroupName: 'everswarm-1' })),
      };
    }
    if (command === 'DescribeTagsCommand') {
      const Tags = Object.entries({ [TAG.cluster]: 'demo', [TAG.service]: 's1' }).map(([Key, Value]) => ({
        Key,
        Value,
      }));
      return { $metadata: {}, TagDescriptions: arns.map((ResourceArn) => ({ ResourceArn, Tags })) };
    }
    if (command === 'DeleteTargetGroupCommand' && 'TargetGroupArn' in input) {
      targetGroups.delete(input.TargetGroupArn ?? '');
      return { $metadata: {} };
    }
    throw new Error(`unexpected: ${command}`);
  });
  const lambda = fakeLambda((command, input) => {
    record(command, input);
    return { $metadata: {}, StatusCode: 202 };
  });

  /**
   * The stack as CloudFormation shows it. `serve` marks each request as sent by CloudFormation, unless it is `forged`.
   */
  const resources = new Map<string, StackResourceSummary>();
  const stack = { status: 'CREATE_IN_PROGRESS', updatedAt: clock.now(), specHash: '', resources };
  const cloudformation = fakeCloudFormation((command) => {
    for (const fault of faults) fault(command);
    const Stacks = [
      {
        StackName: 'demo',
        CreationTime: new Date(0),
        LastUpdatedTime: new Date(stack.updatedAt),
        StackStatus: stack.status as StackStatus,
      },
    ];
    if (command === 'DescribeStacksCommand') return { $metadata: {}, Stacks };
    return { $metadata: {}, StackResourceSummaries: [...stack.resources.values()] };
  });
  function markAsSent(event: unknown): void {
    if (typeof event !== 'object' || event === null) return;
    const {
      RequestType: type,
      LogicalResourceId: name,
      PhysicalResourceId: id = '',
      ResourceProperties: given,
    }: Record<string, unknown> = { ...request('Create'), ...event };
    if (typeof type !== 'string' || typeof name !== 'string' || typeof id !== 'string') return;
    const ResourceStatus = `${type.toUpperCase()}_IN_PROGRESS` as ResourceStatus;
    stack.resources.set(name, resource(name, ResourceStatus, id));
    const text: unknown = Object(given).Spec;
    stack.specHash = typeof text === 'string' ? textHash(text) : '';
  }

  let invocations = 0;
  const tools = (): RequestTools => ({
    cluster: 'demo',
    stack: {
      id: STACK,
      get specHash() {
        return stack.specHash;
      },
      cloudformation,
    },
    store,
    ec2,
    ec2In: emptyEc2In,
    ssm,
    balancer,
    lambda,
    reconcileFunction: 'reconcile',
    clock,
    owner: `deployment/${++invocations}`,
  });

  /** Handles a request to its end in virtual time. */
  async function serve(
    event: unknown,
    options: Partial<Pick<ClusterInvocation, 'remaining' | 'makeTools' | 'logs'>> & { forged?: boolean } = {},
  ) {
    if (options.forged !== true) markAsSent(event);
    let result: { outcome: ResourceOutcome } | { error: unknown } | undefined;
    handleRequest({
      event,
      remaining: options.remaining ?? 900_000,
      clock,
      put: async (url, body) => {
        answers.push({ url, body: JSON.parse(body) });
        return statuses.shift() ?? 200;
      },
      answerHosts: ANSWERS,
      logs: options.logs,
      makeTools: options.makeTools ?? tools,
    }).then(
      (outcome) => (result = { outcome }),
      (error: unknown) => (result = { error }),
    );
    await clock.run(() => result !== undefined, 2_000_000);
    if (result === undefined) throw new Error('the request never ended');
    if ('error' in result) throw result.error;
    return result.outcome;
  }

  return {
    clock,
    store,
    table,
    stack,
    tools,
    calls,
    answers,
    instances,
    interfaces,
    volumes,
    targetGroups,
    subnets,
    parameters,
    images,
    withoutType,
    faults,
    statuses,
    serve,
    counted: (command: string) => calls.filter((call) => call.command === command).length,
    addInstance(id: string, state: InstanceStateName = 'running', cluster = 'demo', tags: Record<string, string> = {}) {
      instances.set(id, {
        InstanceId: id,
        State: { Name: state },
        Placement: { AvailabilityZone: 'us-east-1a' },
        LaunchTime: new Date(clock.now()),
        IamInstanceProfile: {
          Arn: `arn:aws:iam::1:instance-profile${profilePath(cluster, tags[TAG.group] ?? 'workers')}x`,
        },
        ClientToken: launchToken(
          { generation: 1, configHash: '0123456789ab', logicalId: tags[TAG.logicalId] },
          '0'.repeat(64),
        ),
        Tags: Object.entries({ [TAG.cluster]: cluster, ...tags }).map(([Key, Value]) => ({ Key, Value })),
      });
    },
  };
}
export type World = ReturnType<typeof createWorld>;

export function image(ImageId: string): Image {
  return {
    ImageId,
    State: 'available',
    Architecture: 'arm64',
    RootDeviceName: '/dev/xvda',
    BlockDeviceMappings: [{ DeviceName: '/dev/xvda', Ebs: { VolumeSize: 30 } }],
  };
}

/** After `after` milliseconds, a pass finds the cluster whole. */
export async function becomeWhole(world: World, specVersion: number, after: number): Promise<void> {
  await look(world, specVersion, after, true);
}

/** Runs a pass with a version of the spec after `after` milliseconds. */
export async function look(
  world: World,
  specVersion: number,
  after: number,
  whole: boolean,
  held: ClusterStatus['held'] = [],
): Promise<void> {
  // The clock does not move before a request is handled, so don't sleep for 0 ms.
  if (after > 0) await world.clock.sleep(after);
  const acquisition = await world.store.acquire('reconciler');
  if (!acquisition.acquired) throw new Error('the lease is taken');
  const { lease, wanted } = acquisition;
  const at = world.clock.now();
  await world.store.putStatus(lease, { whole, at, fence: lease.fence, specVersion, held, waiting: [] });
  await world.store.release(lease, wanted);
}

/** Why a request failed. */
export function reasonOf(outcome: { status: string; reason?: string }): string {
  assert.equal(outcome.status, 'FAILED');
  return outcome.reason ?? '';
}
