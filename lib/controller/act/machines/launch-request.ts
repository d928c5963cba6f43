import { createHash } from 'node:crypto';
import type { _InstanceType, BlockDeviceMapping, RunInstancesCommandInput, VolumeType } from '@aws-sdk/client-ec2';
import { renderBoot } from '../../../aws/boot/boot.ts';
import { encodeUserData } from '../../../aws/boot/user-data.ts';
import { EverswarmError } from '../../../base/errors.ts';
import { launchToken } from '../../../base/launch-token.ts';
import { TAG } from '../../../base/names.ts';
import type { LaunchRequest } from '../../../cluster/records.ts';
import { configHash } from '../../../spec/groups/config-hash.ts';
import { provisionedIops } from '../../../spec/groups/provisioned-iops.ts';
import type { CommittedSpec } from '../../../spec/spec.ts';
import type { LaunchAction } from '../../plan/action.ts';

/**
 * The cluster's stored settings lack something that a launch needs, because they were stored for another deployment.
 */
export class LaunchRequestError extends EverswarmError {
  readonly code = 'IncompleteSpec';
  constructor(group: string, missing: string) {
    super(`group "${group}" has no ${missing} in the cluster's stored configuration. Run \`npx cdk deploy\`.`);
    this.name = 'LaunchRequestError';
  }
}

/**
 * Builds the complete request to launch machines. The controller stores the request before sending it, and repeats it
 * exactly as stored.
 * @param committed the cluster's stored settings, with the group configured as in the action's version
 * @param diskNames the volume names that a manager reserves if its EBS volume was restored from a snapshot
 * @throws LaunchRequestError, BootScriptError
 */
export function buildLaunchRequest(
  committed: CommittedSpec,
  action: LaunchAction,
  diskNames: readonly string[] = [],
): LaunchRequest {
  const { spec, deployment, images } = committed;
  const group = requireSpecPart(spec.groups, action.group, action.group, 'declaration');
  const image = requireSpecPart(images, action.group, action.group, 'pinned image');
  const launchTemplate = requireSpecPart(deployment.launchTemplates, action.group, action.group, 'launch template');
  const hash = configHash(group, image, action.group);
  const tags: Record<string, string> = {
    [TAG.cluster]: spec.cluster,
    [TAG.group]: action.group,
    [TAG.configHash]: hash,
  };
  const logicalId = action.order.kind === 'interface' ? action.order.logicalId : undefined;
  const shared = {
    clientToken: launchToken(
      { generation: action.generation, configHash: hash, logicalId },
      hashLaunchIdentity(spec.cluster, launchTemplate.id, action.slot, action.generation),
    ),
    launchTemplate: { id: launchTemplate.id, version: launchTemplate.version },
    imageId: image.imageId,
    instanceType: action.fallback?.instanceType ?? group.instanceType,
  };
  const key = deployment.volumeKeyArn === undefined ? {} : { keyArn: deployment.volumeKeyArn };
  const { order } = action;
  switch (order.kind) {
    case 'interface': {
      const { volumeId, volumeHistory } = order;
      const volume = { volumeId, ...(volumeHistory !== undefined && { volumeHistory }) };
      const reserved = volumeHistory === 'snapshot' ? diskNames : [];
      return {
        ...shared,
        userData: renderBoot({ committed, group: action.group, logicalId: order.logicalId, reserved, ...volume }),
        count: 1,
        placement: { kind: 'interface', interfaceId: order.interfaceId, ...volume },
        // The machine's state is on a separate EBS volume, so the AMI's size is enough. The root volume is listed only
        // to encrypt it, because the AMIs are not encrypted.
        rootVolume: { deviceName: image.rootDeviceName, sizeGiB: image.rootSizeGiB, type: 'gp3', ...key },
        tags: { ...tags, [TAG.logicalId]: order.logicalId, Name: `${spec.cluster}-${action.group}-${order.logicalId}` },
      };
    }
    case 'subnet':
      return {
        ...shared,
        userData: renderBoot({ committed, group: action.group }),
        count: order.count,
        placement: { kind: 'subnet', subnetId: order.subnetId },
        rootVolume: {
          deviceName: image.rootDeviceName,
          sizeGiB: group.volume.sizeGiB,
          type: group.volume.type,
          ...key,
        },
        tags: { ...tags, Name: `${spec.cluster}-${action.group}` },
      };
  }
}

/**
 * Hashes what identifies one launch, for EC2's client token. The launch template is included, because a cluster that is
 * deployed again under the same name numbers its launches from 1 again, and must not reuse old client tokens.
 */
function hashLaunchIdentity(...parts: readonly (string | number)[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex');
}

/**
 * Converts a stored launch request into the input of RunInstances. The result depends on nothing else, because EC2
 * refuses a client token if a repeated request differs.
 */
export function toRunInstancesInput(request: LaunchRequest): RunInstancesCommandInput {
  const { rootVolume } = request;
  return {
    ClientToken: request.clientToken,
    LaunchTemplate: { LaunchTemplateId: request.launchTemplate.id, Version: request.launchTemplate.version },
    ImageId: request.imageId,
    // The cast is needed because the SDK's type lists only the instance types that this version of the SDK knows.
    InstanceType: request.instanceType as _InstanceType,
    UserData: encodeUserData(request.userData).toString('base64'),
    // Machines without a fixed IP address may come in smaller numbers if EC2 lacks capacity. Another launch adds the
    // rest.
    MinCount: request.placement.kind === 'interface' ? request.count : 1,
    MaxCount: request.count,
    ...placement(request.placement),
    ...(rootVolume !== undefined && { BlockDeviceMappings: [toBlockDeviceMapping(rootVolume)] }),
    TagSpecifications: [
      {
        ResourceType: 'instance',
        // Sort the tags, because DynamoDB keeps no order of keys, and a repeated request must equal the first.
        Tags: Object.entries(request.tags)
          .sort()
          .map(([Key, Value]) => ({ Key, Value })),
      },
    ],
  };
}

function toBlockDeviceMapping(rootVolume: NonNullable<LaunchRequest['rootVolume']>): BlockDeviceMapping {
  return {
    DeviceName: rootVolume.deviceName,
    Ebs: {
      ...(rootVolume.sizeGiB !== undefined && { VolumeSize: rootVolume.sizeGiB }),
      // Always set the type, because without one EC2 has used `standard`, regardless of the AMI
      // (saltstack/salt#30687).
      VolumeType: rootVolume.type as VolumeType,
      ...provisionedIops(rootVolume),
      // Encryption at launch also works for unencrypted AMIs (EBS User Guide, "Encryption scenarios").
      Encrypted: true,
      ...(rootVolume.keyArn !== undefined && { KmsKeyId: rootVolume.keyArn }),
      DeleteOnTermination: true,
    },
  };
}

function placement(where: LaunchRequest['placement']): Partial<RunInstancesCommandInput> {
  switch (where.kind) {
    case 'interface':
      // The network interface brings its security groups, subnet and IP address, and outlives the instance.
      return {
        NetworkInterfaces: [{ NetworkInterfaceId: where.interfaceId, DeviceIndex: 0, DeleteOnTermination: false }],
      };
    case 'subnet':
      return { SubnetId: where.subnetId };
  }
}

/** Looks up a part of the cluster's stored settings that a launch needs. @throws LaunchRequestError if it is missing */
export function requireSpecPart<T>(
  values: Readonly<Record<string, T>>,
  name: string,
  group: string,
  missing: string,
): T {
  const value = Object.hasOwn(values, name) ? values[name] : undefined;
  if (value === undefined) throw new LaunchRequestError(group, missing);
  return value;
}
