import * as iam from 'aws-cdk-lib/aws-iam';
import type { IKey } from 'aws-cdk-lib/aws-kms';
import type { Construct } from 'constructs';
import { TAG } from '../../../base/names.ts';
import type { VolumeMark } from '../../../cluster/seen/observation.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import type { Wildcard } from '../acknowledge.ts';
import { ownImageParameterArns, publicParametersArn, publicParametersWildcard } from '../machines/image-parameters.ts';
import { sendEventsStatement } from '../monitoring/swarm-event-rule.ts';
import type { SwarmNetwork } from '../network/network.ts';
import { ec2Arn, imageArn, ownProfilesArn } from './arns.ts';
import { ebsKeyStatements } from './ebs-key-policy.ts';

export interface ControllerPolicyProps {
  readonly spec: ClusterSpec;
  readonly network: SwarmNetwork;
  readonly launchTemplateArns: readonly string[];
  readonly nodeRoles: readonly iam.IRole[];
  readonly tableArn: string;
  /** The KMS key that encrypts the volumes, or `undefined` for the account's default key. */
  readonly volumeKey?: IKey | undefined;
}

/**
 * The IAM permissions of the controller's Lambda function. It can launch, attach, terminate and run only what belongs
 * to the cluster: conditions check launch templates, tags, SSM documents and roles. It can read only the SSM parameters
 * that name the groups' AMIs.
 *
 * These statements form an inline policy and must not grow, because a cluster of an earlier version may be at IAM's
 * size limit until its update has ended. Put a new permission into a managed policy.
 *
 * Encrypted volumes need no `kms` action while the account's default key for EBS is AWS's own (`aws/ebs`), because that
 * key's policy lets everybody in the account use it through EC2. An account with a default key of its own must name
 * that key in `ebsKeys`, or allow this role the actions of `ebsKeyStatements` in the key's policy. Otherwise EC2
 * terminates instances right after their launch.
 *
 * Resource types and condition keys:
 * https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazonec2.html
 */
export function controllerStatements(scope: Construct, props: ControllerPolicyProps): iam.PolicyStatement[] {
  const { cluster } = props.spec;
  return [
    ...launchStatements(scope, props),
    machineStatement(scope, cluster, 'ec2:TerminateInstances', 'ec2:RebootInstances', 'ec2:AttachVolume'),
    ...volumeStatements(scope, cluster),
    restoreTagStatement(scope, cluster),
    commandStatement(scope, cluster),
    imageStatement(scope, props.spec),
    observeStatement(),
    sendEventsStatement(scope),
    tableStatement(props.tableArn, 'dynamodb:ConditionCheckItem', 'dynamodb:DeleteItem'),
    ...(props.volumeKey === undefined ? [] : ebsKeyStatements(scope, [props.volumeKey.keyArn])),
  ];
}

/** Tells cdk-nag why `controllerStatements` needs each wildcard. */
export function controllerWildcards(scope: Construct, network: SwarmNetwork): Wildcard[] {
  return [
    ...network.sharedArns().map((resource) => ({
      resource,
      reason: 'The resource may belong to another account that shares it with this one. Its id is unique.',
    })),
    {
      resource: '*',
      reason: "EC2 Describe calls, agent listings and command results don't support resource-level permissions.",
    },
    {
      resource: ec2Arn(scope, 'instance', '*'),
      reason:
        "Instance ids aren't known in advance. Conditions require the cluster's instance profiles, or its tag for commands.",
    },
    {
      resource: ec2Arn(scope, 'volume', '*'),
      reason: "Volume ids aren't known in advance. Conditions require the cluster's launch templates or its tag.",
    },
    {
      resource: ec2Arn(scope, 'network-interface', '*'),
      reason: "EC2 creates a worker's interface at launch. A condition requires the cluster's VPC.",
    },
    {
      resource: ec2Arn(scope, 'launch-template', '*'),
      reason: 'A condition on ec2:LaunchTemplate lists the templates. Listing them twice would make the policy longer.',
    },
    {
      resource: imageArn(scope, '*'),
      reason: 'Images are pinned when a spec is committed, after this policy was deployed.',
    },
    publicParametersWildcard(scope),
  ];
}

/**
 * Lets the controller read the SSM parameters that name the newest AMIs. That includes all of AWS's public parameters,
 * because `everswarm cluster apply` can choose another one, for example by a change of the processor.
 */
function imageStatement(scope: Construct, spec: ClusterSpec): iam.PolicyStatement {
  const resources = [publicParametersArn(scope), ...ownImageParameterArns(scope, spec)];
  return new iam.PolicyStatement({ sid: 'FindImages', actions: ['ssm:GetParameter'], resources });
}

