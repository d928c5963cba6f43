import {
  DeleteRuleCommand,
  DeleteTargetGroupCommand,
  type ElasticLoadBalancingV2Client,
  paginateDescribeListeners,
  paginateDescribeTargetGroups,
  type TargetGroup,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { DeploymentError } from '../../../../aws/deployment-error.ts';
import { isBusyResource } from '../../../../aws/errors.ts';
import { TARGET_GROUP_PREFIX } from '../../../../base/names.ts';
import { SECOND } from '../../../../base/time.ts';
import { readRules } from '../../../../controller/observe/balancer/rules.ts';
import { readServiceIdsByArn } from '../../../../controller/observe/balancer/tags.ts';
import { ifAvailable } from '../../if-available.ts';
import { pollWithinLimit } from '../poll-within-limit.ts';
import type { DeploymentTools, TimeLimit } from '../tools.ts';
import { ignoreNotFound } from '../unless-gone.ts';

const POLL_INTERVAL = 3 * SECOND;

/**
 * Deletes the rules and target groups that the controller has created. CloudFormation doesn't know them, and AWS keeps the
 * target groups of a deleted load balancer. Finds them by their tags, so it is safe to repeat, also without a load
 * balancer.
 * @throws DeploymentError `AddressesLeft` when the time is up; AWS's own errors when it refuses
 */
export async function removeAddresses(
  { balancer: client, cluster, clock }: Pick<DeploymentTools, 'balancer' | 'cluster' | 'clock'>,
  limit: TimeLimit,
): Promise<void> {
  let groupsInUse: readonly string[] | undefined;
  const tryToRemove = async (): Promise<true | undefined> => {
    // After a "not found" error the attempt is repeated. AWS answers a request for the tags of several target groups
    // with that error if one of them has just been deleted, even if it belonged to another cluster.
    groupsInUse = await ifAvailable(() => ignoreNotFound(() => removeOnce(client, cluster)));
    return groupsInUse?.length === 0 || undefined;
  };
  if (await pollWithinLimit(tryToRemove, { clock, interval: POLL_INTERVAL }, limit)) return;

  const found = groupsInUse === undefined ? 'AWS did not answer' : `still in use: ${groupsInUse.join(', ')}`;
  throw new DeploymentError(
    'AddressesLeft',
    `the load balancer's target groups of cluster "${cluster}" were not deleted in time; ${found}. ` +
      'Delete rules of your own that use them, then try again.',
  );
}

/**
 * Makes one attempt to delete the cluster's rules and target groups. @returns the target groups that are still in use
 */
async function removeOnce(client: ElasticLoadBalancingV2Client, cluster: string): Promise<readonly string[]> {
  const groups: TargetGroup[] = [];
  for await (const { TargetGroups = [] } of paginateDescribeTargetGroups({ client }, {})) {
    groups.push(...TargetGroups.filter(({ TargetGroupName }) => TargetGroupName?.startsWith(TARGET_GROUP_PREFIX)));
  }
  const arns = groups.map(({ TargetGroupArn = '' }) => TargetGroupArn);
  const services = await readServiceIdsByArn(client, cluster, arns);
  const clusterGroups = groups.filter(({ TargetGroupArn = '' }) => services.has(TargetGroupArn));
  // A target group can't be deleted before its rules.
  for (const balancer of new Set(clusterGroups.flatMap(({ LoadBalancerArns = [] }) => LoadBalancerArns))) {
    await ignoreNotFound(() => removeRules(client, cluster, balancer));
  }
  const groupsInUse: string[] = [];
  for (const { TargetGroupArn, TargetGroupName = '' } of clusterGroups) {
    try {
      await ignoreNotFound(() => client.send(new DeleteTargetGroupCommand({ TargetGroupArn })));
    } catch (error) {
      if (!isBusyResource(error)) throw error;
      groupsInUse.push(TargetGroupName);
    }
  }
  return groupsInUse;
}

async function removeRules(client: ElasticLoadBalancingV2Client, cluster: string, balancer: string): Promise<void> {
  for await (const { Listeners = [] } of paginateDescribeListeners({ client }, { LoadBalancerArn: balancer })) {
    for (const { ListenerArn = '' } of Listeners) {
      const { own, guards } = await readRules(client, cluster, ListenerArn);
      for (const { arn: RuleArn } of [...guards, ...own]) {
        await ignoreNotFound(() => client.send(new DeleteRuleCommand({ RuleArn })));
      }
    }
  }
}
