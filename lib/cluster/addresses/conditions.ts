import type { RuleSeen } from '../seen/balancer-seen.ts';
import { formatKeyCookie } from './key-page.ts';
import type { PrivateAccess, ServiceAddress } from './service-address.ts';

/** A rule may have this many values in all its conditions together. Source: quotas of Application Load Balancers. */
export const MAX_RULE_VALUES = 5;
/**
 * One condition of a load balancer rule may have this many values. Source: AWS's guide for Application Load Balancers.
 */
export const MAX_CONDITION_VALUES = 3;

/**
 * The conditions with which a load balancer rule compares requests. An empty list means that there is no such
 * condition.
 */
export type RuleConditions = Pick<RuleSeen, 'hosts' | 'paths' | 'cookies' | 'ranges'>;
/** The conditions of a load balancer rule that limit access: a cookie with a secret key, or the visitor's IP ranges. */
export type RuleGate = Pick<RuleConditions, 'cookies' | 'ranges'>;

/** Builds the conditions of the main load balancer rule for a service's URL. AWS needs at least one condition. */
export function buildRuleConditions({
  hosts,
  path,
  access,
}: Pick<ServiceAddress, 'hosts' | 'path' | 'access'>): RuleConditions {
  const everyPath = hosts.length === 0 ? ['/*'] : [];
  return { hosts, paths: path === '' ? everyPath : [path, `${path}/*`], ...buildRuleGate(access) };
}

/**
 * Builds the condition that admits visitors to a private URL. All conditions of a rule must match, so if there is a
 * key, the IP ranges need a second rule.
 */
export function buildRuleGate(access: PrivateAccess | undefined): RuleGate {
  if (access === undefined) return {};
  return access.key === undefined ? { ranges: access.ranges } : { cookies: [`*${formatKeyCookie(access.key)}*`] };
}

export function hasGate({ cookies = [], ranges = [] }: RuleGate): boolean {
  return cookies.length + ranges.length > 0;
}

/**
 * True if AWS accepts these conditions for a private rule. Such a rule also stays within the limit of five wildcards.
 */
export function fitsRule({ hosts, paths, cookies = [], ranges = [] }: RuleConditions): boolean {
  const all = [hosts, paths, cookies, ranges];
  return all.flat().length <= MAX_RULE_VALUES && all.every(({ length }) => length <= MAX_CONDITION_VALUES);
}

/** True if two rules have the same conditions, in any order. */
export function haveSameConditions(one: RuleConditions, other: RuleConditions): boolean {
  return (
    haveSameHostsAndPaths(one, other) &&
    haveSameValues(one.cookies, other.cookies) &&
    haveSameValues(one.ranges, other.ranges)
  );
}

export function haveSameHostsAndPaths(one: RuleConditions, other: RuleConditions): boolean {
  return haveSameValues(one.hosts, other.hosts) && haveSameValues(one.paths, other.paths);
}

function haveSameValues(one: readonly string[] = [], other: readonly string[] = []): boolean {
  const values = new Set(other);
  return one.length === other.length && one.every((value) => values.has(value));
}
