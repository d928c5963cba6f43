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
 * Removes from the Swarm one worker that a person has promoted to manager, and whose node can't come back.
 * A dead node casts no vote, but Raft still counts it as a member when it works out how many votes are a majority. So
 * removing it is always safe: no vote is lost, and the majority that is needed can only shrink. That is why it goes
 * before the repair of any manager.
 * @returns true if such a node exists. The planner then adds no manager
 */
export function removeDeadVote(cluster: ClusterWithQuorum, draft: Draft): boolean {
  const { swarm } = cluster;
  for (const node of swarm.nodes) {
    if (!isManagerNode(node) || isAtManagerLogicalId(cluster, node) || isAtUnknownLogicalId(cluster, node)) continue;
    const why = whyNodeCannotReturn(cluster, node);
    if (why === undefined) continue;
    const reason = `node ${node.id} of a promoted worker: ${why}`;
    planNodeRemoval(draft, node, { via: swarm.via, reason });
    return true;
  }
  return false;
}

/**
 * True if the node's own labels claim a fixed IP address (logical ID) that is not in `swarm.yaml`. Such a manager isn't
 * treated as a promoted worker: `planDeadNodes` reports it, or `removeFormerManagers` removes it.
 * Always false if the controller has put its node labels on the node, because otherwise a promoted worker could avoid
 * its removal by claiming its own IP address. Node labels can be trusted: only managers set them, and only on the
 * cluster's machines.
 */
function isAtUnknownLogicalId({ groups }: ClusterWithQuorum, node: SwarmNode): boolean {
  if (ownLogicalId(node) === undefined || node.labelled) return false;
  return !groups.some(({ spec }) => sortedLogicalIdsOf(spec).some((logicalId) => isMemberOf(node, logicalId)));
}

function whyNodeCannotReturn(cluster: ClusterWithQuorum, node: SwarmNode): string | undefined {
  // Don't judge a node by its hostname while it isn't down and a machine has its IP address. The node may have taken
  // the hostname of a dead machine, and removing it would cost the Swarm a working vote.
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
  // Demote failed promoted workers first. They cast no vote, so the quorum loses nothing, and no manager can be
  // replaced while they are members of the Raft group.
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
