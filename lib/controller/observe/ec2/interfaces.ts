import { type EC2Client, type NetworkInterface, paginateDescribeNetworkInterfaces } from '@aws-sdk/client-ec2';
import { clusterFilter, requireField, tagOf, withObservationError } from '../../../aws/calls/aws-fields.ts';
import { TAG } from '../../../base/names.ts';
import type { InterfaceSeen } from '../../../cluster/seen/observation.ts';

const CALL = 'DescribeNetworkInterfaces';

/**
 * Every network interface with the cluster's tag.
 * @throws ObservationError
 */
export function readInterfaces(ec2: EC2Client, cluster: string): Promise<InterfaceSeen[]> {
  return withObservationError(CALL, async () => {
    const interfaces: InterfaceSeen[] = [];
    const pages = paginateDescribeNetworkInterfaces(
      { client: ec2, pageSize: 1000 },
      { Filters: clusterFilter(cluster) },
    );
    for await (const page of pages) {
      for (const networkInterface of page.NetworkInterfaces ?? []) interfaces.push(toInterfaceSeen(networkInterface));
    }
    return interfaces;
  });
}

function toInterfaceSeen(networkInterface: NetworkInterface): InterfaceSeen {
  const id = requireField(networkInterface.NetworkInterfaceId, CALL, 'NetworkInterfaceId', 'an interface');
  return {
    id,
    logicalId: tagOf(networkInterface.TagSet, TAG.logicalId),
    privateIp: requireField(networkInterface.PrivateIpAddress, CALL, 'PrivateIpAddress', id),
    subnetId: requireField(networkInterface.SubnetId, CALL, 'SubnetId', id),
    zone: requireField(networkInterface.AvailabilityZone, CALL, 'AvailabilityZone', id),
    status: requireField(networkInterface.Status, CALL, 'Status', id),
    attachedTo: networkInterface.Attachment?.InstanceId,
  };
}
