import type { ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { sortedLogicalIdsOf } from '../../../cluster/groups/groups.ts';
import { isBeingReplaced } from '../../../cluster/groups/replacement.ts';
import { hasLeftSwarm } from '../../../cluster/health/worker-health.ts';
import type { InstanceSeen, SwarmNode } from '../../../cluster/seen/observation.ts';
import { isMemberOf, machinesAt, ownLogicalId } from '../../../cluster/swarm/node-owner.ts';
import { findPromotedWorkers, isAtManagerLogicalId, isManagerNode } from '../../../cluster/swarm/promoted-workers.ts';
import { findFailedVoters } from '../../../cluster/swarm/strength.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import { isDrastic, needsLeader } from '../action-table.ts';
import type { Draft } from '../draft.ts';
import { planNodeRemoval, whyDead, whyNamelessDead } from './membership.ts';

/**
 * Removes one promoted worker that can't come back from the Raft group. Its node still counts for the quorum, so it
 * goes before the repair of any manager. That is always safe, because a dead node has no vote to lose.
 * @returns true if such a node exists. The planner then adds no voter
 */
export function removeDeadVote(cluster: ClusterWithQuorum, draft: Draft): boolean {
  const { swarm } = cluster;
  for (const node of swarm.nodes) {
    if (!isManagerNode(node) || isAtManagerLogicalId(cluster, node) || isAtUnknownLogicalId(cluster, node)) continue;
    const why = whyVoteless(cluster, node);
    if (why === undefined) continue;
    const reason = `node ${node.id} of a promoted worker: ${why}`;
    planNodeRemoval(draft, node, { via: swarm.via, reason });
    return true;
  }
  return false;
}

/**
 * True if the node claims a fixed IP address (logical ID) that no group declares. Such a manager isn't treated as a
 * promoted worker: `planDeadNodes` reports it, or `removeFormerManagers` removes it.
 * A node with the controller's node labels never counts, because a worker could make that claim about its own IP
 * address. Only managers can set node labels, and they label only the cluster's machines.
 */
function isAtUnknownLogicalId({ groups }: ClusterWithQuorum, node: SwarmNode): boolean {
  if (ownLogicalId(node) === undefined || node.labelled) return false;
  return !groups.some(({ spec }) => sortedLogicalIdsOf(spec).some((logicalId) => isMemberOf(node, logicalId)));
}

function whyVoteless(cluster: ClusterWithQuorum, node: SwarmNode): string | undefined {
  // A working machine can take the hostname of a dead machine, and its vote still counts.
  if (node.state !== 'down' && machinesAt(cluster, node.address).length > 0) return undefined;
  const machine = cluster.swarm.machines.get(node.id);
  if (machine === undefined) return whyNamelessDead(cluster, node);
  const answer = cluster.answerOf(machine);
  if (node.state === 'down' && answer !== undefined && hasLeftSwarm(answer)) return `${machine} has left the Swarm`;
  return whyDead(cluster, node, machine);
}

/**
 * Demotes workers that a person has promoted, one at a time. Until every declared manager is healthy, the Swarm may
 * need them for its quorum. Nothing else may change the managers in the same plan.
 */
export function demotePromotedWorkers(cluster: ClusterWithQuorum, draft: Draft): void {
  const { managers, swarm } = cluster;
  const failed = new Set(findFailedVoters(cluster).map(({ id }) => id));
  // Promoted workers that have failed come first: they have no vote to lose, and they block the replacement of
  // managers.
  const promoted = findPromotedWorkers(cluster).toSorted(
    (a, b) => Number(failed.has(b.node.id)) - Number(failed.has(a.node.id)),
  );
  if (promoted.length === 0) return;
  for (const { node } of promoted) failed.delete(node.id);
  const unhealthy = managers.filter(({ health }) => health.kind !== 'healthy');
  const isReplacing = managers.some(({ machine }) => machine !== undefined && isBeingReplaced(cluster, machine));
  const isBusy = isReplacing || draft.dueActions.some((action) => isDrastic(action) || needsLeader(action));
  for (const [index, { instance, node }] of promoted.entries()) {
    const problem = `a person promoted ${instance.id} to manager, but it is declared as a worker`;
    if (index === 0 && unhealthy.length === 0 && failed.size === 0 && !isBusy) {
      draft.act({ kind: 'demoteNode', nodeId: node.id, via: swarm.via, reason: problem });
    } else {
      const reason = `${problem}; it keeps its vote until every other manager is healthy and none is being changed`;
      draft.hold('promoted-worker', instance.id, reason);
    }
  }
}

/**
 * True if the machine is a worker that a person has promoted to manager. Its removal then waits until
 * `demotePromotedWorkers` has demoted it. Otherwise it could be the Swarm's leader, and no manager that the controller
 * trusts would count the tasks that are left after its drain.
 */
export function awaitsDemotion(cluster: ClusterWithQuorum, draft: Draft, { id }: InstanceSeen): boolean {
  if (!cluster.nodesOn(id).some(isManagerNode)) return false;
  draft.wait(until('nodeDemoted'), id);
  return true;
}
