/**
 * The condition keys that the lab has values for. It refuses policies with other keys. Treating an unknown key as
 * absent would reverse conditions such as `StringNotEquals`.
 */
const KEYS: ReadonlySet<string> = new Set(
  [
    'aws:CurrentTime',
    'aws:PrincipalAccount',
    'aws:PrincipalArn',
    'aws:PrincipalType',
    'aws:RequestedRegion',
    'aws:RequestTag',
    'aws:ResourceTag',
    'aws:SecureTransport',
    'aws:TagKeys',
    'dynamodb:LeadingKeys',
    'ec2:AvailabilityZone',
    'ec2:CreateAction',
    'ec2:Encrypted',
    'ec2:InstanceID',
    'ec2:InstanceProfile',
    'ec2:InstanceType',
    'ec2:LaunchTemplate',
    'ec2:MetadataHttpPutResponseHopLimit',
    'ec2:MetadataHttpTokens',
    'ec2:NetworkInterfaceID',
    'ec2:NewInstanceProfile',
    'ec2:ParentSnapshot',
    'ec2:ParentVolume',
    'ec2:ResourceTag',
    'ec2:RootDeviceType',
    'ec2:SecurityGroupID',
    'ec2:SnapshotLockDuration',
    'ec2:SourceInstanceARN',
    'ec2:Subnet',
    'ec2:SubnetID',
    'ec2:Tenancy',
    'ec2:VolumeID',
    'ec2:VolumeSize',
    'ec2:VolumeType',
    'ec2:Vpc',
    'elasticloadbalancing:CreateAction',
    'elasticloadbalancing:ResourceTag',
    'events:detail-type',
    'events:source',
    'iam:AssociatedResourceArn',
    'iam:PassedToService',
    'kms:GrantIsForAWSResource',
    'kms:ViaService',
    's3:prefix',
    // The lab has no SES, and no other call has this key.
    'ses:FromAddress',
    'sns:Endpoint',
    'sns:Protocol',
    'ssm:Overwrite',
    'ssm:resourceTag',
    'ssm:SessionDocumentAccessCheck',
    'sts:ExternalId',
    'sts:RoleSessionName',
  ].map((key) => key.toLowerCase()),
);

/** A policy uses a condition key that the lab has no value for. */
export class UnknownConditionKeyError extends Error {
  readonly code = 'UnknownConditionKey';
  constructor(keys: readonly string[], policy: string) {
    super(
      `policy ${policy} has conditions on ${keys.join(', ')}, which the lab has no values for. Add them ` +
        'in lab/region/permissions, and to condition-keys.ts',
    );
    this.name = 'UnknownConditionKeyError';
  }
}

/** Tag keys are known for any tag. */
export function isKnownKey(key: string): boolean {
  return KEYS.has((key.split('/')[0] ?? '').toLowerCase());
}
