import type { RuleSeen } from '../seen/balancer-seen.ts';
import { cookieOf } from './key-page.ts';
import type { PrivateAccess, ServiceAddress } from './service-address.ts';

/** A rule may have this many values in all its conditions together. Source: quotas of Application Load Balancers. */
export const MOST_VALUES = 5;
/** AWS's guide allows only this many of them in one condition. */
export const MOST_IN_CONDITION = 3;

/** What a rule of the load balancer compares requests with. An empty list is no condition. */
export type RuleConditions = Pick<RuleSeen, 'hosts' | 'paths' | 'cookies' | 'ranges'>;
/** The conditions that say whom a rule admits. */
export type RuleGate = Pick<RuleConditions, 'cookies' | 'ranges'>;

/** The conditions of the address's main rule. A rule needs at least one. */
export function conditionsOf({
  hosts,
  path,
  access,
}: Pick<ServiceAddress, 'hosts' | 'path' | 'access'>): RuleConditions {
  const everyPath = hosts.length === 0 ? ['/*'] : [];
  return { hosts, paths: path === '' ? everyPath : [path, `${path}/*`], ...gateOf(access) };
}

/** All conditions of a rule must match. So beside a key, the ranges need a rule of their own (`guardsOf`). */
export function gateOf(access: PrivateAccess | undefined): RuleGate {
  if (access === undefined) return {};
  return access.key === undefined ? { ranges: access.ranges } : { cookies: [`*${cookieOf(access.key)}*`] };
}

export function hasGate({ cookies = [], ranges = [] }: RuleGate): boolean {
  return cookies.length + ranges.length > 0;
}

/** Whether the load balancer takes a private rule. It then has at most the five wildcards that AWS allows. */
export function fitsRule({ hosts, paths, cookies = [], ranges = [] }: RuleConditions): boolean {
  const all = [hosts, paths, cookies, ranges];
  return all.flat().length <= MOST_VALUES && all.every(({ length }) => length <= MOST_IN_CONDITION);
}

/** True if a rule has the same conditions, in any order. */
export function areSame(one: RuleConditions, other: RuleConditions): boolean {
  return isSamePlace(one, other) && hasSame(one.cookies, other.cookies) && hasSame(one.ranges, other.ranges);
}

export function isSamePlace(one: RuleConditions, other: RuleConditions): boolean {
  return hasSame(one.hosts, other.hosts) && hasSame(one.paths, other.paths);
}

function hasSame(one: readonly string[] = [], other: readonly string[] = []): boolean {
  const values = new Set(other);
  return one.length === other.length && one.every((value) => values.has(value));
}
