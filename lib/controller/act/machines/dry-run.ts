import { type EC2Client, RunInstancesCommand } from '@aws-sdk/client-ec2';
import {
  errorCode,
  errorMessage,
  isAwsError,
  isBusyResource,
  isCapacity,
  isImageRefused,
  isUnavailable,
} from '../../../aws/errors.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { imageExpiry } from '../../../cluster/groups/image-refresh.ts';
import { hasSuccessor } from '../../../cluster/groups/replacement.ts';
import type { LaunchRequest } from '../../../cluster/records.ts';
import type { LaunchPermission } from '../../../cluster/seen/impact-seen.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';
import { findAttachment } from '../../../cluster/state-volumes/attachment.ts';
import type { LaunchOrder } from '../../plan/action.ts';
import { committedAtVersion } from '../earlier-configuration.ts';
import { buildLaunchRequest, toRunInstancesInput } from './launch-request.ts';

/**
 * The launch fields of a dry run. Real launches are numbered (`generation`) from 1, so none shares its client token.
 */
export const DRY_RUN_LAUNCH = { kind: 'launch', generation: 0, replay: false, failures: 0 } as const;

const QUOTAS = ['VcpuLimitExceeded', 'InstanceLimitExceeded'];

/**
 * Asks EC2 with a dry run whether a machine's successor can launch once the machine is terminated. A policy of the
 * organisation may forbid all launches, an AMI or an instance type.
 * @param freedType the instance type of the machine that is terminated first
 * @returns EC2's refusal, if the real launch would meet that refusal too
 * @throws if EC2 can't answer now
 */
export async function findSuccessorRefusal(
  ec2: EC2Client,
  request: LaunchRequest,
  freedType: string | undefined,
): Promise<Error | undefined> {
  try {
    await ec2.send(new RunInstancesCommand({ ...toRunInstancesInput(request), DryRun: true }));
    return undefined;
  } catch (error) {
    if (!isAwsError(error) || isUnavailable(error)) throw error;
    // A busy network interface is no refusal, because the machine that will be replaced still has it. Capacity changes
    // by the minute, and the real launch also tries the group's fallback types.
    if (errorCode(error) === 'DryRunOperation' || isBusyResource(error) || isCapacity(error)) return undefined;
    // Terminating the present machine frees its share of the quota, which is enough for a machine of the same type.
    const isQuotaFreed = QUOTAS.includes(errorCode(error)) && request.instanceType === freedType;
    return isQuotaFreed ? undefined : error;
  }
}

/**
 * Asks EC2 with a dry run whether it would launch a machine's replacement. Each refusal counts that the real launch
 * would meet too.
 */
export async function trySuccessor(
  ec2: EC2Client,
  cluster: Cluster,
  instance: InstanceSeen,
): Promise<LaunchPermission> {
  const request = buildSuccessorRequest(cluster, instance);
  if (request === undefined) return { kind: 'allowed' };
  try {
    const refusal = await findSuccessorRefusal(ec2, request, instance.instanceType);
    if (refusal === undefined) return { kind: 'allowed' };
    // A refused launch makes the controller replace a withdrawn AMI, unless the group never refreshes its AMI.
    const refreshes = cluster.groups.some(
      (group) => group.name === instance.group && imageExpiry(cluster, group) !== undefined,
    );
    if (isImageRefused(refusal) && refreshes) return { kind: 'allowed' };
    // Cut off the encoded explanation that EC2 appends to a denied permission, because it has some thousand characters.
    const [message = ''] = errorMessage(refusal).split(' Encoded authorization failure message');
    return { kind: 'denied', reason: `${errorCode(refusal)}: ${message}` };
  } catch (error) {
    if (!isAwsError(error)) throw error;
    return { kind: 'unknown' };
  }
}

/** Builds the launch request for a machine's successor. Returns `undefined` if it can't, which other checks report. */
function buildSuccessorRequest(cluster: Cluster, instance: InstanceSeen): LaunchRequest | undefined {
  const group = cluster.groups.find(({ name }) => name === instance.group);
  const order = findPlaceOfSuccessor(cluster, instance);
  if (group === undefined || order === undefined || !hasSuccessor(cluster, group)) return undefined;
  const { name, version } = group;
  const committed = committedAtVersion(version, name, cluster);
  if ('ok' in committed) return undefined;
  return buildLaunchRequest(committed, { ...DRY_RUN_LAUNCH, slot: instance.id, group: name, version, order });
}

function findPlaceOfSuccessor(cluster: Cluster, { logicalId, zone, subnetId }: InstanceSeen): LaunchOrder | undefined {
  if (logicalId === undefined) return subnetId === undefined ? undefined : { kind: 'subnet', zone, subnetId, count: 1 };
  const attachment = findAttachment(cluster, logicalId);
  if (typeof attachment === 'string' || attachment.volume === undefined) return undefined;
  return { kind: 'interface', logicalId, interfaceId: attachment.networkInterface.id, volumeId: attachment.volume.id };
}
