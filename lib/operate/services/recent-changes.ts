/**
 * Right after a command has repaired a service, Swarm still lists the failed tasks, and the load balancer still has its
 * failed checks. These functions keep the views from taking that older evidence for the present state.
 */

import { MINUTE, type Milliseconds, type Timestamp } from '../../base/time.ts';
import { hasDeadSite } from '../../cluster/addresses/site-verdict.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { RouteSeen } from '../../cluster/seen/balancer-seen.ts';
import type { ListedService } from '../../cluster/seen/service-list.ts';
import { seemToShareStack } from '../../cluster/services/scaled-to-zero.ts';
import type { ClusterSituation } from '../situation.ts';

/** For this long after a change, a service that lacks tasks counts as starting. */
export const TASK_START_TIME = 10 * MINUTE;
/** For this long after a change, a service whose URL lacks healthy targets counts as starting. */
export const URL_OPENING_TIME = 2 * MINUTE;

/** Returns when the last finished restore or move of a volume in a service's stack was ordered, or `-Infinity`. */
export function findLastDiskChange({ records }: Cluster, service: string): Timestamp {
  const disks = [...(records.disks?.values() ?? [])].filter(({ volume }) => seemToShareStack(volume, service));
  return Math.max(...disks.flatMap(({ doneOrder }) => doneOrder ?? []));
}

/** The whole stack counts, because a command often repairs a site by changing only its database. */
function measureTimeSinceChange(
  { name, changedFor }: ListedService,
  { cluster, stacks = [] }: ClusterSituation,
): Milliseconds {
  const releases = stacks.filter(({ subject, release }) => release !== undefined && name.startsWith(`${subject}_`));
  const changedAt = Math.max(findLastDiskChange(cluster, name), ...releases.map(({ at }) => at));
  return Math.min(changedFor, cluster.now - changedAt);
}

/**
 * Forgets the crashes of a service that runs after a change. A service in a crash loop also runs between its crashes, so
 * the next crash must be overdue. If the service's site answers, it is enough that the last crash is older than the change.
 */
export function withoutRepairedCrashes(
  service: ListedService,
  situation: ClusterSituation,
  answers: boolean,
): ListedService {
  const { running, wanted, failures } = service;
  const [newest, previous] = failures;
  if (newest === undefined || previous === undefined || running < wanted) return service;
  const sinceChange = measureTimeSinceChange(service, situation);
  const isOver = (answers && newest > sinceChange) || newest > 1.5 * (previous - newest);
  return isOver && sinceChange < TASK_START_TIME ? { ...service, failures: [] } : service;
}

/**
 * Whether a site has just answered a manager, and only checks that may be older than its last change speak against it.
 * That matters if no request can pass the load balancer to verify those checks, as for a private host.
 */
export function mayChecksLagBehind(
  site: ListedService,
  route: RouteSeen | undefined,
  situation: ClusterSituation,
): boolean {
  if (site.visits === undefined || hasDeadSite(site.visits) !== false) return false;
  if (route === undefined || route.servesVisitors === false) return false;
  return measureTimeSinceChange(site, situation) < URL_OPENING_TIME;
}
