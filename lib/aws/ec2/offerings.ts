import { type EC2Client, paginateDescribeInstanceTypeOfferings } from '@aws-sdk/client-ec2';

/** `<type> <zone>` for each zone that offers one of the instance types. @throws AWS's errors */
export async function readOfferings(client: EC2Client, types: Iterable<string>): Promise<ReadonlySet<string>> {
  const Filters = [{ Name: 'instance-type', Values: [...types] }];
  const offered = new Set<string>();
  const pages = paginateDescribeInstanceTypeOfferings({ client }, { LocationType: 'availability-zone', Filters });
  for await (const { InstanceTypeOfferings = [] } of pages) {
    for (const { InstanceType, Location } of InstanceTypeOfferings) offered.add(`${InstanceType} ${Location}`);
  }
  return offered;
}
