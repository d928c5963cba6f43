import {
  type EC2Client,
  paginateDescribeIamInstanceProfileAssociations,
  ReplaceIamInstanceProfileAssociationCommand,
  type ReplaceIamInstanceProfileAssociationCommandInput,
} from '@aws-sdk/client-ec2';
import { errorCode } from '../../../../aws/errors.ts';
import { groupOfProfile } from '../../../../base/names.ts';
import { MINUTE, SECOND } from '../../../../base/time.ts';
import { retry } from '../../../../base/waiting.ts';
import type { DeploymentTools, TimeLimit } from '../tools.ts';

/** EC2's errors if a machine was terminated or stopped meanwhile. Its successor gets the right profile anyway. */
const ENDED: ReadonlySet<string> = new Set(['IncorrectState', 'InvalidAssociationID.NotFound']);

/**
 * What EC2 answers while it doesn't know the new profile or the function's new permissions. IAM needs some seconds to spread
 * them. Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency
 */
const TOO_EARLY: ReadonlySet<string> = new Set(['InvalidParameterValue', 'UnauthorizedOperation']);
const IAM_PROPAGATION_TIMEOUT = MINUTE;
const PAUSE = 5 * SECOND;

/**
 * Gives machines the instance profile of their group if they have an earlier one. That one was deleted, and CloudFormation
 * has created a new one. A machine keeps pointing to the deleted profile and no longer gets credentials. So its agent
 * can't reach Systems Manager, and the controller can't repair it.
 *
 * @param profiles ARNs by group. A profile of another cluster or group is ignored (Safety 6).
 * @throws AWS's errors
 */
export async function restoreProfiles(
  profiles: Readonly<Record<string, string>>,
  { ec2, cluster, clock }: Pick<DeploymentTools, 'ec2' | 'cluster' | 'clock'>,
  { signal }: Pick<TimeLimit, 'signal'>,
): Promise<void> {
  const profileByGroup = new Map(
    Object.entries(profiles).filter(([group, arn]) => groupOfProfile(arn, cluster) === group),
  );
  const deadline = clock.monotonic() + IAM_PROPAGATION_TIMEOUT;
  const replaceAll = async (): Promise<void> => {
    for (const request of await planReplacements(ec2, cluster, profileByGroup)) await replaceProfile(ec2, request);
  };
  const isTransient = (error: unknown) => TOO_EARLY.has(errorCode(error)) && clock.monotonic() < deadline;
  await retry(replaceAll, { clock, interval: PAUSE, signal, isTransient });
}

/** The EC2 requests that give each machine its group's present instance profile, if the machine has an older one. */
async function planReplacements(
  ec2: EC2Client,
  cluster: string,
  profileByGroup: ReadonlyMap<string, string>,
): Promise<readonly ReplaceIamInstanceProfileAssociationCommandInput[]> {
  const requests: ReplaceIamInstanceProfileAssociationCommandInput[] = [];
  const Filters = [{ Name: 'state', Values: ['associated'] }];
  for await (const page of paginateDescribeIamInstanceProfileAssociations({ client: ec2 }, { Filters })) {
    for (const { AssociationId, IamInstanceProfile } of page.IamInstanceProfileAssociations ?? []) {
      const Arn = profileByGroup.get(groupOfProfile(IamInstanceProfile?.Arn, cluster) ?? '');
      if (Arn === undefined || Arn === IamInstanceProfile?.Arn) continue;
      requests.push({ AssociationId, IamInstanceProfile: { Arn } });
    }
  }
  return requests;
}

async function replaceProfile(
  ec2: EC2Client,
  request: ReplaceIamInstanceProfileAssociationCommandInput,
): Promise<void> {
  try {
    await ec2.send(new ReplaceIamInstanceProfileAssociationCommand(request));
  } catch (error) {
    if (!ENDED.has(errorCode(error))) throw error;
  }
}
