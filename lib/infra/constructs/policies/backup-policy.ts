import { Stack } from 'aws-cdk-lib';
import * as iam from 'aws-cdk-lib/aws-iam';
import type { Construct } from 'constructs';
import { TAG } from '../../../base/names.ts';
import type { VolumeMark } from '../../../cluster/seen/observation.ts';
import type { Wildcard } from '../acknowledge.ts';
import { ec2Arn, ownedBy } from './arns.ts';

/**
 * What Data Lifecycle Manager does with the policy's role: it finds volumes by their tag, takes snapshots of them, and
 * deletes those that it has taken.
 *
 * Resource types and condition keys:
 * https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazonec2.html
 */
export function lifecycleStatements(scope: Construct, cluster: string): iam.PolicyStatement[] {
  return [
    new iam.PolicyStatement({
      sid: 'Find',
      actions: ['ec2:DescribeInstances', 'ec2:DescribeSnapshots', 'ec2:DescribeVolumes'],
      resources: ['*'],
    }),
    new iam.PolicyStatement({
      sid: 'Copy',
      actions: ['ec2:CreateSnapshot', 'ec2:CreateSnapshots'],
      resources: [ec2Arn(scope, 'volume', '*')],
      conditions: ownedBy(cluster),
    }),
    new iam.PolicyStatement({
      sid: 'CopyTo',
      actions: ['ec2:CreateSnapshot', 'ec2:CreateSnapshots', 'ec2:CreateTags'],
      resources: [snapshotsArn(scope)],
    }),
    new iam.PolicyStatement({
      sid: 'Expire',
      actions: ['ec2:DeleteSnapshot'],
      resources: [snapshotsArn(scope)],
      conditions: ownedBy(cluster),
    }),
  ];
}

/**
 * Lets the controller set the tag that selects a volume for backups, and create volumes from the cluster's own
 * snapshots. Such a new volume is tagged `restoring`, and the controller may remove that tag.
 */
export function controllerBackupStatements(scope: Construct, cluster: string): iam.PolicyStatement[] {
  const volumes = [ec2Arn(scope, 'volume', '*')];
  return [
    new iam.PolicyStatement({ sid: 'FindBackups', actions: ['ec2:DescribeSnapshots'], resources: ['*'] }),
    new iam.PolicyStatement({
      sid: 'ChooseForBackups',
      actions: ['ec2:CreateTags', 'ec2:DeleteTags'],
      resources: volumes,
      conditions: { ...ownedBy(cluster), ...onlyTag(TAG.backup) },
    }),
    new iam.PolicyStatement({
      sid: 'Restore',
      actions: ['ec2:CreateVolume'],
      resources: [snapshotsArn(scope)],
      conditions: ownedBy(cluster),
    }),
    new iam.PolicyStatement({
      sid: 'UseRestored',
      actions: ['ec2:DeleteTags'],
      resources: volumes,
      conditions: {
        StringEquals: {
          ...ownedBy(cluster).StringEquals,
          [`aws:ResourceTag/${TAG.mark}`]: 'restoring' satisfies VolumeMark,
        },
        ...onlyTag(TAG.mark),
      },
    }),
  ];
}

/**
 * Lets a command take snapshots of the services' disks, and of no other volume. `everswarm deploy` may take only
 * snapshots that are tagged with a release. This gives no right to tag, share or delete an existing snapshot.
 */
export function takeSnapshotStatements(
  scope: Construct,
  cluster: string,
  who: 'deployment' | 'operator',
): iam.PolicyStatement[] {
  const resources = [snapshotsArn(scope)];
  const keys = [TAG.cluster, TAG.volume, TAG.stack, TAG.release, 'Name', ...(who === 'operator' ? [TAG.madeBy] : [])];
  return [
    new iam.PolicyStatement({
      sid: 'SnapshotDisks',
      actions: ['ec2:CreateSnapshot'],
      resources: [ec2Arn(scope, 'volume', '*')],
      conditions: {
        ...ownedBy(cluster),
        Null: { [`aws:ResourceTag/${TAG.volume}`]: 'false', [`aws:ResourceTag/${TAG.logicalId}`]: 'true' },
      },
    }),
    new iam.PolicyStatement({
      sid: 'TakeSnapshots',
      actions: ['ec2:CreateSnapshot'],
      resources,
      conditions: {
        StringEquals: { [`aws:RequestTag/${TAG.cluster}`]: cluster },
        ...(who === 'deployment' && { Null: { [`aws:RequestTag/${TAG.release}`]: 'false' } }),
      },
    }),
    new iam.PolicyStatement({
      sid: 'TagNewSnapshots',
      actions: ['ec2:CreateTags'],
      resources,
      conditions: {
        StringEquals: { 'ec2:CreateAction': 'CreateSnapshot', [`aws:RequestTag/${TAG.cluster}`]: cluster },
        'ForAllValues:StringEquals': { 'aws:TagKeys': keys },
      },
    }),
    // Allows tagging a disk with where it is used. The daily backups inherit that tag, so that a new cluster can tell
    // where their data belongs.
    new iam.PolicyStatement({
      sid: NOTE_LAST_USE,
      actions: ['ec2:CreateTags'],
      resources: [ec2Arn(scope, 'volume', '*')],
      conditions: {
        ...ownedBy(cluster),
        Null: { [`aws:ResourceTag/${TAG.volume}`]: 'false', 'aws:TagKeys': 'false' },
        'ForAllValues:StringEquals': { 'aws:TagKeys': [TAG.lastUse] },
      },
    }),
  ];
}

/**
 * The `sid` of the IAM statement that allows tagging a disk with where it is used. `everswarm deploy` also works
 * without that permission.
 */
export const NOTE_LAST_USE = 'NoteLastUse';

/** Tells cdk-nag why the statements for backups need each wildcard. */
export function backupWildcards(scope: Construct): readonly Wildcard[] {
  return [
    { resource: '*', reason: "Describe calls don't support resource-level permissions. They only read." },
    {
      resource: ec2Arn(scope, 'volume', '*'),
      reason: "Volume ids aren't known in advance. Conditions require the cluster's tag.",
    },
    {
      resource: snapshotsArn(scope),
      reason: "Snapshot ids aren't known in advance. Conditions require the cluster's tag, except to create one.",
    },
  ];
}

/** The IAM conditions that let a `CreateTags` or `DeleteTags` request change only the tag with this key. */
export function onlyTag(key: string) {
  return {
    'ForAllValues:StringEquals': { 'aws:TagKeys': [key] },
    // The request must name a tag, because DeleteTags without one deletes all tags, and `ForAllValues` would allow
    // that.
    Null: { 'aws:TagKeys': 'false' },
  };
}

/** The ARN pattern of all snapshots, which names no account. @param region default: the stack's Region */
export function snapshotsArn(scope: Construct, region?: string): string {
  return Stack.of(scope).formatArn({ service: 'ec2', region, account: '', resource: 'snapshot', resourceName: '*' });
}
