import type { Cluster } from '../../../cluster/cluster.ts';
import type { Wait } from '../../../cluster/input.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { RouteSeen } from '../../../cluster/seen/balancer-seen.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { Plan } from '../action.ts';
import { createWait, withWaits } from '../waits.ts';
import { withoutDrains } from '../without-drains.ts';
import { servingManagers } from './targets.ts';
import { DESCRIBED, whyTargetsUnknown } from './unseen.ts';

/**
 * Delays the next voluntary replacement or removal of a manager until the load balancer finds the other managers
 * healthy, which takes some seconds for a new manager. After two minutes, the work begins anyway. A service without any
 * healthy target delays nothing. While AWS doesn't describe the load balancer, the work doesn't begin, because the
 * controller could not deregister the manager.
 */
export function delayUntilTargetsHealthy(cluster: Cluster, plan: Plan): Plan {
  const { balancer } = cluster.observation;
  if (balancer === undefined) return plan;
  const begun = plan.actions.flatMap((action) => (action.kind === 'beginOperation' ? [action.operation] : []));
  const leavingManagers = cluster.allManagers.filter(
    ({ machine, health }) =>
      health.kind === 'healthy' &&
      begun.some(
        ({ kind, instanceId }) => instanceId === machine?.instance.id && (kind === 'rolling' || kind === 'leaving'),
      ),
  );
  if (leavingManagers.length === 0) return plan;
  const staying = servingManagers(cluster).filter((address) =>
    leavingManagers.every(({ logicalId }) => logicalId !== address),
  );
  const waits = listWaitsForTargets(cluster, staying);
  if (waits.length === 0) return plan;
  const planWithWaits = { ...plan, waiting: withWaits(plan, waits) };
  if (whyTargetsUnknown(cluster) === undefined && waits.every(({ since }) => cluster.now - since >= LIMITS.balancer))
    return planWithWaits;
  const machines = leavingManagers.flatMap(({ machine, logicalId }) =>
    machine === undefined ? [] : cluster.nodesAt(logicalId).map(({ id }) => [id, machine.instance.id] as const),
  );
  return { ...planWithWaits, actions: withoutDrains(plan.actions, new Map(machines)) };
}

function listWaitsForTargets(cluster: Cluster, staying: readonly string[]): readonly Wait[] {
  const { balancer } = cluster.observation;
  if (balancer?.seen !== true || whyTargetsUnknown(cluster) !== undefined)
    return [createWait(cluster, DESCRIBED, cluster.name)];
  const working = balancer.value.routes.filter(({ targets }) => targets.some(({ state }) => state === 'healthy'));
  // True if the manager is ready for requests in this target group. The state `unused` counts too, because a target
  // keeps that state for good if the load balancer isn't enabled in the target's zone.
  const isReady = ({ targets }: RouteSeen, manager: string) =>
    targets.some(({ address, state }) => address === manager && (state === 'healthy' || state === 'unused'));
  return staying
    .filter((address) => !working.every((route) => isReady(route, address)))
    .map((address) => createWait(cluster, until('targetHealthy'), address));
}
