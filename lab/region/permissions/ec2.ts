import { tagsByType } from '../ec2/tags.ts';
import type { Ec2World } from '../ec2/world.ts';
import { Params, parseQuery } from '../wire/query.ts';
import { type Check, type Context, checkWithoutResource, requestTags } from './check.ts';
import { launchChecks, type Profiles } from './ec2-launch.ts';
import { replacementChecks } from './ec2-profiles.ts';
import { conditionKeysOf, type Ec2Type, ec2Arn } from './ec2-resources.ts';
import { tagAtCreation, taggingChecks } from './ec2-tagging.ts';

/** Existing resources that an action names in a parameter. */
interface Named {
  readonly parameter: string;
  readonly type: Ec2Type;
}
/** Resources that an action creates. */
interface Made {
  readonly makes: Ec2Type;
  readonly facts: (params: Params, world: Ec2World) => Context;
}

const on = (parameter: string, type: Ec2Type): Named => ({ parameter, type });
const making = (makes: Ec2Type, facts: Made['facts']): Made => ({ makes, facts });

const INSTANCES = [on('InstanceId', 'instance')];
const ON_ATTACHMENT = [on('VolumeId', 'volume'), on('InstanceId', 'instance')];

/**
 * The resources that IAM checks for each action. The list has the actions that this project's roles need, or that an
 * attacker with their credentials would try. All others are checked without resources, so only `*` allows them. Source:
 * https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazonec2.html
 */
const ACTIONS: Readonly<Record<string, readonly (Named | Made)[]>> = {
  AttachNetworkInterface: [...INSTANCES, on('NetworkInterfaceId', 'network-interface')],
  AttachVolume: ON_ATTACHMENT,
  CreateSnapshot: [on('VolumeId', 'volume'), making('snapshot', snapshotWish)],
  CreateVolume: [on('SnapshotId', 'snapshot'), making('volume', volumeWish)],
  DeleteLaunchTemplate: [on('LaunchTemplateId', 'launch-template')],
  DeleteNetworkInterface: [on('NetworkInterfaceId', 'network-interface')],
  DeleteSecurityGroup: [on('GroupId', 'security-group')],
  DeleteSnapshot: [on('SnapshotId', 'snapshot')],
  DeleteVolume: [on('VolumeId', 'volume')],
  DetachVolume: ON_ATTACHMENT,
  GetConsoleOutput: INSTANCES,
  ModifyInstanceAttribute: INSTANCES,
  ModifyVolume: [on('VolumeId', 'volume')],
  RebootInstances: INSTANCES,
  StartInstances: INSTANCES,
  StopInstances: INSTANCES,
  TerminateInstances: INSTANCES,
  UnlockSnapshot: [on('SnapshotId', 'snapshot')],
};

export function ec2Checks(world: Ec2World, profiles: Profiles, action: string, body: string): readonly Check[] {
  const params = new Params(parseQuery(body));
  if (action === 'RunInstances') return launchChecks(world, profiles, params);
  if (action === 'ReplaceIamInstanceProfileAssociation') return replacementChecks(world, profiles, params);
  if (action === 'CreateTags' || action === 'DeleteTags') return taggingChecks(world, action, params);
  if (action === 'LockSnapshot') return lockChecks(world, params);
  if (action === 'CopySnapshot') return copyChecks(world, params);
  const parts = ACTIONS[action];
  if (parts === undefined) return [checkWithoutResource(`ec2:${action}`)];
  return parts.flatMap((part) =>
    'makes' in part ? madeChecks(world, action, part, params) : namedChecks(world, action, part, params),
  );
}

function namedChecks(world: Ec2World, action: string, { parameter, type }: Named, params: Params): Check[] {
  const single = params.text(parameter);
  const ids = single === undefined ? params.texts(parameter) : [single];
  return ids.map((id) => {
    const { 'ec2:AvailabilityZone': _, ...withoutZone } = conditionKeysOf(world, type, id);
    // For this action alone, the reference lists no zone among the keys of the volume.
    const context = action === 'CreateSnapshot' ? withoutZone : conditionKeysOf(world, type, id);
    return { action: `ec2:${action}`, resource: ec2Arn(world, type, id), context };
  });
}

function madeChecks(world: Ec2World, action: string, { makes, facts }: Made, params: Params): Check[] {
  const tags = tagsByType(params, [makes]).get(makes) ?? new Map();
  const resource = ec2Arn(world, makes, '*');
  const context = { ...facts(params, world), ...requestTags(tags) };
  const made = { action: `ec2:${action}`, resource, context };
  return tags.size === 0 ? [made] : [made, tagAtCreation(resource, action, context)];
}

function lockChecks(world: Ec2World, params: Params): Check[] {
  const days = params.text('LockDuration');
  return namedChecks(world, 'LockSnapshot', on('SnapshotId', 'snapshot'), params).map((check) => ({
    ...check,
    context: { ...check.context, ...(days !== undefined && { 'ec2:SnapshotLockDuration': days }) },
  }));
}

/** IAM checks the source and the copy. Source: https://docs.aws.amazon.com/ebs/latest/userguide/ebs-copy-snapshot.html */
function copyChecks(world: Ec2World, params: Params): Check[] {
  const from = world.worldIn(params.text('SourceRegion') ?? '') ?? world;
  const copy = making('snapshot', () => ({}));
  return [
    ...namedChecks(from, 'CopySnapshot', on('SourceSnapshotId', 'snapshot'), params),
    ...madeChecks(world, 'CopySnapshot', copy, params),
  ];
}

function snapshotWish(params: Params, world: Ec2World): Context {
  return { 'ec2:ParentVolume': ec2Arn(world, 'volume', params.text('VolumeId') ?? '') };
}

function volumeWish(params: Params, world: Ec2World): Context {
  const [size, type, snapshot] = [params.text('Size'), params.text('VolumeType'), params.text('SnapshotId')];
  return {
    'ec2:AvailabilityZone': params.text('AvailabilityZone') ?? '',
    'ec2:Encrypted': String(params.flag('Encrypted') ?? false),
    'ec2:VolumeType': type ?? 'gp2',
    ...(snapshot !== undefined && { 'ec2:ParentSnapshot': ec2Arn(world, 'snapshot', snapshot) }),
    ...(size !== undefined && { 'ec2:VolumeSize': size }),
  };
}
