import {
  DescribeTargetHealthCommand,
  type ElasticLoadBalancingV2Client,
  paginateDescribeTargetGroups,
  type TargetGroup,
  type TargetHealthDescription,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { requireField, withObservationError } from '../../../aws/calls/aws-fields.ts';
import { TARGET_GROUP_PREFIX } from '../../../base/names.ts';
import type { RouteSeen, TargetSeen } from '../../../cluster/seen/balancer-seen.ts';
import type { IngressDeployment } from '../../../spec/spec.ts';
import type { ServicesOf } from './tags.ts';

const CALL = 'DescribeTargetGroups';
/** The largest page that `DescribeTargetGroups` allows. */
const PAGE_SIZE = 400;

export interface GroupSeen extends Pick<RouteSeen, 'serviceId' | 'targetGroupArn' | 'healthPath' | 'protocol'> {
  /**
   * True if any listener rule refers to the target group, whether the controller or somebody else has created that
   * rule.
   */
  readonly isNamed: boolean;
}

/**
 * Reads the target groups that the controller has created for this cluster. Lists all target groups of the Region,
 * because that is the only way to find those that no rule uses.
 * @throws ObservationError
 */
export async function readTargetGroups(
  client: ElasticLoadBalancingV2Client,
  ingress: IngressDeployment,
  servicesOf: ServicesOf,
): Promise<readonly GroupSeen[]> {
  const candidates = await withObservationError(CALL, async () => {
    const all: TargetGroup[] = [];
    const pages = paginateDescribeTargetGroups({ client }, { PageSize: PAGE_SIZE });
    for await (const page of pages) all.push(...(page.TargetGroups ?? []));
    return all.filter((group) => mayBeOwn(group, ingress));
  });
  const groups = candidates.map(({ TargetGroupArn, HealthCheckPath = '/', Protocol, LoadBalancerArns = [] }) => ({
    targetGroupArn: requireField(TargetGroupArn, CALL, 'TargetGroupArn', 'a target group'),
    healthPath: HealthCheckPath,
    protocol: Protocol === 'HTTPS' ? ('https' as const) : ('http' as const),
    isNamed: LoadBalancerArns.length > 0,
  }));
  const services = await servicesOf(groups.map(({ targetGroupArn }) => targetGroupArn));
  return groups.flatMap((group) => {
    const serviceId = services.get(group.targetGroupArn);
    return serviceId === undefined ? [] : [{ ...group, serviceId }];
  });
}

/** Rules out other clusters' target groups without reading their tags. A target group has at most one load balancer. */
function mayBeOwn(group: TargetGroup, { vpcId, loadBalancerArn }: IngressDeployment): boolean {
  const { TargetGroupName = '', VpcId, LoadBalancerArns = [] } = group;
  const isFree = LoadBalancerArns.length === 0;
  return (
    TargetGroupName.startsWith(TARGET_GROUP_PREFIX) &&
    VpcId === vpcId &&
    (isFree || LoadBalancerArns.includes(loadBalancerArn))
  );
}

/** Reads the targets of one target group, with their health. @throws ObservationError */
export function readTargets(
  client: ElasticLoadBalancingV2Client,
  TargetGroupArn: string,
  abortSignal?: AbortSignal,
): Promise<readonly TargetSeen[]> {
  const call = 'DescribeTargetHealth';
  return withObservationError(call, async () => {
    const command = new DescribeTargetHealthCommand({ TargetGroupArn });
    const { TargetHealthDescriptions = [] } = await client.send(command, { ...(abortSignal && { abortSignal }) });
    return TargetHealthDescriptions.map(({ Target, TargetHealth }) => ({
      address: requireField(Target?.Id, call, 'Id', `a target of ${TargetGroupArn}`),
      port: requireField(Target?.Port, call, 'Port', `a target of ${TargetGroupArn}`),
      state: toTargetState(TargetHealth),
      reason: TargetHealth?.Reason,
    }));
  });
}

/**
 * AWS may add states. A state that is unknown here becomes `unavailable`, which says nothing about a target's health.
 */
function toTargetState(health: TargetHealthDescription['TargetHealth']): TargetSeen['state'] {
  switch (health?.State) {
    case 'initial':
    case 'healthy':
    case 'unhealthy':
    case 'draining':
    case 'unused':
      return health.State;
    default:
      return 'unavailable';
  }
}
