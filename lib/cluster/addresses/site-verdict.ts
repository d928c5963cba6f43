/**
 * Decides whether visitors get a site. Releases, alerts, `status` and the trial of an AMI all use this verdict, with or
 * without a load balancer.
 * Why: docs/decisions/0052-a-manager-visits-the-sites.md
 */

import type { RouteSeen } from '../seen/balancer-seen.ts';
import type { SiteVisit } from '../seen/service-list.ts';

/** True if a request shows that a site is down. Waiting for a first certificate is no failure, as DNS may not be set. */
export function hasVisitFailed({ answer, isLoop, deadEnd }: Pick<SiteVisit, 'answer' | 'isLoop' | 'deadEnd'>): boolean {
  if (typeof answer === 'number') return answer >= 500 || isLoop === true || deadEnd !== undefined;
  return answer !== 'unknown' && answer !== 'uncertified';
}

/**
 * False if the manager had no time left for this host, because the service's other hosts were slow. Such a visit is
 * left out of the verdict, because a slow site with many hosts would otherwise always count as unknown.
 */
export function hadTurn({ unfinished }: SiteVisit): boolean {
  return unfinished !== 'other-hosts';
}

/**
 * Whether the requested page has redirected, and only a later page is unknown. That ends an earlier failure of the
 * requested page, but not a failure behind its redirect.
 */
export function isUnknownBehindRedirect({ answer, firstAnswerMs }: SiteVisit): boolean {
  return answer === 'unknown' && firstAnswerMs !== undefined;
}

/** Says whether any of these visits has failed, or returns `undefined` if that is unknown. */
export function hasDeadSite(visits: readonly SiteVisit[]): boolean | undefined {
  if (visits.some(hasVisitFailed)) return true;
  return visits.filter(hadTurn).some(({ answer }) => answer === 'unknown') ? undefined : false;
}

/** Whether the load balancer has checked a service, and has found no healthy target. */
export function failsEveryCheck({ targets }: RouteSeen): boolean {
  const states = new Set(targets.map(({ state }) => state));
  return states.has('unhealthy') && !states.has('healthy');
}

/** AWS's reasons for a check that got a wrong status, and for one whose connection was refused or closed. */
const REFUSED_CHECK: ReadonlySet<string | undefined> = new Set([
  'Target.ResponseCodeMismatch',
  'Target.FailedHealthChecks',
]);

/**
 * Says whether the load balancer can't bring visitors to a service, or returns `undefined` if that is unknown. Failed
 * checks don't prove that: a check names an IP address as its host, which a server may refuse, and a load balancer
 * without a healthy target sends the requests to all targets.
 */
export function isCutOffByBalancer(route: RouteSeen, visits: readonly SiteVisit[] | undefined): boolean | undefined {
  if (route.unread !== undefined) return undefined;
  const states = new Set(route.targets.map(({ state }) => state));
  if (states.has('healthy')) return false;
  if (!states.has('unhealthy')) return states.has('initial') || states.has('unavailable') ? undefined : true;
  if (route.servesVisitors !== undefined) return !route.servesVisitors;
  // No request could go through the load balancer, as for a private host. A check that was refused has at least reached
  // a manager, and a visit tests the rest of the way.
  const reachesManager = route.targets.some(({ reason }) => REFUSED_CHECK.has(reason));
  return reachesManager && visits !== undefined ? hasDeadSite(visits) : true;
}

/** Says whether a service's site is down, or returns `undefined` if that is unknown. */
export function isSiteDown(
  visits: readonly SiteVisit[] | undefined,
  isCutOff: boolean | undefined,
): boolean | undefined {
  const signs = [hasDeadSite(visits ?? []), isCutOff];
  if (signs.includes(true)) return true;
  return signs.includes(undefined) ? undefined : false;
}

/** Whether an answer is the load balancer's own, by its header `Server`. Services send another name, or none. */
export function isBalancerAnswer({ server = '' }: { readonly server?: string | undefined }): boolean {
  return /^awselb\b/.test(server);
}
