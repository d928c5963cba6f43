import { Stack, Token } from 'aws-cdk-lib';
import type { IVpc } from 'aws-cdk-lib/aws-ec2';
import type { Construct } from 'constructs';
import { EverswarmError } from '../../../base/errors.ts';

/** A setting needs something that only the owner of a shared VPC can create. */
export class SharedVpcError extends EverswarmError {
  readonly code = 'SharedVpc';
  constructor(vpcId: string, owner: string, problems: readonly string[]) {
    super(`The VPC ${vpcId} belongs to account ${owner}, which shares its subnets. ${problems.join(' ')}`);
    this.name = 'SharedVpcError';
  }
}

/**
 * Refuses settings that need the owner of the VPC, if another account owns it. An account that shares subnets lets others
 * create instances, network interfaces and security groups in them, but no VPC endpoints, and nothing on the subnets
 * themselves. Source: https://docs.aws.amazon.com/vpc/latest/userguide/vpc-sharing.html
 *
 * The CDK knows the owner after `Vpc.fromLookup`. Otherwise EC2 refuses these resources at deployment.
 *
 * @throws SharedVpcError
 */
export function refuseSettingsForVpcOwner(
  scope: Construct,
  {
    vpc,
    endpoints,
    reserveAddresses,
  }: { readonly vpc?: IVpc; readonly endpoints?: boolean; readonly reserveAddresses?: boolean },
): void {
  if (vpc === undefined) return;
  const [owner, stackAccount] = [vpc.env.account, Stack.of(scope).account];
  if (Token.isUnresolved(owner) || Token.isUnresolved(stackAccount) || owner === stackAccount) return;
  const problems = [
    ...(endpoints
      ? ['Only its owner can create VPC endpoints: ask for endpoints of ssm and ssmmessages, and remove endpoints.']
      : []),
    ...(reserveAddresses ? ['Only its owner can reserve addresses: remove reserveAddresses.'] : []),
  ];
  if (problems.length > 0) throw new SharedVpcError(vpc.vpcId, owner, problems);
}
