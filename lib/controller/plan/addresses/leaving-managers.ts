import type { Cluster } from '../../../cluster/cluster.ts';
import { isAboutToStop, isBeingRemoved } from '../../../cluster/groups/in-service.ts';
import type { HeldSymptom } from '../../../cluster/held-rules.ts';
import { findMovableServices } from '../../../cluster/impact/impact.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { Plan } from '../action.ts';
import { stopsAnyOf } from '../impact/disruptions.ts';
import type { DrainDelay } from '../waits.ts';
import { createWait, withWaits } from '../waits.ts';
import { whyTargetsUnknown } from './unseen.ts';

/**
 * Before a working manager stops, it waits to be deregistered from the load balancer, then for its last requests to
 * end.
 */
const DEREGISTERED = until('targetDeregistered');
const NO_REQUESTS = until('requestsEnded');

/** The problems that a manager shows for some seconds while its Docker daemon restarts. */
const TRANSIENT_SYMPTOMS: readonly HeldSymptom[] = ['unreachable', 'engine-down'];

/**
 * Delays the actions that stop a manager for its replacement, removal or restart, until the load balancer no longer
 * lists the manager as a target. A deregistered target can still get requests for a minute.
 * Two minutes after the deregistration, the manager is stopped anyway. The wait for the deregistration itself has no
 * time limit as long as all managers are healthy, because only then does it block no repair.
 * A cluster's only manager doesn't wait, because no other manager takes its requests, and each second would add to its
 * outage.
 * Safety 20: a manager gets no new requests when it leaves.
 */
export function delayUntilRequestsEnd(cluster: Cluster, plan: Plan): Plan {
  const { balancer } = cluster.observation;
  if (balancer === undefined || cluster.allManagers.length === 1) return plan;
  const areTargetsKnown = whyTargetsUnknown(cluster) === undefined;
  const targets = balancer.seen ? balancer.value.routes.flatMap((route) => route.targets) : [];
  // The controller may have just created a target group with this manager in it, although AWS doesn't list that group
  // yet.
  const isOpening = plan.actions.some((action) => action.kind === 'openAddress' && action.seen === undefined);
  const leaving = cluster.allManagers.flatMap(({ logicalId, machine, health }) => {
    const managerTargets = targets.filter(({ address }) => address === logicalId);
    // True if the manager may still be serving requests, so that stopping it must wait until they end. That is so
    // unless the manager is known to be broken. It is also so if the manager only looks as it does during a restart of
    // Docker, while the load balancer is already draining it, because such a brief problem must not cut requests off.
    const mayServeRequests =
      health.kind !== 'broken' ||
      (TRANSIENT_SYMPTOMS.includes(health.symptom) &&
        managerTargets.length > 0 &&
        managerTargets.every(({ state }) => state === 'draining'));
    const isVoluntary = machine !== undefined && mayServeRequests && isAboutToStop(cluster, machine.instance);
    if (!isVoluntary || (areTargetsKnown && managerTargets.length === 0 && !isOpening)) return [];
    const ids = [machine.instance.id, ...cluster.nodesAt(logicalId).map(({ id }) => id)];
    const waitReason =
      areTargetsKnown && managerTargets.every(({ state }) => state === 'draining') ? NO_REQUESTS : DEREGISTERED;
    return plan.actions.some((action) => stopsAnyOf(action, ids))
      ? [{ ids, wait: createWait(cluster, waitReason, logicalId) }]
      : [];
  });
  if (leaving.length === 0) return plan;
  const areAllManagersHealthy = cluster.allManagers.every(({ health }) => health.kind === 'healthy');
  const delayedIds = leaving
    .filter(
      ({ wait }) =>
        cluster.now - wait.since < LIMITS.balancer || (areAllManagersHealthy && wait.kind === DEREGISTERED.kind),
    )
    .flatMap(({ ids }) => ids);
  const actions = plan.actions.filter((action) => !stopsAnyOf(action, delayedIds));
  return {
    ...plan,
    actions,
    waiting: withWaits(
      plan,
      leaving.map(({ wait }) => wait),
    ),
  };
}

/**
 * Delays the drain of a manager that is being replaced or removed until the load balancer has let go of it. Otherwise
 * the services that can run only there, such as a database, would be down during that wait.
 */
export function findDeregistrationDelay(
  cluster: Cluster,
  { actions }: Plan,
  instance: InstanceSeen,
): readonly DrainDelay[] {
  const { balancer } = cluster.observation;
  const { id, logicalId } = instance;
  if (balancer === undefined || logicalId === undefined || cluster.allManagers.length === 1) return [];
  const begins = actions.some((action) => action.kind === 'beginOperation' && action.operation.instanceId === id);
  const isLeaving = cluster.managerIds.all.has(logicalId) && (begins || isBeingRemoved(cluster, instance));
  if (!isLeaving) return [];
  const routes = balancer.seen ? balancer.value.routes : [];
  const targets = routes.flatMap((route) => route.targets).filter(({ address }) => address === logicalId);
  const areTargetsKnown = whyTargetsUnknown(cluster) === undefined;
  if ((areTargetsKnown && targets.length === 0) || servesHostPortAlone(cluster, instance)) return [];
  const isDeregistered = areTargetsKnown && targets.every(({ state }) => state === 'draining');
  const wait = createWait(cluster, isDeregistered ? NO_REQUESTS : DEREGISTERED, logicalId);
  return [{ wait, isOver: cluster.now - wait.since >= LIMITS.balancer }];
}

/** True if a site with a port in host mode is down from the deregistration until the drain has moved its task. */
function servesHostPortAlone(cluster: Cluster, instance: InstanceSeen): boolean {
  return findMovableServices(cluster, { instance, kind: 'drain' }).some(
    ({ service, runsElsewhere }) => !runsElsewhere && service.hosts.length > 0 && service.hostPorts.length > 0,
  );
}