/** The controller's read-only actions. They support no resource-level permissions, so only needed ones are listed. */
function observeStatement(): iam.PolicyStatement {
  return new iam.PolicyStatement({
    sid: 'Read',
    actions: [
      'ec2:DescribeImages',
      'ec2:DescribeInstanceStatus',
      'ec2:DescribeInstances',
      'ec2:DescribeNetworkInterfaces',
      'ec2:DescribeVolumes',
      // These actions need the resource `*` too: a command's results are found by its ID, and SSM agents are listed by
      // Region.
      'ssm:DescribeInstanceInformation',
      'ssm:GetCommandInvocation',
      'ssm:ListCommandInvocations',
    ],
    resources: ['*'],
  });
}

/**
 * Allows access to the DynamoDB table. `more` adds actions that few functions need: `ConditionCheckItem` to write only
 * while holding the controller's lock (lease), and `DeleteItem` for the controller.
 */
export function tableStatement(tableArn: string, ...more: readonly string[]): iam.PolicyStatement {
  return new iam.PolicyStatement({
    sid: 'Save',
    actions: [
      'dynamodb:BatchWriteItem',
      'dynamodb:GetItem',
      'dynamodb:PutItem',
      'dynamodb:Query',
      'dynamodb:UpdateItem',
      ...more,
    ],
    resources: [tableArn],
  });
}

/** Allows actions on the cluster's own machines only. */
export function machineStatement(
  scope: Construct,
  cluster: string,
  ...actions: readonly (
    | 'ec2:TerminateInstances'
    | 'ec2:RebootInstances'
    | 'ec2:AttachVolume'
    | 'ec2:DetachVolume'
    | 'ec2:GetConsoleOutput'
  )[]
): iam.PolicyStatement {
  return new iam.PolicyStatement({
    sid: 'Own',
    actions: [...actions],
    resources: [ec2Arn(scope, 'instance', '*')],
    conditions: withOwnProfile(scope, cluster),
  });
}

/**
 * IAM checks each resource of a RunInstances request separately, and all must be allowed. Every request has an image,
 * and images are allowed only if the request uses one of the cluster's launch templates.
 */
function launchStatements(scope: Construct, props: ControllerPolicyProps): iam.PolicyStatement[] {
  const { network, launchTemplateArns, nodeRoles } = props;
  const { cluster } = props.spec;
  const run = (sid: string, resources: string[], conditions: Record<string, Record<string, unknown>>) =>
    new iam.PolicyStatement({ sid, actions: ['ec2:RunInstances'], resources, conditions });
  return [
    run('New', [ec2Arn(scope, 'instance', '*')], {
      // The condition is `IfExists`, because AWS doesn't document whether `ec2:InstanceProfile` is set if the profile
      // comes from the launch template. A request that names another profile always has that key, and every profile
      // needs `iam:PassRole`.
      ArnLikeIfExists: withOwnProfile(scope, cluster).ArnLike,
      StringEquals: { [`aws:RequestTag/${TAG.cluster}`]: cluster },
    }),
    // A machine with a fixed IP address (logical ID) uses an existing network interface, and other machines get a new
    // one. The condition is the VPC, because AWS doesn't document whether an existing interface's subnet and security
    // groups have the key `ec2:LaunchTemplate`.
    run('In', [ec2Arn(scope, 'network-interface', '*'), ...network.placeArns()], {
      ArnLike: { 'ec2:Vpc': network.vpcArn() },
    }),
    run(
      'By',
      [
        // The wildcard is safe, because this statement's condition allows only the cluster's launch templates.
        ec2Arn(scope, 'launch-template', '*'),
        // Volumes have no condition on tags: root volumes get their tags from the launch template, and AWS doesn't
        // document whether `aws:RequestTag` sees those.
        ec2Arn(scope, 'volume', '*'),
        // Any AMI is allowed, because the cluster chooses its AMIs only after this policy was deployed.
        imageArn(scope, '*'),
      ],
      { ArnEquals: { 'ec2:LaunchTemplate': [...launchTemplateArns] } },
    ),
    passRoleStatement(nodeRoles),
  ];
}

/** Allows giving instances the roles of the cluster's machines. */
export function passRoleStatement(nodeRoles: readonly iam.IRole[]): iam.PolicyStatement {
  return new iam.PolicyStatement({
    sid: 'Pass',
    actions: ['iam:PassRole'],
    resources: nodeRoles.map(({ roleArn }) => roleArn),
    // The name that ends in `.cn` is EC2's service name in the China Regions.
    conditions: { StringEquals: { 'iam:PassedToService': ['ec2.amazonaws.com', 'ec2.amazonaws.com.cn'] } },
  });
}

