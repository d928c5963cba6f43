import { compareText } from '../../../base/text/text-order.ts';
import { listNeededRuleIds } from '../../../cluster/addresses/guards.ts';
import type { ServiceAddress } from '../../../cluster/addresses/service-address.ts';
import type { BalancerSeen, RouteSeen } from '../../../cluster/seen/balancer-seen.ts';
import { findKeptGuards } from './guards.ts';

/** The highest priority that a rule of the load balancer can have. Source: ELB API Reference, `CreateRule`. */
const HIGHEST_PRIORITY = 50_000;

/**
 * Assigns a priority to each listener rule that the services need, by rule id (see `listNeededRuleIds`). The load
 * balancer uses the first rule that matches. So exact hosts come before wildcards, and long paths before short ones.
 * Rules keep their priorities unless their order is wrong, or no number is free where a new rule belongs.
 */
export function assignRulePriorities(
  addresses: readonly ServiceAddress[],
  routes: ReadonlyMap<string, RouteSeen>,
  seen: BalancerSeen,
): ReadonlyMap<string, number> {
  const { routes: allRoutes, guards = [], foreignPriorities } = seen;
  const currentPriorities = new Map(
    addresses.flatMap(({ serviceId }): readonly [string, number][] => {
      const rule = routes.get(serviceId)?.rule;
      return rule === undefined ? [] : [[serviceId, rule.priority]];
    }),
  );
  for (const [id, { priority }] of findKeptGuards(addresses, routes, seen)) currentPriorities.set(id, priority);
  const ownPriorities = new Set(currentPriorities.values());
  const others = allRoutes
    .flatMap(({ rule, surplusRules = [] }) => (rule === undefined ? surplusRules : [rule, ...surplusRules]))
    .concat(guards.filter(({ isStray }) => isStray !== true))
    .flatMap(({ priority }) => (ownPriorities.has(priority) ? [] : [priority]));
  const takenPriorities = new Set([...foreignPriorities, ...others]);
  const order = listNeededRuleIds(sortByPrecedence(addresses, currentPriorities));
  return (
    fillPriorities(order, currentPriorities, takenPriorities) ??
    fillPriorities(order, new Map(), takenPriorities) ??
    currentPriorities
  );
}

/**
 * Gives each rule without a priority a free one between those of its neighbours. @returns `undefined` if none is free
 */
function fillPriorities(
  order: readonly string[],
  currentPriorities: ReadonlyMap<string, number>,
  takenPriorities: ReadonlySet<number>,
): ReadonlyMap<string, number> | undefined {
  const priorities = new Map<string, number>();
  let [last, waiting]: [number, string[]] = [0, []];
  for (const id of [...order, undefined]) {
    const next = id === undefined ? HIGHEST_PRIORITY + 1 : currentPriorities.get(id);
    if (next === undefined) {
      waiting.push(id ?? '');
      continue;
    }
    if (next <= last) return undefined;
    if (waiting.length > 0) {
      const free = Array.from({ length: next - last - 1 }, (_, at) => last + 1 + at).filter(
        (candidate) => !takenPriorities.has(candidate),
      );
      if (free.length < waiting.length) return undefined;
      const step = free.length / (waiting.length + 1);
      waiting.forEach((candidate, at) => {
        priorities.set(candidate, free[Math.floor(step * (at + 1))] ?? 0);
      });
    }
    if (id !== undefined) priorities.set(id, next);
    [last, waiting] = [next, []];
  }
  return priorities;
}

/**
 * Sorts the services' URLs into the order of their listener rules. Changes the present order only where a rule would
 * take requests from another one.
 */
function sortByPrecedence(
  addresses: readonly ServiceAddress[],
  currentPriorities: ReadonlyMap<string, number>,
): readonly ServiceAddress[] {
  const priorityOf = ({ serviceId }: ServiceAddress) => currentPriorities.get(serviceId) ?? Number.POSITIVE_INFINITY;
  const rest = [...addresses].sort(
    (a, b) =>
      Number(priorityOf(a) > priorityOf(b)) - Number(priorityOf(a) < priorityOf(b)) ||
      compareText(a.serviceId, b.serviceId),
  );
  const order: ServiceAddress[] = [];
  while (rest.length > 0) {
    const next = rest.findIndex((candidate) => !rest.some((other) => isMoreExact(other, candidate)));
    // Services with several hosts can form a cycle, in which each has a more exact host than another. Then no service
    // has to come first, `next` is -1, and the first in the present order is taken.
    order.push(...rest.splice(Math.max(0, next), 1));
  }
  return order;
}

/**
 * True if the first service has a more exact host (`a.example.com` against `*.example.com`) or, for the same host, a
 * longer path than the other service. A request that matches both belongs to the first service.
 */
export function isMoreExact(address: ServiceAddress, other: ServiceAddress): boolean {
  return hostsOf(address).some((host) =>
    hostsOf(other).some((wide) =>
      host === wide ? address.path.length > other.path.length : matchesWildcard(wide, host),
    ),
  );
}

function hostsOf({ hosts }: ServiceAddress): readonly string[] {
  return hosts.length === 0 ? ['*'] : hosts;
}

/** True if a host with a wildcard, such as `*.example.com`, matches this host. */
export function matchesWildcard(wildcard: string, host: string): boolean {
  return wildcard.startsWith('*') && host.endsWith(wildcard.slice(1));
}
