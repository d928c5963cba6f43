import { BALANCER_CHECK_LABELS } from '../../../base/names.ts';
import { DAY, type Milliseconds } from '../../../base/time.ts';
import { BALANCER_CHECK_INTERVAL, withoutQuery } from '../../../cluster/addresses/service-address.ts';
import type { RouteSeen } from '../../../cluster/seen/balancer-seen.ts';
import type { SiteVisit } from '../../../cluster/seen/service-list.ts';
import { createRouteFinder } from '../../../cluster/services/symptoms.ts';
import type { DoctorFacts } from '../facts.ts';
import type { Finding } from '../finding.ts';

/** A page that takes this long is rendered by a program. A file or a health endpoint takes a few milliseconds. */
const SLOW_PAGE: Milliseconds = 50;

const REMEDY =
  `Give the checks a cheap path, such as a small file, with the label ${BALANCER_CHECK_LABELS.balancerCheck}. ` +
  'Releases and alerts still request the page. See `everswarm docs addresses`.';

/** Notes the services whose slow page is requested by every check of the load balancer. */
export function noteCostlyChecks({ cluster, services }: Pick<DoctorFacts, 'cluster' | 'services'>): readonly Finding[] {
  if (services?.seen !== true) return [];
  const findRoute = createRouteFinder(cluster);
  // The load balancer has a subnet in each of the cluster's zones, and at least one node in each subnet.
  const nodes = cluster.committed.deployment.subnets.length;
  return services.value.services.flatMap(({ name, visits = [] }): readonly Finding[] => {
    const route = findRoute(name);
    const duration = route && findCheckDuration(route, visits);
    if (route === undefined || duration === undefined || duration < SLOW_PAGE) return [];
    const managers = route.targets.filter(({ state }) => state !== 'draining' && state !== 'unused').length;
    if (managers === 0) return [];
    const checks = (nodes * managers * (DAY / BALANCER_CHECK_INTERVAL)).toLocaleString('en-US');
    const page = withoutQuery(route.healthPath);
    const load = `the load balancer's checks request ${page} about ${checks} times a day`;
    const what = `${name}: ${load}, and that page took ${duration} ms`;
    return [{ check: 'ingress', severity: 'note', what, remedy: REMEDY }];
  });
}

/**
 * How long the path of the load balancer's check took, if a manager has visited that path. The fastest visit counts,
 * because a busy machine can delay any single request.
 */
function findCheckDuration({ healthPath }: RouteSeen, visits: readonly SiteVisit[]): Milliseconds | undefined {
  const durations = visits
    .filter(({ path }) => path === healthPath)
    .flatMap(({ firstAnswerMs }) => firstAnswerMs ?? []);
  return durations.length === 0 ? undefined : Math.min(...durations);
}
