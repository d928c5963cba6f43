import { Stack } from 'aws-cdk-lib';
import type { ApplicationListener, ApplicationLoadBalancer } from 'aws-cdk-lib/aws-elasticloadbalancingv2';
import * as iam from 'aws-cdk-lib/aws-iam';
import type { Construct } from 'constructs';
import { TAG, TARGET_GROUP_PREFIX } from '../../../base/names.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import type { Wildcard } from '../acknowledge.ts';
import { ownedBy } from './arns.ts';

export interface AddressPolicyProps {
  readonly cluster: string;
  readonly balancer: ApplicationLoadBalancer;
  /** The listeners that can have services' rules. During an update, the controller may still use the previous one. */
  readonly listeners: readonly ApplicationListener[];
}

/** The actions that read the load balancer. They don't support resource-level permissions. */
const READ_ADDRESSES = [
  'elasticloadbalancing:DescribeRules',
  'elasticloadbalancing:DescribeTags',
  'elasticloadbalancing:DescribeTargetGroups',
  'elasticloadbalancing:DescribeTargetHealth',
] as const;

/**
 * CreateTargetGroup and RegisterTargets read the network, and the instances, with their caller's rights.
 * Source: https://docs.amazonaws.cn/en_us/elasticloadbalancing/latest/userguide/elb-api-permissions.html
 */
const READ_TARGET_NETWORK = ['ec2:DescribeInternetGateways', 'ec2:DescribeSubnets', 'ec2:DescribeVpcs'] as const;

/** The IAM actions that read the services' URLs from the load balancer. Empty if the cluster has no load balancer. */
export function addressReads({ ingress }: Pick<ClusterSpec, 'ingress'>): readonly string[] {
  return ingress === undefined ? [] : READ_ADDRESSES;
}

/**
 * Lets the controller create rules on the cluster's listeners, and target groups with the cluster's tag. It can change only
 * those, and the order of all rules on this load balancer.
 *
 * Resource types and condition keys:
 * https://docs.aws.amazon.com/service-authorization/latest/reference/list_awselasticloadbalancingv2.html
 */
export function addressStatements(scope: Construct, props: AddressPolicyProps): iam.PolicyStatement[] {
  const { cluster, balancer, listeners } = props;
  const [groups, rules] = [targetGroupsArn(scope), rulesArn(scope, balancer)];
  const listenerArns = listeners.map(({ listenerArn }) => listenerArn);
  const tagged = { StringEquals: { [`aws:RequestTag/${TAG.cluster}`]: cluster } };
  return [
    statement('ReadAddresses', [...READ_ADDRESSES, 'elasticloadbalancing:DescribeTargetGroupAttributes'], ['*']),
    statement('ReadTargetNetwork', READ_TARGET_NETWORK, ['*']),
    statement('CreateTargetGroups', ['elasticloadbalancing:CreateTargetGroup'], [groups], tagged),
    statement('CreateRules', ['elasticloadbalancing:CreateRule'], listenerArns, tagged),
    // AWS has been seen to check a new resource's tags against its parent, which for a rule is the listener. The
    // condition still forbids tagging a listener itself.
    // Source: https://github.com/kubernetes-sigs/aws-load-balancer-controller/pull/3086
    statement('TagNewOnes', ['elasticloadbalancing:AddTags'], [groups, rules, ...listenerArns], {
      StringEquals: { 'elasticloadbalancing:CreateAction': ['CreateRule', 'CreateTargetGroup'] },
    }),
    statement(
      'ChangeTargetGroups',
      [
        'elasticloadbalancing:DeleteTargetGroup',
        'elasticloadbalancing:DeregisterTargets',
        'elasticloadbalancing:ModifyTargetGroup',
        'elasticloadbalancing:ModifyTargetGroupAttributes',
        'elasticloadbalancing:RegisterTargets',
      ],
      [groups],
      ownedBy(cluster),
    ),
    statement(
      'ChangeRules',
      ['elasticloadbalancing:DeleteRule', 'elasticloadbalancing:ModifyRule'],
      [rules],
      ownedBy(cluster),
    ),
    // This statement can't require the cluster's tag, because SetRulePriorities supports no condition keys.
    statement('OrderRules', ['elasticloadbalancing:SetRulePriorities'], [rules]),
  ];
}

/** Lets the deployment function delete the rules and target groups that the controller has created. */
export function removeAddressStatements(
  scope: Construct,
  { cluster, balancer }: AddressPolicyProps,
): iam.PolicyStatement[] {
  return [
    statement(
      'FindAddresses',
      [
        'elasticloadbalancing:DescribeListeners',
        'elasticloadbalancing:DescribeRules',
        'elasticloadbalancing:DescribeTags',
        'elasticloadbalancing:DescribeTargetGroups',
      ],
      ['*'],
    ),
    statement(
      'RemoveAddresses',
      ['elasticloadbalancing:DeleteRule', 'elasticloadbalancing:DeleteTargetGroup'],
      [rulesArn(scope, balancer), targetGroupsArn(scope)],
      ownedBy(cluster),
    ),
  ];
}

/** Tells cdk-nag why the statements for the load balancer need each wildcard. */
export function addressWildcards(scope: Construct, { balancer }: AddressPolicyProps): readonly Wildcard[] {
  const reason = "The ids of rules and target groups aren't known in advance. Conditions require the cluster's tag.";
  return [
    { resource: '*', reason: "Describe calls don't support resource-level permissions. They only read." },
    { resource: targetGroupsArn(scope), reason },
    { resource: rulesArn(scope, balancer), reason },
  ];
}

function statement(
  sid: string,
  actions: readonly string[],
  resources: readonly string[],
  conditions: Record<string, Record<string, unknown>> = {},
): iam.PolicyStatement {
  return new iam.PolicyStatement({ sid, actions: [...actions], resources: [...resources], conditions });
}

/** Matches the target groups of all clusters. */
function targetGroupsArn(scope: Construct): string {
  return balancingArn(scope, 'targetgroup', `${TARGET_GROUP_PREFIX}*`);
}

function rulesArn(scope: Construct, balancer: ApplicationLoadBalancer): string {
  return balancingArn(scope, 'listener-rule', `${balancer.loadBalancerFullName}/*`);
}

function balancingArn(scope: Construct, resource: string, resourceName: string): string {
  return Stack.of(scope).formatArn({ service: 'elasticloadbalancing', resource, resourceName });
}
