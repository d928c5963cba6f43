import { compareText } from '../../../base/text/text-order.ts';
import { describeShutdownDelay } from '../../../cluster/aws-delays.ts';
import type { Cluster, ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { describeHomeInUse, volumesAt } from '../../../cluster/disks/homes-in-use.ts';
import { isLive } from '../../../cluster/groups/groups.ts';
import { machineAt } from '../../../cluster/groups/logical-ids.ts';
import type { InstanceSeen, SwarmNode } from '../../../cluster/seen/observation.ts';
import { instanceIdOf, isMemberOf } from '../../../cluster/swarm/node-owner.ts';
import { isHealthyVoter, leadsAt, type QuorumView } from '../../../cluster/swarm/swarm-view.ts';
import { retirementRefusal } from '../disruption-budget.ts';
import type { Draft } from '../draft.ts';
import { beginRemoval, drainBeforeLeaving } from '../nodes/drain.ts';
import { planNodeRemoval } from '../swarm/membership.ts';

/**
 * Removes managers that are no longer declared, one at a time: it drains and demotes the node, removes it from the Swarm,
 * and then terminates the machine. The volume stays and is tagged. All declared managers must be healthy first, so that
 * the quorum survives the removal. The leader goes last.
 */
export function removeFormerManagers(cluster: ClusterWithQuorum, draft: Draft): void {
  const { formerIds, swarm } = cluster;
  const hasNode = (logicalId: string) => swarm.nodes.some((node) => isMemberOf(node, logicalId));
  const isRemaining = (logicalId: string) => machineAt(cluster, logicalId) !== undefined || hasNode(logicalId);
  for (const logicalId of formerIds) if (!isRemaining(logicalId)) tagVolumesAsRetired(cluster, draft, logicalId);
  const managersWithDisks = formerIds.filter((logicalId) => isRemaining(logicalId) && servesDisks(cluster, logicalId));
  for (const logicalId of managersWithDisks) {
    draft.hold('retirement', logicalId, `not removing it: ${describeHomeInUse(volumesAt(cluster.records, logicalId))}`);
  }
  const removable = formerIds.filter((logicalId) => isRemaining(logicalId) && !managersWithDisks.includes(logicalId));
  if (removable.length === 0 || draft.terminates) return;
  const isLeader = (logicalId: string) => leadsAt(swarm, logicalId);
  // The managers to remove that can't come back. They are removed first, because they cast no vote, but Raft still
  // counts them as members, which raises the majority that the Swarm needs.
  const dead = new Set(removable.filter((logicalId) => isDeadMember(cluster, logicalId)));
  // True if the manager's node has already left the Swarm, and its machine may be terminated at once. Such a manager is
  // next after the dead ones, because the others may have to wait long for their drain.
  const canTerminateNow = (logicalId: string) =>
    !hasNode(logicalId) && retirementRefusal(cluster, logicalId) === undefined;
  const [next] = [...removable].sort(
    (a, b) =>
      Number(dead.has(b)) - Number(dead.has(a)) ||
      Number(canTerminateNow(b)) - Number(canTerminateNow(a)) ||
      Number(isLeader(a)) - Number(isLeader(b)) ||
      compareText(b, a),
  );
  if (next === undefined) return;
  // Removing a dead manager helps the quorum, so it doesn't wait until all other managers are healthy.
  if (dead.has(next)) {
    planManagerRemoval(cluster, draft, next);
    return;
  }
  const refusal = retirementRefusal(cluster, next);
  if (refusal === undefined) planManagerRemoval(cluster, draft, next);
  else draft.hold(refusal.rule, next, refusal.reason);
}

/**
 * True if the manager must stay until the disks of services have moved off it. An unreachable voter is removed anyway,
 * because it costs the quorum a vote, and its disks outlive it.
 */
function servesDisks(cluster: ClusterWithQuorum, logicalId: string): boolean {
  const machine = machineAt(cluster, logicalId);
  if (machine === undefined || !isLive(machine) || volumesAt(cluster.records, logicalId).length === 0) return false;
  return !cluster.swarm.voters.some((node) => isMemberOf(node, logicalId) && node.raft?.reachability === 'unreachable');
}

function planManagerRemoval(cluster: ClusterWithQuorum, draft: Draft, logicalId: string): void {
  const { records, swarm } = cluster;
  const reason = `${logicalId} is no longer declared`;
  const machine = machineAt(cluster, logicalId);
  const nodes = swarm.nodes.filter((node) => isMemberOf(node, logicalId));
  if (nodes.length === 0) {
    if (machine !== undefined) terminateFormerManager(draft, machine, { logicalId, reason });
    return;
  }
  const operation = records.operations.get(machine?.id ?? '');
  if (machine !== undefined && operation?.kind !== 'leaving' && isLive(machine)) {
    beginRemoval(cluster, draft, machine, reason);
    return;
  }
  const via = leadsAt(swarm, logicalId) ? findOtherManager(swarm, logicalId) : swarm.via;
  if (via === undefined) {
    draft.hold(
      'retirement',
      logicalId,
      'no other healthy manager can run the commands to remove this manager; the controller waits for one',
    );
    return;
  }
  const leaving = { since: operation?.since ?? 0, via, name: logicalId, reason };
  for (const node of nodes) {
    if (drainBeforeLeaving(cluster, draft, node, leaving)) planNodeRemoval(draft, node, { via, reason });
  }
}

/** Terminates the machine of a manager that is no longer declared, once the Swarm no longer lists the manager. */
function terminateFormerManager(
  draft: Draft,
  machine: InstanceSeen,
  { logicalId, reason }: { readonly logicalId: string; readonly reason: string },
): void {
  if (isLive(machine) || machine.state === 'stopped')
    draft.act({ kind: 'terminate', instanceIds: [machine.id], reason });
  else draft.waitForAws(describeShutdownDelay(machine.id), logicalId);
}

/**
 * True if a manager that the Swarm lists can't come back: its machine is gone, stopped or replaced, or its volume is
 * blank.
 */
function isDeadMember(cluster: ClusterWithQuorum, logicalId: string): boolean {
  const machine = machineAt(cluster, logicalId);
  if (machine === undefined || machine.state === 'stopped') return true;
  const answer = cluster.answerOf(machine.id);
  const isBlank = answer?.kind === 'answered' && answer.probe.raftState === 'none';
  const nodes = cluster.swarm.nodes.filter((node) => isMemberOf(node, logicalId));
  const isFormer = (node: SwarmNode) => node.state === 'down' && (isBlank || instanceIdOf(node) !== machine.id);
  return nodes.length > 0 && nodes.every(isFormer);
}

/**
 * Finds another healthy manager that can run the commands to demote the manager at this fixed IP address (logical ID).
 */
function findOtherManager({ agreeingManagers, voters }: QuorumView, logicalId: string): string | undefined {
  return agreeingManagers.find(({ nodeId }) => {
    const node = voters.find(({ id }) => id === nodeId);
    return node !== undefined && isHealthyVoter(node) && !isMemberOf(node, logicalId);
  })?.instanceId;
}

function tagVolumesAsRetired({ volumes }: Cluster, draft: Draft, logicalId: string): void {
  for (const volume of volumes) {
    if (volume.logicalId !== logicalId || volume.mark !== undefined || volume.attachedTo !== undefined) continue;
    if (volume.state !== 'available') continue;
    const reason = `${logicalId} is no longer declared; its volume is kept`;
    draft.act({ kind: 'markVolume', volumeId: volume.id, logicalId, mark: 'retired', reason });
  }
}
