import type { Cluster } from './cluster.ts';
import { findLogicalIdState, type LogicalIdState } from './groups/logical-ids.ts';
import { LIMITS } from './limits.ts';
import type { InstanceSeen } from './seen/observation.ts';
import { until, type WaitReason } from './waits/wait-kinds.ts';

/** An operation that AWS has begun and not finished, on the machine, interface or EBS volume of a fixed IP address. */
export interface AwsDelay {
  readonly what: WaitReason;
  /** What a person can do if the operation takes too long, as a clause. */
  readonly remedy: string;
}

/**
 * Finds the AWS operation that must finish before the machine with a fixed IP address can be launched or used, if any.
 */
export function findAwsDelay(
  addressState: Extract<LogicalIdState, { readonly kind: 'occupied' | 'vacant' }>,
): AwsDelay | undefined {
  return addressState.kind === 'occupied' ? findMachineDelay(addressState) : findLaunchDelay(addressState);
}

function findMachineDelay({ instance, volume }: Extract<LogicalIdState, { kind: 'occupied' }>): AwsDelay | undefined {
  if (instance.state === 'pending')
    return { what: until('namedInstanceStarted', instance.id), remedy: `terminate ${instance.id}` };
  const { id, attachedTo, attachment, state } = volume;
  if (attachedTo === instance.id) {
    if (attachment === 'attached') return undefined;
    const what =
      attachment === 'attaching' ? until('stateVolumeAttached', id) : until('stateVolumeDetached', id, attachedTo);
    return { what, remedy: `the controller replaces ${instance.id} as soon as the rollout rules allow` };
  }
  if (attachedTo !== undefined) {
    const command = (option: string) => `"aws ec2 detach-volume ${option}--volume-id ${id}"`;
    const remedy =
      attachment === 'attached'
        ? `run ${command('')}`
        : `stop ${attachedTo}; only if it is stopped or terminated, run ${command('--force ')}`;
    return { what: until('stateVolumeDetached', id, attachedTo), remedy };
  }
  return state === 'available' ? undefined : describeVolumeCreationDelay(id);
}

function findLaunchDelay({
  machines,
  networkInterface,
  volume,
}: Extract<LogicalIdState, { kind: 'vacant' }>): AwsDelay | undefined {
  const leaving = machines.find(({ state }) => state === 'stopping' || state === 'shutting-down');
  if (leaving !== undefined) return describeShutdownDelay(leaving.id);
  const { id, status, attachedTo } = networkInterface;
  if (status !== 'available') {
    const what = until('interfaceFree', id, attachedTo === undefined ? status : `attached to ${attachedTo}`);
    return { what, remedy: 'detach it; if EC2 refuses that, declare another address instead' };
  }
  return volume.state === 'creating' ? describeVolumeCreationDelay(volume.id) : undefined;
}

export function describeShutdownDelay(instanceId: string): AwsDelay {
  const remedy = `run "aws ec2 terminate-instances --force --instance-ids ${instanceId}"`;
  return { what: until('instanceShutDown', instanceId), remedy };
}

function describeVolumeCreationDelay(volumeId: string): AwsDelay {
  return { what: until('stateVolumeCreated', volumeId), remedy: 'check AWS Health for problems with EBS' };
}

/** True if attaching or detaching a running machine's EBS volume hangs. Only replacing the machine frees the volume. */
export function hasStuckStateVolume(cluster: Cluster, instance: InstanceSeen): boolean {
  const { logicalId } = instance;
  if (logicalId === undefined || instance.state !== 'running') return false;
  const addressState = findLogicalIdState(cluster, logicalId);
  if (addressState.kind !== 'occupied' || addressState.volume.attachedTo !== instance.id) return false;
  const delay = findAwsDelay(addressState);
  return delay !== undefined && cluster.now - cluster.waitingSince(delay.what, logicalId) >= LIMITS.stuck;
}
