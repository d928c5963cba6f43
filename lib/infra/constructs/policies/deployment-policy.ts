import { Stack } from 'aws-cdk-lib';
import * as iam from 'aws-cdk-lib/aws-iam';
import type { Construct } from 'constructs';
import { TAG } from '../../../base/names.ts';
import type { VolumeMark } from '../../../cluster/seen/observation.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import type { Wildcard } from '../acknowledge.ts';
import { ownImageParameterArns, publicParametersArn, publicParametersWildcard } from '../machines/image-parameters.ts';
import { ec2Arn, ownProfilesArn } from './arns.ts';
import { machineStatement, passRoleStatement, tableStatement } from './controller-policy.ts';

export interface DeploymentPolicyProps {
  readonly spec: ClusterSpec;
  readonly nodeRoles: readonly iam.IRole[];
  readonly tableArn: string;
  readonly reconcileFunctionArn: string;
}

/**
 * Permissions of the Lambda function that CloudFormation calls during `cdk deploy`: it chooses the AMIs, stores
 * `swarm.yaml` in DynamoDB, wakes the controller, replaces deleted instance profiles, and terminates the instances when
 * the stack is deleted.
 */
export function deploymentStatements(scope: Construct, props: DeploymentPolicyProps): iam.PolicyStatement[] {
  const { spec, nodeRoles, tableArn, reconcileFunctionArn } = props;
  return [
    new iam.PolicyStatement({
      sid: 'FindImages',
      actions: ['ssm:GetParameter'],
      resources: [publicParametersArn(scope), ...ownImageParameterArns(scope, spec)],
    }),
    // The function asks CloudFormation whether it really sent a request.
    new iam.PolicyStatement({
      sid: 'AskStack',
      actions: ['cloudformation:DescribeStacks', 'cloudformation:ListStackResources'],
      resources: [Stack.of(scope).stackId],
    }),
    // These actions don't support resource-level permissions.
    new iam.PolicyStatement({
      sid: 'Describe',
      actions: [
        'ec2:DescribeIamInstanceProfileAssociations',
        'ec2:DescribeImages',
        'ec2:DescribeInstances',
        'ec2:DescribeInstanceTypeOfferings',
        'ec2:DescribeInstanceTypes',
        'ec2:DescribeNetworkInterfaces',
        'ec2:DescribeSnapshots',
        'ec2:DescribeSubnets',
        'ec2:DescribeVolumes',
        'ec2:DescribeVpcBlockPublicAccessExclusions',
        'ec2:DescribeVpcBlockPublicAccessOptions',
      ],
      resources: ['*'],
    }),
    new iam.PolicyStatement({
      sid: 'Wake',
      actions: ['lambda:InvokeFunction'],
      resources: [reconcileFunctionArn],
    }),
    tableStatement(tableArn, 'dynamodb:ConditionCheckItem'),
    machineStatement(scope, spec.cluster, 'ec2:TerminateInstances', 'ec2:GetConsoleOutput'),
    replaceProfileStatement(scope, spec.cluster),
    retireStatement(scope, spec.cluster),
    passRoleStatement(nodeRoles),
  ];
}

/** Allows giving the cluster's own machines another one of its instance profiles. */
function replaceProfileStatement(scope: Construct, cluster: string): iam.PolicyStatement {
  const clusterProfiles = ownProfilesArn(scope, cluster);
  return new iam.PolicyStatement({
    sid: 'Reassociate',
    actions: ['ec2:ReplaceIamInstanceProfileAssociation'],
    resources: [ec2Arn(scope, 'instance', '*')],
    conditions: { ArnLike: { 'ec2:InstanceProfile': clusterProfiles, 'ec2:NewInstanceProfile': clusterProfiles } },
  });
}

/** Allows tagging EBS volumes as `retired` if the controller of an earlier cluster with the same name created them. */
function retireStatement(scope: Construct, cluster: string): iam.PolicyStatement {
  return new iam.PolicyStatement({
    sid: 'Retire',
    actions: ['ec2:CreateTags'],
    resources: [ec2Arn(scope, 'volume', '*')],
    conditions: {
      StringEquals: {
        [`ec2:ResourceTag/${TAG.cluster}`]: cluster,
        [`ec2:ResourceTag/${TAG.madeBy}`]: 'controller',
        [`aws:RequestTag/${TAG.mark}`]: 'retired' satisfies VolumeMark,
      },
      'ForAllValues:StringEquals': { 'aws:TagKeys': [TAG.mark] },
    },
  });
}

/** Tells cdk-nag why `deploymentStatements` needs each wildcard. */
export function deploymentWildcards(scope: Construct): Wildcard[] {
  return [
    {
      resource: '*',
      reason: "EC2 Describe calls don't support resource-level permissions. They only read.",
    },
    {
      resource: ec2Arn(scope, 'instance', '*'),
      reason: "Instance ids aren't known in advance. A condition requires the cluster's instance profiles.",
    },
    {
      resource: ec2Arn(scope, 'volume', '*'),
      reason: "Volume ids aren't known in advance. A condition requires the cluster's tag and the controller's.",
    },
    publicParametersWildcard(scope),
  ];
}
