import { type EC2Client, TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import { DeploymentError } from '../../../../aws/deployment-error.ts';
import {
  errorMessage,
  hasTerminationProtection,
  isBusyResource,
  isNotFound,
  isThrottle,
  isTransient,
} from '../../../../aws/errors.ts';
import type { InstanceSeen } from '../../../../cluster/seen/observation.ts';

/** How many instances one request terminates. EC2 accepts 1,000, but one bad ID fails the whole request. */
const IDS_PER_CALL = 50;

/** The instances that are not terminated yet. */
export function notTerminated(instances: readonly InstanceSeen[]): readonly InstanceSeen[] {
  return instances.filter(({ state }) => state !== 'terminated');
}

/**
 * Requests the termination of instances. Ignores errors about instances that are gone or busy, and temporary ones,
 * because the caller checks again later.
 * @throws DeploymentError if a person has protected one of the instances, because waiting would not help
 */
export async function requestTermination(ec2: EC2Client, instances: readonly InstanceSeen[]): Promise<void> {
  const ids = instances.filter(({ state }) => state !== 'shutting-down').map(({ id }) => id);
  for (let from = 0; from < ids.length; from += IDS_PER_CALL) {
    try {
      await ec2.send(new TerminateInstancesCommand({ InstanceIds: ids.slice(from, from + IDS_PER_CALL) }));
    } catch (error) {
      if (hasTerminationProtection(error)) throw createProtectedInstanceError(error);
      if (!isNotFound(error) && !isBusyResource(error) && !isThrottle(error) && !isTransient(error)) throw error;
    }
  }
}

/** Quotes EC2's message, because only that message says which instance is protected. */
function createProtectedInstanceError(refusal: unknown): DeploymentError {
  return new DeploymentError(
    'InstanceProtected',
    'the cluster was not removed, because somebody has protected one of its machines from termination. If nobody ' +
      'needs that machine, run `aws ec2 modify-instance-attribute --no-disable-api-termination --instance-id ID`, ' +
      `and delete the stack again. EC2 says: ${errorMessage(refusal)}`,
  );
}
