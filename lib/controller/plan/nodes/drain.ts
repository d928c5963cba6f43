import type { Timestamp } from '../../../base/time.ts';
import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { isDrainVoluntary } from '../../../cluster/groups/replacement.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { InstanceSeen, SwarmNode } from '../../../cluster/seen/observation.ts';
import { mayRunTasks } from '../../../cluster/swarm/swarm-view.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { Draft } from '../draft.ts';

/** The reason why a node leaves, and since when. */
interface Leaving {
  /** When the drain was decided. The time limit for the node's tasks counts from then. */
  readonly since: Timestamp;
  /** The manager that runs the command. @default the leader */
  readonly via?: string | undefined;
  /** The machine's name in messages. */
  readonly name: string;
  readonly reason: string;
}

/**
 * Drains a node before its machine is stopped, and waits until the node's tasks have ended. A task may take as long as
 * its service's `stop_grace_period`. A node that a person has drained already isn't changed.
 * If the time is up before the drain has even begun, a repair goes ahead without it, but a voluntary drain gets its
 * time again.
 * @returns true if the machine may be stopped: no tasks are left, or their time is over
 */
export function drainBeforeLeaving(
  cluster: ClusterWithQuorum,
  draft: Draft,
  node: SwarmNode,
  { since, via = cluster.swarm.via, name, reason }: Leaving,
): boolean {
  const { swarm, records, now } = cluster;
  if (!mayRunTasks(node)) return true;
  const voluntarilyDrainedId = findVoluntarilyDrained(cluster, node.id);
  // The drain gets extra time if a service has the label `everswarm.drain=start-first`, because that service's tasks
  // are started on other machines before the drain (`moveServicesBeforeDrains`).
  const mayMove = swarm.services?.services.some(({ startsFirst }) => startsFirst) ?? voluntarilyDrainedId !== undefined;
  if (now - since >= (mayMove ? LIMITS.successor : 0) + LIMITS.drain + (node.stopGrace ?? 0)) {
    const operation = voluntarilyDrainedId === undefined ? undefined : records.operations.get(voluntarilyDrainedId);
    if (operation === undefined || node.availability === 'drain') return true;
    // The drain was postponed beyond its time limit and hasn't begun, so the time for the node's tasks to end starts
    // again.
    draft.act({ kind: 'beginOperation', operation: { ...operation, since: now }, reason });
  }
  if (node.availability !== 'drain') {
    draft.actOnNode('drainNodes', { nodeId: node.id, via, reason });
    return false;
  }
  // An unknown number of tasks doesn't count as zero.
  if (node.tasks === 0) return true;
  draft.wait(until('tasksEnded'), name);
  return false;
}

/** The id of the node's machine if its drain is voluntary, and `undefined` if the drain is part of a repair. */
export function findVoluntarilyDrained(cluster: ClusterWithQuorum, nodeId: string): string | undefined {
  const instance = cluster.instancesById.get(cluster.swarm.machines.get(nodeId) ?? '');
  return instance !== undefined && isDrainVoluntary(cluster, instance) ? instance.id : undefined;
}

/** Starts to remove a machine: records the removal and drains its nodes. */
export function beginRemoval(
  cluster: ClusterWithQuorum,
  draft: Draft,
  { id: instanceId }: InstanceSeen,
  reason: string,
): void {
  const since = cluster.now;
  draft.act({ kind: 'beginOperation', operation: { kind: 'leaving', instanceId, since }, reason });
  for (const node of cluster.nodesOn(instanceId)) {
    drainBeforeLeaving(cluster, draft, node, { since, name: instanceId, reason });
  }
}
