import type { ServiceAddress } from './service-address.ts';

/** A rule may have this many values in all its conditions together. Source: quotas of Application Load Balancers. */
export const MOST_VALUES = 5;

/** What a rule of the load balancer compares requests with. An empty list is no condition. */
export interface RuleConditions {
  readonly hosts: readonly string[];
  readonly paths: readonly string[];
}

/** The conditions of the address's rule. A rule needs at least one. */
export function conditionsOf({ hosts, path }: Pick<ServiceAddress, 'hosts' | 'path'>): RuleConditions {
  if (path !== '') return { hosts, paths: [path, `${path}/*`] };
  return { hosts, paths: hosts.length === 0 ? ['/*'] : [] };
}

/** True if a rule has the same conditions, in any order. */
export function areSame(one: RuleConditions, other: RuleConditions): boolean {
  return hasSame(one.hosts, other.hosts) && hasSame(one.paths, other.paths);
}

function hasSame(one: readonly string[], other: readonly string[]): boolean {
  const values = new Set(other);
  return one.length === other.length && one.every((value) => values.has(value));
}
