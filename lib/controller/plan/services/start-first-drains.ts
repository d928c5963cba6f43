import { MINUTE } from '../../../base/time.ts';
import { type Cluster, type ClusterWithQuorum, hasQuorum } from '../../../cluster/cluster.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { MovementSeen } from '../../../cluster/seen/impact-seen.ts';
import type { SwarmNode } from '../../../cluster/seen/observation.ts';
import type { SwarmService } from '../../../cluster/seen/services-seen.ts';
import { isUnknownToLeader, takesTasks } from '../../../cluster/swarm/swarm-view.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { Action, ActionOf, Plan } from '../action.ts';
import { formatIds } from '../named.ts';
import { findVoluntarilyDrained } from '../nodes/drain.ts';
import { createWait, withWaits } from '../waits.ts';
import { withoutDrains } from '../without-drains.ts';

type Drain = ActionOf<'drainNodes'>;

/** A service that a drain would interrupt, or whose update it would disturb. */
interface ThreatenedService {
  readonly service: SwarmService;
  /** The nodes that have tasks of the service, and that the plan drains. */
  readonly nodeIds: ReadonlySet<string>;
  readonly next:
    | { readonly kind: 'restart' }
    | { readonly kind: 'wait' }
    /**
     * The service can't be moved first, for the reason in `why`. The node is drained anyway, which interrupts the
     * service.
     */
    | { readonly kind: 'give up'; readonly why: string };
}

/**
 * Delays drains that would interrupt a service with the label `everswarm.drain=start-first`: Swarm would stop its last
 * running tasks before others run. So the controller pauses the node, which then gets no new tasks, and restarts the
 * service. Docker starts the new tasks on other machines before it stops the old ones. Then the controller drains the
 * node. If the new tasks don't run in time, it drains the node without them. It changes no settings of a service, so a
 * crash leaves nothing to restore. This keeps Safety 18.
 */
export function moveServicesBeforeDrains(cluster: Cluster, plan: Plan): Plan {
  if (listDrainedNodes(plan).length === 0 || !hasQuorum(cluster)) return plan;
  const threatened = findThreatenedServices(cluster, new Set(listDrainedNodes(plan)));
  const waits = threatened.flatMap(({ service, next }) =>
    next.kind === 'wait' ? [createWait(cluster, until('successorsRunning'), service.name)] : [],
  );
  const actions = plan.actions.flatMap((action): readonly Action[] => {
    if (action.kind !== 'drainNodes') return [action];
    const affectedServices = threatened.filter(({ nodeIds }) => action.nodeIds.some((id) => nodeIds.has(id)));
    return [...planMoves(cluster, action, affectedServices), ...keepUndelayedDrain(action, affectedServices)];
  });
  return { ...plan, actions, waiting: withWaits(plan, waits) };
}

function listDrainedNodes({ actions }: Plan): readonly string[] {
  return actions.flatMap((action) => (action.kind === 'drainNodes' ? action.nodeIds : []));
}

const UNLISTED = { cause: 'no manager can list the services', remedy: 'check "docker service ls" on a manager' };
const TRUNCATED = {
  cause: "a manager's report has no room for all services with a label for drains or rebalancing",
  remedy: 'remove these labels from some services',
};

/**
 * Postpones all voluntary drains while the list of services is incomplete, because any of them could end the last task
 * of a service with the label `everswarm.drain=start-first` (Safety 7).
 */
export function delayUntilServicesListed(cluster: Cluster, plan: Plan): Plan {
  if (!hasQuorum(cluster)) return plan;
  const { services } = cluster.swarm;
  if (services !== undefined && services.lacksSome !== true) return plan;
  const { cause, remedy } = services === undefined ? UNLISTED : TRUNCATED;
  const voluntary = new Map(
    listDrainedNodes(plan).flatMap((nodeId) => {
      const instanceId = findVoluntarilyDrained(cluster, nodeId);
      return instanceId === undefined ? [] : [[nodeId, instanceId] as const];
    }),
  );
  if (voluntary.size === 0) return plan;
  const risk = `draining ${formatIds([...voluntary.values()])} could interrupt one`;
  const reason = `${cause}, and ${risk}; ${remedy}`;
  return {
    ...plan,
    actions: withoutDrains(plan.actions, voluntary),
    held: [...plan.held, { rule: 'unknown-services', subject: cluster.name, reason, until: undefined }],
    waiting: withWaits(plan, [createWait(cluster, until('servicesListed'), cluster.name)]),
  };
}

