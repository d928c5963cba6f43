import { CfnSubnetCidrReservation, type ISubnet } from 'aws-cdk-lib/aws-ec2';
import { Construct } from 'constructs';
import { declaredLogicalIds } from '../../../spec/groups/groups.ts';
import { type Cidr, clearHostBits, countAddresses, formatCidr, parseAddress } from '../../../spec/settings/cidr.ts';
import { subnetCidrs, usableAddresses, zoneOf } from '../../../spec/settings/network.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';

export interface ReservedAddressesProps {
  readonly spec: ClusterSpec;
  /** The cluster's subnets, one for each zone, in the order of the zones. */
  readonly subnets: readonly ISubnet[];
}

/**
 * IP addresses are reserved only in subnets of size /26 or larger, because smaller subnets need all of their addresses.
 */
const LARGEST_PREFIX = 26;

/**
 * Reserves the IP addresses next to the machines' fixed IP addresses (logical IDs), so that more can be declared later.
 * EC2 gives workers random free addresses, and `cdk deploy` can't create an interface with an address that is in use.
 *
 * EC2 assigns an address of an explicit reservation only to an interface that asks for it. A reservation may include
 * addresses that are in use. It must not overlap another one.
 * Source: https://docs.aws.amazon.com/vpc/latest/userguide/subnet-cidr-reservation.html
 */
export class ReservedAddresses extends Construct {
  constructor(scope: Construct, id: string, { spec, subnets }: ReservedAddressesProps) {
    super(scope, id);
    for (const [cidr, zone] of listBlocksToReserve(spec)) {
      const subnet = subnets[zone];
      if (subnet === undefined) continue;
      const reservation = new CfnSubnetCidrReservation(this, cidr.replace('/', '-'), {
        subnetId: subnet.subnetId,
        cidr,
        reservationType: 'explicit',
        description: `everswarm ${spec.cluster}: for further logical IDs`,
      });
      // The check E3006 is switched off, because cfn-lint doesn't know the new type AWS::EC2::SubnetCidrReservation
      // yet.
      reservation.addMetadata('cfn-lint', { config: { ignore_checks: ['E3006'] } });
    }
  }
}

/** The CIDR blocks to reserve, each with the index of its zone. */
function listBlocksToReserve(spec: ClusterSpec): ReadonlyMap<string, number> {
  const { network } = spec;
  const blocks = new Map<string, number>();
  for (const { logicalId } of declaredLogicalIds(spec)) {
    const [zone, address] = [zoneOf(network, logicalId), parseAddress(logicalId)];
    const subnet = subnetCidrs(network)[zone ?? -1];
    if (zone === undefined || address === undefined || subnet === undefined || subnet.prefix > LARGEST_PREFIX) continue;
    blocks.set(formatCidr(chooseBlockAround(address, subnet)), zone);
  }
  return blocks;
}

/**
 * Chooses the CIDR block to reserve around an IP address: 8 addresses (/29), or fewer near the ends of the subnet,
 * whose first and last addresses AWS keeps for itself.
 */
function chooseBlockAround(address: number, subnet: Cidr): Cidr {
  const { first, last } = usableAddresses(subnet);
  const blocks = [29, 30, 31].map((prefix) => clearHostBits({ base: address, prefix }));
  const usable = blocks.find((block) => block.base >= first && block.base + countAddresses(block) - 1 <= last);
  return usable ?? { base: address, prefix: 32 };
}
