/**
 * Checks what a visitor gets through the machine that tests a new AMI. For alerts it is enough if any machine answers,
 * but after this test all machines get the new AMI. So the test checks this one machine.
 */

import { outsidePorts } from '../../spec/flavors/outside-ports.ts';
import type { ClusterSpec } from '../../spec/spec.ts';
import { hasDeadSite, listSitePorts } from '../addresses/sites.ts';
import type { Cluster, ClusterWithQuorum } from '../cluster.ts';
import type { RouteSeen, TargetSeen } from '../seen/balancer-seen.ts';
import type { PlacedService } from '../seen/trial-seen.ts';
import { createRouteFinder } from '../services/symptoms.ts';
import type { TrialEvidence } from './evidence.ts';

/** What the load balancer says about one manager. `unknown`: the load balancer has not decided, or was not read. */
type ManagerHealth = 'healthy' | 'unhealthy' | 'unknown';

/** True if the service has sites without a load balancer, and a manager has got an answer from each of them. */
export function hasAnsweringSites({ visits }: PlacedService): boolean {
  return visits !== undefined && hasDeadSite(visits) === false;
}

/** The IP addresses of the managers that fail the load balancer's check for one of these services. */
export function findUnhealthyManagers(cluster: Cluster, services: readonly PlacedService[]): string[] {
  const findRoute = createRouteFinder(cluster);
  const targets = services.flatMap(({ name }) => findRoute(name)?.targets ?? []);
  return [...new Set(targets.filter(({ state }) => state === 'unhealthy').map(({ address }) => address))].sort();
}

/**
 * Chooses the manager that sends HTTP requests to the sites while a new AMI is tested. That is the manager with the new
 * AMI, because a manager prefers the proxy on its own machine, and so tests that machine. Returns `undefined` if any
 * manager may send the requests.
 */
export function chooseVisitor({ trustedManagers, committed }: Cluster, candidateId: string): string | undefined {
  return trustedManagers.has(candidateId) && listSitePorts(committed.spec).length > 0 ? candidateId : undefined;
}

/**
 * Finds a site that answered before the new AMI, and to which a manager can no longer connect. Alerts always ignore
 * such a site, because a security group may block the manager. The AMI's test ignores it only if that is possible: the
 * cluster has several machines, and the web ports aren't open to everybody.
 */
export function findUnreachableSite(cluster: ClusterWithQuorum, evidence: TrialEvidence, service: PlacedService) {
  const mayBeFiltered = cluster.machines.length > 1 && !areSitesPublic(cluster.committed.spec);
  if (mayBeFiltered || !evidence.baseline.withSites?.includes(service.version)) return undefined;
  return service.visits?.find(({ answer }) => answer === 'unknown');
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
): (service: string) => ManagerHealth {
  const { balancer } = cluster.observation;
  const address = cluster.allManagers.find(({ machine }) => machine?.instance.id === candidate.instanceId)?.logicalId;
  if (balancer === undefined || address === undefined) return () => 'healthy';
  if (baseline.unhealthyManagers?.includes(address)) return () => 'healthy';
  if (!balancer.seen || cluster.serviceAddresses === undefined) return () => 'unknown';
  const findRoute = createRouteFinder(cluster);
  return (service) => {
    const route = findRoute(service);
    return route === undefined ? 'healthy' : findTargetHealth(route, address);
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
