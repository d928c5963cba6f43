import { compareText } from '../../../base/text/text-order.ts';
import { shutDown } from '../../../cluster/aws-delays.ts';
import type { Cluster, ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { homeInWords, volumesAt } from '../../../cluster/disks/homes-in-use.ts';
import { isLive } from '../../../cluster/groups/groups.ts';
import { machineAt } from '../../../cluster/groups/logical-ids.ts';
import type { SwarmNode } from '../../../cluster/seen/observation.ts';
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
  const isOpen = (logicalId: string) => machineAt(cluster, logicalId) !== undefined || hasNode(logicalId);
  for (const logicalId of formerIds) if (!isOpen(logicalId)) markVolumes(cluster, draft, logicalId);
  const homes = formerIds.filter((logicalId) => isOpen(logicalId) && servesDisks(cluster, logicalId));
  for (const logicalId of homes) {
    draft.hold('retirement', logicalId, `not removing it: ${homeInWords(volumesAt(cluster.records, logicalId))}`);
  }
  const open = formerIds.filter((logicalId) => isOpen(logicalId) && !homes.includes(logicalId));
  if (open.length === 0 || draft.terminates) return;
  const isLeader = (logicalId: string) => leadsAt(swarm, logicalId);
  // A dead member goes first, because it still counts for the quorum.
  const dead = new Set(open.filter((logicalId) => isDeadMember(cluster, logicalId)));
  // Then a machine outside the Swarm: it needs no drain, for which the others may wait long.
  const canEnd = (logicalId: string) => !hasNode(logicalId) && retirementRefusal(cluster, logicalId) === undefined;
  const [next] = [...open].sort(
    (a, b) =>
      Number(dead.has(b)) - Number(dead.has(a)) ||
      Number(canEnd(b)) - Number(canEnd(a)) ||
      Number(isLeader(a)) - Number(isLeader(b)) ||
      compareText(b, a),
  );
  if (next === undefined) return;
  // Removing a dead voter helps the quorum, so it needs none of the checks below.
  if (dead.has(next)) {
    retire(cluster, draft, next);
    return;
  }
  const refusal = retirementRefusal(cluster, next);
  if (refusal === undefined) retire(cluster, draft, next);
  else draft.hold(refusal.rule, next, refusal.reason);
}

/** A home stays until its disks have moved. One that costs the quorum a vote goes anyway, and its disks outlive it. */
function servesDisks(cluster: ClusterWithQuorum, logicalId: string): boolean {
  const machine = machineAt(cluster, logicalId);
  if (machine === undefined || !isLive(machine) || volumesAt(cluster.records, logicalId).length === 0) return false;
  return !cluster.swarm.voters.some((node) => isMemberOf(node, logicalId) && node.raft?.reachability === 'unreachable');
}

function retire(cluster: ClusterWithQuorum, draft: Draft, logicalId: string): void {
  const { records, swarm } = cluster;
  const reason = `${logicalId} is no longer declared`;
  const machine = machineAt(cluster, logicalId);
  const nodes = swarm.nodes.filter((node) => isMemberOf(node, logicalId));
  if (nodes.length === 0) {
    const ends = machine !== undefined && (isLive(machine) || machine.state === 'stopped');
    if (ends) draft.act({ kind: 'terminate', instanceIds: [machine.id], reason });
    else if (machine !== undefined) draft.waitForAws(shutDown(machine.id), logicalId);
    return;
  }
  const operation = records.operations.get(machine?.id ?? '');
  if (machine !== undefined && operation?.kind !== 'leaving' && isLive(machine)) {
    beginRemoval(cluster, draft, machine, reason);
    return;
  }
  const since = operation?.since ?? 0;
  for (const node of nodes) {
    const via = leadsAt(swarm, logicalId) ? otherThan(swarm, logicalId) : swarm.via;
    if (via === undefined) {
      draft.hold('retirement', logicalId, 'no other healthy manager can run the commands to remove it');
      return;
    }
    if (!drainBeforeLeaving(cluster, draft, node, { since, via, name: logicalId, reason })) continue;
    planNodeRemoval(draft, node, { via, reason });
  }
}

/** True if the listed voter can't come back: its machine is gone, stopped or replaced, or its volume is blank. */
function isDeadMember(cluster: ClusterWithQuorum, logicalId: string): boolean {
  const machine = machineAt(cluster, logicalId);
  if (machine === undefined || machine.state === 'stopped') return true;
  const answer = cluster.answerOf(machine.id);
  const isBlank = answer?.kind === 'answered' && answer.probe.raftState === 'none';
  const nodes = cluster.swarm.nodes.filter((node) => isMemberOf(node, logicalId));
  const isFormer = (node: SwarmNode) => node.state === 'down' && (isBlank || instanceIdOf(node) !== machine.id);
  return nodes.length > 0 && nodes.every(isFormer);
}

/** Another manager, to run the commands that demote this one. */
function otherThan({ agreeingManagers: witnesses, voters }: QuorumView, logicalId: string): string | undefined {
  return witnesses.find(({ nodeId }) => {
    const node = voters.find(({ id }) => id === nodeId);
    return node !== undefined && isHealthyVoter(node) && !isMemberOf(node, logicalId);
  })?.instanceId;
}

function markVolumes({ volumes }: Cluster, draft: Draft, logicalId: string): void {
  for (const volume of volumes) {
    if (volume.logicalId !== logicalId || volume.mark !== undefined || volume.attachedTo !== undefined) continue;
    if (volume.state !== 'available') continue;
    const reason = `${logicalId} is no longer declared; its volume is kept`;
    draft.act({ kind: 'markVolume', volumeId: volume.id, logicalId, mark: 'retired', reason });
  }
}
