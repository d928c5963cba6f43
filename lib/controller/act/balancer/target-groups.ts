import { createHash } from 'node:crypto';
import {
  CreateTargetGroupCommand,
  DeregisterTargetsCommand,
  DescribeTargetGroupAttributesCommand,
  type ElasticLoadBalancingV2Client,
  ModifyTargetGroupAttributesCommand,
  ModifyTargetGroupCommand,
  RegisterTargetsCommand,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { IncompleteAnswerError } from '../../../aws/calls/incomplete-answer.ts';
import { isAwsError, isUnavailable } from '../../../aws/errors.ts';
import { TAG, TARGET_GROUP_PREFIX } from '../../../base/names.ts';
import { SECOND } from '../../../base/time.ts';
import {
  BALANCER_CHECK_INTERVAL,
  chooseBalancerCheckPath,
  type ServiceAddress,
} from '../../../cluster/addresses/service-address.ts';
import type { BalancerTarget } from '../../../cluster/seen/balancer-seen.ts';
import type { IngressDeployment } from '../../../spec/spec.ts';

/**
 * Seconds for which AWS drains a deregistered target. This covers a request that takes the whole idle timeout of 60 s,
 * and some seconds until the deregistration takes effect, which `npm run verify:aws` measures.
 */
export const DEREGISTRATION_DELAY = 70;

/** A silent manager's requests stay open, so it gets hardly any more of them even before its health checks fail. */
const ROUTING_ALGORITHM = { Key: 'load_balancing.algorithm.type', Value: 'least_outstanding_requests' };

const PROTOCOLS = { http: 'HTTP', https: 'HTTPS' } as const;

type CheckedAddress = Pick<ServiceAddress, 'healthPath' | 'balancerCheckPath' | 'protocol'>;

/** A target group's health check, for which any status below 500 is healthy. Without a protocol, AWS would use HTTP. */
const buildHealthCheck = (address: CheckedAddress) => ({
  HealthCheckProtocol: PROTOCOLS[address.protocol],
  HealthCheckPath: chooseBalancerCheckPath(address),
  HealthCheckIntervalSeconds: BALANCER_CHECK_INTERVAL / SECOND,
  HealthCheckTimeoutSeconds: 4,
  HealthyThresholdCount: 2,
  UnhealthyThresholdCount: 2,
  Matcher: { HttpCode: '200-499' },
});

/**
 * Names the target group of a service. A service always gets the same name, so a repeated request creates no second
 * group. AWS requires names that are unique in a Region and have at most 32 characters.
 */
function nameTargetGroup(
  { serviceId, protocol }: Pick<ServiceAddress, 'serviceId' | 'protocol'>,
  { loadBalancerArn }: IngressDeployment,
): string {
  const key = `${loadBalancerArn} ${serviceId}${protocol === 'https' ? ' https' : ''}`;
  const hash = createHash('sha256').update(key).digest('hex');
  return `${TARGET_GROUP_PREFIX}${hash}`.slice(0, 32);
}

/** The tags of a service's rule and target group. */
export function buildBalancerTags(cluster: string, serviceId: string) {
  return [
    { Key: TAG.cluster, Value: cluster },
    { Key: TAG.service, Value: serviceId },
  ];
}

/** Creates a service's target group, unless it exists. Returns its ARN. @throws IncompleteAnswerError */
export async function createTargetGroup(
  client: ElasticLoadBalancingV2Client,
  address: CheckedAddress & Pick<ServiceAddress, 'serviceId'>,
  cluster: string,
  ingress: IngressDeployment,
): Promise<string> {
  const { TargetGroups = [] } = await client.send(
    new CreateTargetGroupCommand({
      Name: nameTargetGroup(address, ingress),
      TargetType: 'ip',
      Protocol: PROTOCOLS[address.protocol],
      // AWS requires a default port, which is never used, because each target is registered with its own port.
      Port: 80,
      VpcId: ingress.vpcId,
      ...buildHealthCheck(address),
      Tags: buildBalancerTags(cluster, address.serviceId),
    }),
  );
  const arn = TargetGroups[0]?.TargetGroupArn;
  if (arn === undefined) throw new IncompleteAnswerError('CreateTargetGroup', 'the group');
  return arn;
}

export async function changeHealthPath(
  client: ElasticLoadBalancingV2Client,
  TargetGroupArn: string,
  address: CheckedAddress,
): Promise<void> {
  await client.send(new ModifyTargetGroupCommand({ TargetGroupArn, ...buildHealthCheck(address) }));
}

/**
 * Sets the deregistration delay and, if AWS allows it, the routing algorithm. Call this before the group gets targets,
 * because AWS drains them for as long as the delay says.
 */
export async function setInitialAttributes(
  client: ElasticLoadBalancingV2Client,
  TargetGroupArn: string,
): Promise<void> {
  const delay = { Key: 'deregistration_delay.timeout_seconds', Value: String(DEREGISTRATION_DELAY) };
  try {
    await client.send(
      new ModifyTargetGroupAttributesCommand({ TargetGroupArn, Attributes: [delay, ROUTING_ALGORITHM] }),
    );
  } catch (error) {
    if (!isAwsError(error) || isUnavailable(error)) throw error;
    // The site also works with round robin. `RoutingAlgorithms` tries again later, and logs why AWS refuses.
    await client.send(new ModifyTargetGroupAttributesCommand({ TargetGroupArn, Attributes: [delay] }));
  }
}

export async function usesRoundRobin(client: ElasticLoadBalancingV2Client, TargetGroupArn: string): Promise<boolean> {
  const { Attributes = [] } = await client.send(new DescribeTargetGroupAttributesCommand({ TargetGroupArn }));
  return Attributes.some(({ Key, Value }) => Key === ROUTING_ALGORITHM.Key && Value === 'round_robin');
}

export async function setRoutingAlgorithm(client: ElasticLoadBalancingV2Client, TargetGroupArn: string): Promise<void> {
  await client.send(new ModifyTargetGroupAttributesCommand({ TargetGroupArn, Attributes: [ROUTING_ALGORITHM] }));
}

export async function registerTargets(
  client: ElasticLoadBalancingV2Client,
  TargetGroupArn: string,
  targets: readonly BalancerTarget[],
): Promise<void> {
  if (targets.length === 0) return;
  await client.send(new RegisterTargetsCommand({ TargetGroupArn, Targets: targets.map(toTargetDescription) }));
}

export async function deregisterTargets(
  client: ElasticLoadBalancingV2Client,
  TargetGroupArn: string,
  targets: readonly BalancerTarget[],
): Promise<void> {
  if (targets.length === 0) return;
  await client.send(new DeregisterTargetsCommand({ TargetGroupArn, Targets: targets.map(toTargetDescription) }));
}

function toTargetDescription({ address, port }: BalancerTarget) {
  return { Id: address, Port: port };
}
