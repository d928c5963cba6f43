import * as iam from 'aws-cdk-lib/aws-iam';
import type { Construct } from 'constructs';
import { TAG } from '../../../base/names.ts';
import type { VolumeMark } from '../../../cluster/seen/observation.ts';
import { ec2Arn, ownedBy } from './arns.ts';
import { snapshotsArn } from './backup-policy.ts';

/**
 * What `everswarm volumes delete` needs besides an operator's permissions. It allows no change of a manager's volume, and
 * no deletion of a snapshot.
 *
 * Resource types and condition keys:
 * https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazonec2.html
 */
export function deleteDisksStatements(scope: Construct, cluster: string): iam.PolicyStatement[] {
  const [volumes, snapshots] = [ec2Arn(scope, 'volume', '*'), snapshotsArn(scope)];
  const { StringEquals: owned } = ownedBy(cluster);
  const ofDisk = { [`aws:ResourceTag/${TAG.volume}`]: 'false', [`aws:ResourceTag/${TAG.logicalId}`]: 'true' };
  const retires = { [`aws:RequestTag/${TAG.mark}`]: 'retired' satisfies VolumeMark };
  const lastSnapshotTags = { ...retires, [`aws:RequestTag/${TAG.cluster}`]: cluster };
  const onlyTags = (...keys: readonly string[]) => ({ 'ForAllValues:StringEquals': { 'aws:TagKeys': keys } });
  return [
    new iam.PolicyStatement({
      sid: 'DeleteDisks',
      actions: ['ec2:CreateSnapshot', 'ec2:DeleteVolume'],
      resources: [volumes],
      conditions: { StringEquals: owned, Null: ofDisk },
    }),
    new iam.PolicyStatement({
      sid: 'TakeLastSnapshots',
      actions: ['ec2:CreateSnapshot'],
      resources: [snapshots],
      conditions: { StringEquals: lastSnapshotTags },
    }),
    new iam.PolicyStatement({
      sid: 'TagLastSnapshots',
      actions: ['ec2:CreateTags'],
      resources: [snapshots],
      conditions: {
        StringEquals: { ...lastSnapshotTags, 'ec2:CreateAction': 'CreateSnapshot' },
        ...onlyTags(TAG.cluster, TAG.volume, TAG.mark, 'Name'),
      },
    }),
    new iam.PolicyStatement({
      sid: 'RetireBackups',
      actions: ['ec2:CreateTags'],
      resources: [snapshots],
      conditions: { StringEquals: { ...owned, ...retires }, Null: ofDisk, ...onlyTags(TAG.mark) },
    }),
  ];
}