/** True while Docker replaces the service's tasks. After some minutes, the controller no longer waits for that. */
export function isUpdating({ update, changedFor }: SwarmService | MovementSeen): boolean {
  return update === 'running' && changedFor < LIMITS.successor;
}

/** Pauses the nodes that can't be drained yet, and restarts their services. */
function planMoves(
  { swarm }: ClusterWithQuorum,
  drain: Drain,
  threatened: readonly ThreatenedService[],
): readonly Action[] {
  const { via, reason } = drain;
  const active = new Set(swarm.nodes.filter(takesTasks).map(({ id }) => id));
  const nodeIds = drain.nodeIds.filter((id) => isDelayed(threatened, id) && active.has(id));
  const services = threatened.flatMap(({ service: { id, name }, next }) =>
    next.kind === 'restart' ? [{ id, name }] : [],
  );
  if (nodeIds.length === 0 && services.length === 0) return [];
  return [{ kind: 'moveServices', nodeIds, services, via, reason }];
}

/**
 * Reduces a drain action to the nodes that don't have to wait for a start-first service. If draining those nodes
 * interrupts such a service, because it can't be moved, the action's reason says so.
 */
function keepUndelayedDrain(drain: Drain, threatened: readonly ThreatenedService[]): readonly Action[] {
  const nodeIds = drain.nodeIds.filter((id) => !isDelayed(threatened, id));
  if (nodeIds.length === 0) return [];
  const interrupted = threatened.flatMap(({ service, nodeIds: serviceNodeIds, next }) =>
    next.kind === 'give up' && nodeIds.some((id) => serviceNodeIds.has(id))
      ? [`${service.name} is interrupted: ${next.why}`]
      : [],
  );
  return [{ ...drain, nodeIds, reason: [drain.reason, ...interrupted].join('; ') }];
}

function isDelayed(threatened: readonly ThreatenedService[], nodeId: string): boolean {
  return threatened.some(({ nodeIds, next }) => next.kind !== 'give up' && nodeIds.has(nodeId));
}

function findThreatenedServices(
  { swarm }: ClusterWithQuorum,
  drained: ReadonlySet<string>,
): readonly ThreatenedService[] {
  const others = swarm.nodes.filter(({ id }) => !drained.has(id));
  const staying = new Set(others.filter(takesTasks).map(({ id }) => id));
  return (swarm.services?.services ?? []).flatMap((service): readonly ThreatenedService[] => {
    const drainedNodeIds = service.tasks.flatMap(({ nodeId = '' }) => (drained.has(nodeId) ? [nodeId] : []));
    if (!service.startsFirst || drainedNodeIds.length === 0) return [];
    const worksElsewhere = service.tasks.some(({ nodeId = '', isRunning }) => isRunning && staying.has(nodeId));
    if (worksElsewhere && !isUpdating(service)) return [];
    return [{ service, nodeIds: new Set(drainedNodeIds), next: chooseNextStep(service, others) }];
  });
}

function chooseNextStep(service: SwarmService, others: readonly SwarmNode[]): ThreatenedService['next'] {
  const { update, changedFor, tasks, isMovable } = service;
  const giveUp = (why: string) => ({ kind: 'give up', why }) as const;
  // A node that a new leader hasn't heard from yet gets no tasks, but may take them soon, so it is worth waiting.
  const mayComeBack = others.some((node) => isUnknownToLeader(node) && node.availability === 'active');
  const noPlace = (why: string) => (mayComeBack ? ({ kind: 'wait' } as const) : giveUp(why));
  if (!others.some(takesTasks)) return noPlace('no other machine takes tasks');
  const hasUnplacedTask = changedFor >= LIMITS.placement && tasks.some(({ nodeId }) => nodeId === undefined);
  if (hasUnplacedTask) return noPlace('no other machine can run it');
  if (isUpdating(service)) return { kind: 'wait' };
  if (update === 'running') return giveUp(`its update takes longer than ${LIMITS.successor / MINUTE} min`);
  if (update === 'paused') return giveUp('its update is paused');
  if (update === 'rolled back' && changedFor < LIMITS.successor) return giveUp('its new tasks failed');
  if (!isMovable) return giveUp('its update_config lacks "order: start-first" or "failure_action: rollback"');
  return { kind: 'restart' };
}
