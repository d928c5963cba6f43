import { Annotations, Token } from 'aws-cdk-lib';
import type * as ec2 from 'aws-cdk-lib/aws-ec2';
import type { Construct } from 'constructs';
import { managerGroup } from '../../../spec/groups/groups.ts';
import { zoneOf } from '../../../spec/settings/network.ts';
import type { ClusterSpec } from '../../../spec/spec.ts';
import { NetworkChoiceError, type SwarmNetwork } from './network.ts';

/**
 * Where the load balancer is, and whether the internet can reach it.
 *
 * @param selection default: the subnets of the cluster
 * @throws NetworkChoiceError
 */
export function chooseIngressSubnets(
  network: SwarmNetwork,
  selection: ec2.SubnetSelection | undefined,
): { readonly subnets: readonly ec2.ISubnet[]; readonly isPublic: boolean } {
  const { vpc, subnets: clusterSubnets } = network;
  if (selection === undefined)
    return { subnets: clusterSubnets, isPublic: clusterSubnets.every((subnet) => network.isPublic(subnet)) };
  const { subnets } = vpc.selectSubnets(selection);
  const privateIds = [...vpc.privateSubnets, ...vpc.isolatedSubnets].map(({ subnetId }) => subnetId);
  const privateSubnets = subnets.filter(({ subnetId }) => privateIds.includes(subnetId));
  if (privateSubnets.length > 0) {
    const ids = privateSubnets.map(({ subnetId }) => subnetId).join(', ');
    throw new NetworkChoiceError(
      `ingressSubnets contains private subnets: ${ids}. Select public ones, e.g. { subnetType: SubnetType.PUBLIC }. ` +
        'For a load balancer that only the VPC can reach, remove ingressSubnets.',
    );
  }
  if (subnets.length < 2) {
    throw new NetworkChoiceError(
      `ingressSubnets selects ${subnets.length} subnets. A load balancer needs at least two, each in its own zone.`,
    );
  }
  return { subnets, isPublic: true };
}

/** The longest subnet mask that AWS accepts for a load balancer, which needs eight free addresses in each subnet. */
const LONGEST_MASK = 27;

/** Warns about subnets in which the load balancer works only in part. Such stacks can deploy, so none is refused. */
export function warnAboutIngressSubnets(
  scope: Construct,
  { spec, network }: { readonly spec: ClusterSpec; readonly network: SwarmNetwork },
  subnets: readonly ec2.ISubnet[],
): void {
  const annotations = Annotations.of(scope);
  const { subnetMask } = spec.network;
  if (subnetMask > LONGEST_MASK && subnets.some((subnet) => network.subnets.includes(subnet))) {
    annotations.addWarningV2(
      'everswarm:smallIngressSubnets',
      `network.subnetMask is ${subnetMask}. A load balancer needs eight free addresses in each subnet, or AWS can't ` +
        `create or scale it. Use ${LONGEST_MASK} or less for a new cluster.`,
    );
  }
  const zones = subnets.map(({ availabilityZone }) => availabilityZone);
  const { allocation } = managerGroup(spec).group;
  const unused = (allocation.kind === 'logicalIds' ? allocation.logicalIds : []).filter((address) => {
    const zone = network.subnets[zoneOf(spec.network, address) ?? -1]?.availabilityZone;
    return (
      zone !== undefined && !zones.includes(zone) && ![zone, ...zones].some((zoneName) => Token.isUnresolved(zoneName))
    );
  });
  if (unused.length > 0) {
    annotations.addWarningV2(
      'everswarm:managerWithoutIngressZone',
      `ingressSubnets has subnets only in ${zones.join(', ')}, so the load balancer sends no requests to ` +
        `${unused.join(', ')}. Select a public subnet in the zone of each manager.`,
    );
  }
}
