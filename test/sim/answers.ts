import type { BalancerWorld, RuleCondition } from '../../lab/region/balancer/model.ts';
import { orderedRules } from '../../lab/region/balancer/rules.ts';
import { wildcard } from '../../lab/region/ec2/listing.ts';
import { TAG } from '../../lib/base/names.ts';
import { conditionsFor, isAboutClient, placeIn } from './address-places.ts';

/**
 * The service that gets a client's requests for a place, such as `*.example.com/api`. The client begins with HTTP, and
 * follows a redirect. @returns the service's id; `undefined`: the load balancer answers itself
 */
export function serviceAt(world: BalancerWorld, place: string, hasRight = true): string | undefined {
  const [name = '', path = ''] = place.split('/');
  const host = name === '*' ? 'other.test' : name.replace('*', 'any');
  const matches = (one: RuleCondition) =>
    isAboutClient(one)
      ? hasRight
      : one.values.some((value) => wildcard(value).test(one.field === 'host-header' ? host : `/${path}`));
  for (const port of [80, 443]) {
    const listener = world.listeners.find((one) => one.port === port);
    const rules = listener === undefined ? [] : orderedRules(world, listener.id);
    const action = rules.find(({ conditions }) => conditions.every(matches))?.action;
    if (action?.kind === 'redirect') continue;
    return action?.kind === 'forward' ? world.groups.get(action.groupArn)?.tags.get(TAG.service) : undefined;
  }
  return undefined;
}

/** True if the service has a rule for exactly this place, and not only one for every host. */
export function hasRuleFor({ rules, groups }: BalancerWorld, serviceId: string, place: string): boolean {
  const own = rules.filter(
    ({ action, conditions }) =>
      action.kind === 'forward' &&
      groups.get(action.groupArn)?.tags.get(TAG.service) === serviceId &&
      placeIn(conditions) === conditionsFor(place),
  );
  return own.length > 0;
}
