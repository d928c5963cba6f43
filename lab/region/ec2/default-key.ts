import type { Ec2Actions } from './action.ts';
import type { Ec2World } from './world.ts';

/** The key of encrypted volumes that name none. Source: the AWS CLI's examples of `get-ebs-default-kms-key-id`. */
export function defaultKey(world: Ec2World): string {
  return world.defaultKey ?? (world.settings.ebsKeyDenied ? keyArn(world, DENIED_KEY) : 'alias/aws/ebs');
}

const DENIED_KEY = '0ea3fef3-80a7-4778-9d8c-1c0c6de41ed0';

/** Returns the ARN for a key's ARN, ID or alias. */
export function keyArn({ context }: Ec2World, key: string): string {
  if (key.startsWith('arn:')) return key;
  return `arn:aws:kms:${context.region}:${context.account}:${key.startsWith('alias/') ? key : `key/${key}`}`;
}

/** EC2 accepts any key, and only later launches fail. Source: EC2 API Reference, ModifyEbsDefaultKmsKeyId. */
export const defaultKeyActions: Ec2Actions = {
  GetEbsDefaultKmsKeyId: { takes: [], run: (_, world) => ({ kmsKeyId: defaultKey(world) }) },
  ModifyEbsDefaultKmsKeyId: {
    takes: ['KmsKeyId'],
    run(params, world) {
      world.defaultKey = keyArn(world, params.required('KmsKeyId'));
      return { kmsKeyId: world.defaultKey };
    },
  },
};
