/** Finds out who could reach a service or a host when it last ran, also if it doesn't run now. */

import type { ServiceSpec } from '../../docker/service-spec.ts';
import { hasAddress } from '../../swarm/addressed-service.ts';
import { hasPrivateHost, listHostsAndPaths } from '../../swarm/specs/private-host.ts';
import type { RuleContext } from '../rule.ts';
import { markForPlace, markForService } from './private-marks.ts';

/** The services that a stack had at one time. */
export type StackVersion = readonly ServiceSpec[];

export type AccessContext = Pick<RuleContext, 'before' | 'inventory'>;

/** A service or a host that was private when it last ran. */
export interface PrivatePast {
  /**
   * The Swarm spec with which the service or host last ran. It is `undefined` if only a "was private" marker
   * (`private-marks.ts`) is left, because a marker doesn't say who was admitted.
   */
  readonly spec: ServiceSpec | undefined;
}

/** Lists the stack's versions, the newest first: the running services, then those before each stored release. */
export function listStackVersions({ before, inventory }: AccessContext): readonly StackVersion[] {
  return [before.services.map(({ Spec }) => Spec), ...(inventory.formerVersions ?? [])];
}

/**
 * Finds out whether a service, and each of its hosts and paths (`places`), was private when it last ran. The entry for
 * the service comes first.
 */
export function findPrivatePasts(
  spec: ServiceSpec,
  context: AccessContext,
  places: readonly string[] = listHostsAndPaths(spec),
): readonly PrivatePast[] {
  const servicePast = findPast(markForService(spec.Name ?? ''), (one) => one.Name === spec.Name, context);
  const placePasts = places.map((place) => {
    // A path such as `a.example.com/b/c` may never have been served by itself, but a private host also covers the paths
    // below it. So its parents are looked up too, and the longest path with a known past decides.
    const pasts = withParentPaths(place).map((outer) =>
      findPast(markForPlace(outer), (one) => listHostsAndPaths(one).includes(outer), context),
    );
    return pasts.find((past) => past !== 'unknown') ?? 'unknown';
  });
  // If all of the service's hosts and paths were public when they were last served, nothing counts as private, even if
  // a service of this name was once private. That doesn't apply to a service that is private right now.
  const isPrivateNow = context.before.services.some(({ Spec }) => Spec.Name === spec.Name && hasPrivateHost(Spec));
  if (!isPrivateNow && placePasts.every((past) => past === 'public')) return [];
  return [servicePast, ...placePasts].filter((past) => typeof past === 'object');
}

/** Finds the hosts and paths that a spec would make public, although they or the service were last private. */
export function findOpenedPlaces(spec: ServiceSpec, context: AccessContext): readonly string[] {
  if (!hasAddress(spec) || hasPrivateHost(spec)) return [];
  const current = context.before.services.find(({ Spec }) => Spec.Name === spec.Name)?.Spec ?? {};
  const publicNow = hasPrivateHost(current) ? [] : listHostsAndPaths(current);
  return listHostsAndPaths(spec).filter(
    (place) => !publicNow.includes(place) && findPrivatePasts(spec, context, [place]).length > 0,
  );
}

/** Returns the host of a host with a path, such as `shop.example.com` for `shop.example.com/admin`. */
export function hostOfPlace(place: string): string {
  return place.replace(/\/.*/, '');
}

function findPast(
  mark: string,
  matches: (spec: ServiceSpec) => boolean,
  context: AccessContext,
): PrivatePast | 'public' | 'unknown' {
  const isMatch = (spec: ServiceSpec): boolean => matches(spec) && hasAddress(spec);
  const running = context.before.services.map(({ Spec }) => Spec).find(isMatch);
  const last = running ?? context.inventory.formerVersions?.flat().find(isMatch);
  if (last !== undefined && hasPrivateHost(last)) return { spec: last };
  // The stored releases have gaps and cover only this stack. So a Docker config that marks the host or service as "was
  // private" outweighs a stored release in which it was public.
  if (running === undefined && context.before.configs?.includes(mark)) return { spec: undefined };
  return last === undefined ? 'unknown' : 'public';
}

/**
 * Lists a URL's host and path, followed by its parents. For `a.example.com/b/c`, the parents are `a.example.com/b` and
 * `a.example.com`.
 */
function withParentPaths(place: string): readonly string[] {
  const parts = place.split('/');
  return parts.map((_, dropped) => parts.slice(0, parts.length - dropped).join('/'));
}
