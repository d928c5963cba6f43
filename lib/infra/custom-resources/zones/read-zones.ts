import {
  DescribeAvailabilityZonesCommand,
  type EC2Client,
  paginateDescribeSubnets,
  type Subnet,
} from '@aws-sdk/client-ec2';
import { readOfferings } from '../../../aws/ec2/offerings.ts';

/**
 * Reads the zones that the account can use. Those with a default subnet come first, as in CloudFormation's `Fn::GetAZs`:
 * in some old accounts, EC2 lists a zone but refuses new subnets there.
 * @throws AWS's errors
 */
export async function readAvailableZones(ec2: EC2Client): Promise<readonly string[]> {
  const Filters = [
    { Name: 'zone-type', Values: ['availability-zone'] },
    { Name: 'state', Values: ['available'] },
  ];
  const { AvailabilityZones = [] } = await ec2.send(new DescribeAvailabilityZonesCommand({ Filters }));
  const zones = AvailabilityZones.flatMap(({ ZoneName }) => ZoneName ?? []).sort();
  const defaults = await readSubnets(ec2, 'default-for-az', 'true');
  const isDefault = (zone: string) => defaults.some(({ AvailabilityZone }) => AvailabilityZone === zone);
  return [...zones.filter(isDefault), ...zones.filter((zone) => !isDefault(zone))];
}

/** Puts the zones first that offer the most of these instance types. @throws AWS's errors */
export async function preferOffering(
  client: EC2Client,
  zones: readonly string[],
  types: readonly string[],
): Promise<readonly string[]> {
  const offered = await readOfferings(client, types);
  const countIn = (zone: string) => types.filter((type) => offered.has(`${type} ${zone}`)).length;
  return zones.toSorted((a, b) => countIn(b) - countIn(a));
}

/**
 * Reads the availability zones of the stack's subnets with these CIDR blocks. It finds them by CloudFormation's tag,
 * which is safe, because only AWS can set tags that begin with `aws:`.
 * @throws AWS's errors
 */
export async function readZonesOfStack(
  ec2: EC2Client,
  stackId: string,
  blocks: readonly string[],
): Promise<readonly (string | undefined)[]> {
  const subnets = await readSubnets(ec2, 'tag:aws:cloudformation:stack-id', stackId);
  return blocks.map((block) => subnets.find(({ CidrBlock }) => CidrBlock === block)?.AvailabilityZone);
}

async function readSubnets(client: EC2Client, filter: string, value: string): Promise<readonly Subnet[]> {
  const subnets: Subnet[] = [];
  const Filters = [{ Name: filter, Values: [value] }];
  for await (const { Subnets = [] } of paginateDescribeSubnets({ client }, { Filters })) subnets.push(...Subnets);
  return subnets;
}
