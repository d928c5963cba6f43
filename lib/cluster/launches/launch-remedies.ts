import { isCapacityCode, isTypeCapacityCode } from '../../base/capacity-codes.ts';
import { LIMITS } from '../limits.ts';
import { allowKeyRemedy } from './ebs-key.ts';

const KEY_REMEDY =
  `the controller probably may not use the account's key for EBS: ${allowKeyRemedy()}; ` +
  'if you have set that or volumeKey, see "everswarm docs held-ebs-key"';

/**
 * What a person must change before EC2 can launch a machine, by EC2's error code or by the state reason with which EC2
 * terminated the instance. Quotas are handled in `findManualRemedy`, and other causes may be transient.
 * Sources: https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html and API_StateReason.html there.
 */
const REMEDIES: Readonly<Record<string, string>> = {
  Blocked: 'AWS has blocked the account; ask AWS Support',
  'Client.InternalError': KEY_REMEDY,
  'Client.InvalidKMSKey.InvalidState': KEY_REMEDY,
  'Client.InvalidSnapshot.NotFound': 'declare another ami',
  // EC2's answer on AWS's free plan: "The specified instance type is not eligible for Free Tier".
  InvalidParameterCombination: "declare another instanceType; on AWS's free plan, you can also upgrade the account",
  OptInRequired: 'finish the registration of the AWS account, or subscribe to the image in AWS Marketplace',
  UnauthorizedOperation: 'a policy forbids the launch, perhaps one of your organization; CloudTrail names it',
  Unsupported: 'the zone does not have this instance type; declare another instanceType',
  VcpuLimitExceeded: 'raise the vCPU quota of On-Demand instances in Service Quotas, or declare fewer machines',
};

/** Explanations for transient launch errors, by EC2's error code. */
const EXPLANATIONS: Readonly<Record<string, string>> = {
  PendingVerification: 'AWS checks new accounts and Regions, mostly for some minutes, and for four hours at most',
};

const MORE_TYPES = `add other types to the group's fallbackTypes in swarm.yaml, and run "everswarm cluster apply"`;

/** True if only a person can fix the cause of a failed launch. `cause` begins with EC2's error code and a colon. */
export function doesLaunchNeedPerson(cause: string | undefined): cause is string {
  return cause !== undefined && findManualRemedy(parseLaunchErrorCode(cause)) !== undefined;
}

/** True if a launch error concerns the whole account, so that a launch in another zone would meet the error too. */
export function isAccountLaunchError(cause: string): boolean {
  const code = parseLaunchErrorCode(cause);
  return code === 'PendingVerification' || (code !== 'Unsupported' && doesLaunchNeedPerson(cause));
}

/** True if a launch error ends by itself and the launch has cost nothing. `cause` begins with EC2's error code. */
export function isTransientLaunchError(cause: string | undefined): boolean {
  const code = parseLaunchErrorCode(cause ?? '');
  return isCapacityCode(code) || Object.hasOwn(EXPLANATIONS, code);
}

/**
 * Adds one to the count of failed launches in a row. Transient failures are only counted up to a limit, so that they
 * never make the controller wait for hours.
 */
export function countLaunchFailure(failures: number, isTransient: boolean): number {
  return isTransient ? Math.max(failures, Math.min(failures + 1, LIMITS.passingFailures)) : failures + 1;
}

/** What a person can do about an error code of EC2, as a clause. `undefined` if only time helps. */
export function findLaunchRemedy(code: string): string | undefined {
  return isTypeCapacityCode(code) ? MORE_TYPES : findManualRemedy(code);
}

/** Appends what to do to the cause of a failed launch. */
export function addLaunchRemedy(cause: string, code = parseLaunchErrorCode(cause)): string {
  const remedy = findLaunchRemedy(code) ?? EXPLANATIONS[code];
  return remedy === undefined ? cause : `${cause.replace(/\.$/, '')}; ${remedy}`;
}

export function parseLaunchErrorCode(cause: string): string {
  return cause.split(':')[0] ?? '';
}

function findManualRemedy(code: string): string | undefined {
  const isQuota = code.endsWith('LimitExceeded');
  return REMEDIES[code] ?? (isQuota ? 'raise this quota in Service Quotas, or declare less' : undefined);
}