/**
 * Lets the controller replace a machine's lost EBS volume with a new one, encrypted and with the cluster's tag. Later
 * it can change only one tag, and only on volumes of the cluster: it can tag them `retired` or `stale`, and remove
 * `retired` again.
 */
function volumeStatements(scope: Construct, cluster: string): iam.PolicyStatement[] {
  const [instances, volumes] = [ec2Arn(scope, 'instance', '*'), ec2Arn(scope, 'volume', '*')];
  return [
    new iam.PolicyStatement({
      sid: 'Join',
      actions: ['ec2:AttachVolume'],
      resources: [volumes],
      conditions: ownedBy(cluster),
    }),
    new iam.PolicyStatement({
      sid: 'Make',
      actions: ['ec2:CreateVolume'],
      resources: [volumes],
      conditions: {
        StringEquals: { [`aws:RequestTag/${TAG.cluster}`]: cluster },
        Bool: { 'ec2:Encrypted': 'true' },
      },
    }),
    new iam.PolicyStatement({
      sid: 'Tag',
      actions: ['ec2:CreateTags'],
      resources: [instances, volumes],
      conditions: { StringEquals: { 'ec2:CreateAction': ['RunInstances', 'CreateVolume'] } },
    }),
    new iam.PolicyStatement({
      sid: 'Mark',
      actions: ['ec2:CreateTags'],
      resources: [volumes],
      conditions: {
        // The tag's value is checked too, because `ForAllValues` is also true for a request without tags.
        StringEquals: {
          ...ownedBy(cluster).StringEquals,
          [`aws:RequestTag/${TAG.mark}`]: ['retired', 'stale'] satisfies VolumeMark[],
        },
        'ForAllValues:StringEquals': { 'aws:TagKeys': [TAG.mark] },
      },
    }),
    new iam.PolicyStatement({
      sid: 'Untag',
      actions: ['ec2:DeleteTags'],
      resources: [volumes],
      conditions: {
        StringEquals: {
          ...ownedBy(cluster).StringEquals,
          [`ec2:ResourceTag/${TAG.mark}`]: 'retired' satisfies VolumeMark,
        },
        'ForAllValues:StringEquals': { 'aws:TagKeys': [TAG.mark] },
        // The request must name a tag, because DeleteTags without one deletes all tags, and `ForAllValues` would allow
        // that.
        Null: { 'aws:TagKeys': 'false' },
      },
    }),
  ];
}

/**
 * Lets the controller put the cluster's tag back on its own machines if somebody has removed it. Without that tag,
 * `commandStatement` would not let it send commands to them.
 */
function restoreTagStatement(scope: Construct, cluster: string): iam.PolicyStatement {
  return new iam.PolicyStatement({
    sid: 'Retag',
    actions: ['ec2:CreateTags'],
    resources: [ec2Arn(scope, 'instance', '*')],
    conditions: {
      ...withOwnProfile(scope, cluster),
      StringEquals: { [`aws:RequestTag/${TAG.cluster}`]: cluster },
      'ForAllValues:StringEquals': { 'aws:TagKeys': [TAG.cluster] },
    },
  });
}

/**
 * IAM checks SendCommand twice: the machine here, the document in `allowDocuments`. Both must be the cluster's. The
 * only condition key for machines is their tags, so this statement has to trust a tag. The controller itself sends
 * nothing to a machine without the right profile.
 */
function commandStatement(scope: Construct, cluster: string): iam.PolicyStatement {
  return new iam.PolicyStatement({
    sid: 'Send',
    actions: ['ssm:SendCommand'],
    resources: [ec2Arn(scope, 'instance', '*')],
    conditions: { StringEquals: { [`ssm:resourceTag/${TAG.cluster}`]: cluster } },
  });
}

/**
 * Matches the cluster's own machines. The instance profile proves it, because assigning a profile requires
 * `iam:PassRole`. Setting a tag doesn't.
 */
function withOwnProfile(scope: Construct, cluster: string): { readonly ArnLike: Readonly<Record<string, string>> } {
  return { ArnLike: { 'ec2:InstanceProfile': ownProfilesArn(scope, cluster) } };
}

function ownedBy(cluster: string): { readonly StringEquals: Readonly<Record<string, string>> } {
  return { StringEquals: { [`ec2:ResourceTag/${TAG.cluster}`]: cluster } };
}
