/**
 * Checks what a visitor gets through the machine that tests a new AMI. For alerts it is enough if any machine answers,
 * but after this test all machines get the new AMI. So the test checks this one machine.
 */

import { outsidePorts } from '../../spec/flavors/outside-ports.ts';
import type { ClusterSpec } from '../../spec/spec.ts';
import { failsEveryCheck, hasDeadSite, isCutOffByBalancer } from '../addresses/site-verdict.ts';
import { buildSiteQuestion, listSitePorts } from '../addresses/sites.ts';
import type { Cluster, ClusterWithQuorum } from '../cluster.ts';
import type { RouteSeen, TargetSeen } from '../seen/balancer-seen.ts';
import type { PlacedService } from '../seen/trial-seen.ts';
import { createRouteFinder } from '../services/symptoms.ts';
import type { TrialEvidence } from './evidence.ts';

/** What the load balancer says about one manager. `unknown`: the load balancer has not decided, or was not read. */
type ManagerHealth = 'healthy' | 'unhealthy' | 'unknown';

/** True if the service has sites without a load balancer, and a manager has got an answer from each of them. */
export function hasAnsweringSites({ visits }: PlacedService): boolean {
  return (
    visits !== undefined && !visits.some(({ isBehindBalancer }) => isBehindBalancer) && hasDeadSite(visits) === false
  );
}

/**
 * Finds the checks of the load balancer that fail although these services work. A service that refuses the check on
 * every manager says nothing about the managers.
 */
export function findFailedChecks(cluster: Cluster, services: readonly PlacedService[]) {
  const findRoute = createRouteFinder(cluster);
  const { refusing = [], others = [] } = Object.groupBy(services, ({ name }) => {
    const route = findRoute(name);
    return route !== undefined && failsEveryCheck(route) ? 'refusing' : 'others';
  });
  const targets = others.flatMap(({ name }) => findRoute(name)?.targets ?? []);
  const addresses = targets.filter(({ state }) => state === 'unhealthy').map(({ address }) => address);
  return {
    unhealthyManagers: [...new Set(addresses)].sort(),
    ...(refusing.length > 0 && { refusingChecks: refusing.map(({ version }) => version) }),
  };
}

/**
 * Chooses the manager that sends HTTP requests to the sites while a new AMI is tested. That is the manager with the new
 * AMI, because a manager prefers its own machine, and so tests that machine. Returns `undefined` if any
 * manager may send the requests.
 */
export function chooseVisitor(cluster: Cluster, candidateId: string): string | undefined {
  return cluster.trustedManagers.has(candidateId) && buildSiteQuestion(cluster) !== undefined ? candidateId : undefined;
}

/**
 * Finds a site that answered before the new AMI, and to which a manager can no longer connect. Alerts always ignore
 * such a site, because a security group may block the manager. The AMI's test ignores it only if that is possible: the
 * cluster has several machines, and the web ports aren't open to everybody.
 */
export function findUnreachableSite(cluster: ClusterWithQuorum, evidence: TrialEvidence, service: PlacedService) {
  const mayBeFiltered = cluster.machines.length > 1 && !areSitesPublic(cluster.committed.spec);
  if (mayBeFiltered || !evidence.baseline.withSites?.includes(service.version)) return undefined;
  return service.visits?.find(({ answer, unfinished }) => answer === 'unknown' && unfinished === undefined);
}

function areSitesPublic(spec: ClusterSpec): boolean {
  const open = outsidePorts(spec).filter(({ protocol, source }) => protocol === 'tcp' && source === '0.0.0.0/0');
  return listSitePorts(spec).every((port) => open.some(({ from, to }) => from <= port && port <= to));
}

/**
 * Returns a function that says whether the load balancer finds the machine with the new AMI healthy for a service. A
 * machine counts as healthy if it needs no such check: it is a worker, or its IP address failed the check before.
 */
export function readCandidateHealth(
  cluster: ClusterWithQuorum,
  { baseline, candidate }: TrialEvidence,
): (service: PlacedService) => ManagerHealth {
  const { balancer } = cluster.observation;
  const address = cluster.allManagers.find(({ machine }) => machine?.instance.id === candidate.instanceId)?.logicalId;
  if (balancer === undefined || address === undefined) return () => 'healthy';
  if (baseline.unhealthyManagers?.includes(address)) return () => 'healthy';
  if (!balancer.seen || cluster.serviceAddresses === undefined) return () => 'unknown';
  const findRoute = createRouteFinder(cluster);
  return ({ name, version, visits }) => {
    const route = findRoute(name);
    if (route === undefined) return 'healthy';
    const health = findTargetHealth(route, address);
    if (health !== 'unhealthy' || !baseline.refusingChecks?.includes(version)) return health;
    const targets = route.targets.filter((target) => target.address === address);
    return isCutOffByBalancer({ ...route, targets }, visits) === true ? 'unhealthy' : 'healthy';
  };
}

function findTargetHealth({ targets, unread }: RouteSeen, address: string): ManagerHealth {
  if (unread !== undefined) return 'unknown';
  const hasState = (wanted: TargetSeen['state']) =>
    targets.some((target) => target.address === address && target.state === wanted);
  // The target state `unused` counts as healthy. A manager stays in it if the load balancer doesn't use its
  // availability zone.
  if (hasState('healthy') || hasState('unused')) return 'healthy';
  return hasState('unhealthy') ? 'unhealthy' : 'unknown';
}
