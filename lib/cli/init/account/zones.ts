import { readOfferings } from '../../../aws/ec2/offerings.ts';
import { preferOffering, readAvailableZones } from '../../../infra/custom-resources/zones/read-zones.ts';
import { fallbackTypesOf } from '../../../spec/groups/fallback-types.ts';
import { zoneOf } from '../../../spec/settings/network.ts';
import type { AccountCheck } from './finding.ts';

/**
 * Chooses the availability zones as `cdk deploy` will, and checks that EC2 offers each group's instance type in them.
 */
export const checkInstanceTypes: AccountCheck = async ({ groups, network }, { ec2, region }) => {
  const types = [...new Set(Object.values(groups).map(({ instanceType }) => instanceType))];
  const all = new Set([...types, ...Object.values(groups).flatMap(fallbackTypesOf)]);
  const [available, offered] = await Promise.all([readAvailableZones(ec2), readOfferings(ec2, all)]);
  if (available.length < network.zones) {
    const text =
      `the cluster needs ${network.zones} zones, but ${region} has only ${available.length} for this account. ` +
      'Choose another Region:';
    return { state: 'problem', text, command: 'everswarm init --region us-east-2' };
  }
  const zones = (await preferOffering(ec2, available, types)).slice(0, network.zones);
  for (const group of Object.values(groups)) {
    const { instanceType: type, allocation } = group;
    const ids = allocation.kind === 'size' ? undefined : allocation.logicalIds;
    const groupZones = zones.filter((_, index) => ids?.some((id) => zoneOf(network, id) === index) ?? true);
    const unofferedFallback = fallbackTypesOf(group).find((fallbackType) =>
      groupZones.every((zone) => !offered.has(`${fallbackType} ${zone}`)),
    );
    if (unofferedFallback !== undefined) {
      const text = `${unofferedFallback} is not offered in ${groupZones.join(', ')}. Replace it in the fallbackTypes of swarm.yaml`;
      return { state: 'problem', text };
    }
    const missing = groupZones.filter((zone) => !offered.has(`${type} ${zone}`));
    // A group that declares a `size` instead of fixed IP addresses needs the instance type in only one of its zones,
    // because its machines launch wherever they can.
    if (missing.length === 0 || (ids === undefined && missing.length < groupZones.length)) continue;
    return {
      state: 'problem',
      text: `${type} is not offered in ${missing.join(', ')}. Write one of these into swarm.yaml as instanceType:`,
      command:
        `aws ec2 describe-instance-type-offerings --region ${region} --location-type availability-zone ` +
        `--filters Name=location,Values=${missing[0]} --query "InstanceTypeOfferings[].InstanceType"`,
    };
  }
  return { state: 'ok', text: `${types.join(', ')} in ${zones.join(', ')}` };
};
