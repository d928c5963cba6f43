import { activeTargets, targetKey } from '../../machines/balancers/traffic.ts';
import type { RequestTarget } from '../../machines/host.ts';
import { wildcard } from '../ec2/listing.ts';
import type { BalancerWorld } from './model.ts';
import { trafficPlan } from './traffic-plan.ts';

/**
 * The targets to which a load balancer sends requests for a URL now. None if it answers by itself, or if no load balancer
 * has this name.
 */
export async function requestTargets(world: BalancerWorld, url: string): Promise<readonly RequestTarget[]> {
  const { protocol, hostname, port, pathname } = new URL(url);
  // A URL has its host name in lower case.
  const balancer = world.balancers.find(({ dnsName }) => dnsName.toLowerCase() === hostname);
  const plan = trafficPlan(world).find(({ arn }) => arn === balancer?.id);
  const listener = plan?.listeners.find((one) => one.port === Number(port || (protocol === 'https:' ? 443 : 80)));
  const rule = listener?.rules.find(({ hosts, paths }) => matches(hosts, hostname) && matches(paths, pathname));
  const action = rule?.action ?? listener?.otherwise;
  if (action?.kind !== 'forward') return [];
  const health = await world.traffic.health();
  return activeTargets(action.group).filter((one) => health.get(targetKey(action.group.arn, one)) === 'healthy');
}

function matches(patterns: readonly string[], text: string): boolean {
  return patterns.length === 0 || patterns.some((pattern) => wildcard(pattern).test(text));
}
