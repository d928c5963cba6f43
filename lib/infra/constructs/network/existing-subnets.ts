import { Token } from 'aws-cdk-lib';
import type * as ec2 from 'aws-cdk-lib/aws-ec2';
import { EverswarmError } from '../../../base/errors.ts';
import { subnetBlocks } from '../../../spec/settings/network.ts';
import type { NetworkSpec } from '../../../spec/spec.ts';

/** The CDK knows no subnet of the given VPC. */
export class NoSubnetsError extends EverswarmError {
  readonly code = 'NoSubnets';
  constructor(vpcId: string) {
    super(
      `The CDK knows no subnet of the VPC ${vpcId}. Look the VPC up with Vpc.fromLookup, ` +
        'or pass vpcSubnets: { subnets: [Subnet.fromSubnetAttributes(…)] } with ipv4CidrBlock and availabilityZone.',
    );
    this.name = 'NoSubnetsError';
  }
}

/** The given VPC lacks a subnet that the spec declares. */
export class SubnetMismatchError extends EverswarmError {
  readonly code = 'SubnetMismatch';
  constructor(missing: readonly string[], actual: readonly string[]) {
    super(
      `The spec declares subnets that the VPC doesn't have: ${missing.join(', ')}. The VPC has ${actual.join(', ')}. ` +
        'Change cidr, zones and subnetMask under network in the spec to match existing subnets, each in its own zone.',
    );
    this.name = 'SubnetMismatchError';
  }
}

/**
 * The ID of the dummy VPC that `Vpc.fromLookup` returns until the CDK has looked up the real one. Its subnets are not
 * checked, because the lookup happens only if the synthesis succeeds (aws-cdk-lib, aws-ec2/lib/vpc.ts,
 * `DUMMY_VPC_PROPS`).
 */
const NOT_LOOKED_UP_YET = 'vpc-12345';

/**
 * Finds the subnets that `swarm.yaml` declares in an existing VPC. They are matched by their CIDR blocks, because the
 * machines' fixed IP addresses (logical IDs) must lie in them.
 *
 * @returns one subnet for each zone of the spec, in the order of the zones
 * @throws NoSubnetsError, SubnetMismatchError
 */
export function findSubnets(
  network: NetworkSpec,
  vpc: ec2.IVpc,
  selection: ec2.SubnetSelection | undefined,
): readonly ec2.ISubnet[] {
  const candidates = selection === undefined ? subnetsOf(vpc) : vpc.selectSubnets(selection).subnets;
  const [first] = candidates;
  if (first === undefined) throw new NoSubnetsError(vpc.vpcId);
  const byBlock = new Map(candidates.map((subnet) => [blockOf(subnet), subnet]));
  const declaredBlocks = subnetBlocks(network);
  const missing = declaredBlocks.filter((block) => !byBlock.has(block));
  if (missing.length > 0 && vpc.vpcId !== NOT_LOOKED_UP_YET) {
    throw new SubnetMismatchError(
      missing,
      candidates.map((subnet) => blockOf(subnet) ?? 'a subnet whose CIDR block is unknown at synthesis'),
    );
  }
  return declaredBlocks.map((block) => byBlock.get(block) ?? first);
}

/** Whether machines in the subnet can be reached from the internet, so that they get public addresses. */
export function isPublicSubnet(vpc: ec2.IVpc, subnet: ec2.ISubnet): boolean {
  return vpc.publicSubnets.some(({ subnetId }) => subnetId === subnet.subnetId);
}

function subnetsOf(vpc: ec2.IVpc): ec2.ISubnet[] {
  return [...vpc.publicSubnets, ...vpc.privateSubnets, ...vpc.isolatedSubnets];
}

/** A subnet's CIDR block, or `undefined` if it is unknown at synthesis. An imported subnet without a block throws. */
function blockOf(subnet: ec2.ISubnet): string | undefined {
  try {
    return Token.isUnresolved(subnet.ipv4CidrBlock) ? undefined : subnet.ipv4CidrBlock;
  } catch {
    return undefined;
  }
}
