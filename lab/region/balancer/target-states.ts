import { targetKey } from '../../machines/balancers/traffic.ts';
import type { JsonObject } from '../protocol/json-service.ts';
import { balancerOf } from './find.ts';
import type { BalancerWorld, LoadBalancer, Target, TargetGroup } from './model.ts';

/** The registered and the draining targets. AWS lists a draining one for the whole deregistration delay. */
export function presentTargets({ ec2 }: BalancerWorld, group: TargetGroup): readonly Target[] {
  const now = ec2.context.clock.now();
  return group.targets.filter(({ drainsUntil }) => drainsUntil === undefined || drainsUntil > now);
}

/** A balancer sends requests only to zones in which it has a subnet. */
export function isInUse({ subnets }: LoadBalancer, { zone }: Target): boolean {
  return subnets.some((one) => one.zone === zone);
}

/** Returns a function that gives a target's state, reason and description. Source: `TargetHealth` in the API. */
export async function healthIn(world: BalancerWorld, group: TargetGroup): Promise<(target: Target) => JsonObject> {
  const balancer = balancerOf(world, group.id);
  const checked = await world.traffic.health();
  return (target) => {
    if (target.drainsUntil !== undefined) {
      return state('draining', 'Target.DeregistrationInProgress', 'Target deregistration is in progress');
    }
    if (balancer === undefined) {
      return state(
        'unused',
        'Target.NotInUse',
        'Target group is not configured to receive traffic from the load balancer',
      );
    }
    if (!isInUse(balancer, target)) {
      const why = 'Target is in an Availability Zone that is not enabled for the load balancer';
      return state('unused', 'Target.NotInUse', why);
    }
    switch (checked.get(targetKey(group.id, target))) {
      case 'healthy':
        return { State: 'healthy' };
      case 'unhealthy':
        return state('unhealthy', 'Target.FailedHealthChecks', 'Health checks failed');
      case 'wrong-status':
        return state('unhealthy', 'Target.ResponseCodeMismatch', 'Health checks failed with an unexpected code');
      case 'timeout':
        return state('unhealthy', 'Target.Timeout', 'Request timed out');
      default:
        return state('initial', 'Elb.InitialHealthChecking', 'Initial health checks in progress');
    }
  };
}

export function state(State: string, Reason: string, Description: string): JsonObject {
  return { State, Reason, Description };
}
