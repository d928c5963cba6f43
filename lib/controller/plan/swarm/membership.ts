import type { Cluster, ClusterWithQuorum } from '../../../cluster/cluster.ts';
import { liveMachineAt } from '../../../cluster/disks/disks.ts';
import { isLive, sortedLogicalIdsOf } from '../../../cluster/groups/groups.ts';
import type { Manager } from '../../../cluster/groups/managers.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { Machine } from '../../../cluster/machine.ts';
import type { SwarmNode } from '../../../cluster/seen/observation.ts';
import {
  instanceIdOf,
  isMarkedAsOurs,
  isMemberOf,
  ownLogicalId,
  stripPort,
} from '../../../cluster/swarm/node-owner.ts';
import { findPromotedWorkers, isManagerNode } from '../../../cluster/swarm/promoted-workers.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import { canAddVoter } from '../disruption-budget.ts';
import type { Draft } from '../draft.ts';

/**
 * Removes the old node of a manager whose new volume is blank, before the manager joins as a new member (Safety 5). The
 * old node is a voter that only looks alive, because its address answers again. Until it is gone, no other manager may
 * join or be promoted.
 * @returns true if there is such a node
 */
export function planFormerMembers({ managers, swarm }: ClusterWithQuorum, draft: Draft): boolean {
  for (const { logicalId, machine } of listBlankManagers(managers)) {
    const formerNodes = swarm.nodes.filter((node) => isMemberOf(node, logicalId));
    if (formerNodes.length === 0 || isAboutToShow(formerNodes, machine)) continue;
    for (const node of formerNodes) {
      const reason = `the volume of ${logicalId} is blank, so its old node ${node.id} can't return`;
      planNodeRemoval(draft, node, { via: swarm.via, reason });
    }
    return true;
  }
  return false;
}

/** Removes a node from the Swarm. A manager must be demoted first. */
export function planNodeRemoval(
  draft: Draft,
  node: SwarmNode,
  { via, reason }: { readonly via: string; readonly reason: string },
): void {
  if (isManagerNode(node)) draft.act({ kind: 'demoteNode', nodeId: node.id, via, reason });
  // The node's removal is an action of its own, not shared with other nodes, so that it runs after the node's demotion.
  draft.act({ kind: 'removeNodes', nodeIds: [node.id], via, reason });
}

/** Joins managers to the Swarm, one at a time. */
export function planManagerJoins({ managers, swarm: view }: ClusterWithQuorum, draft: Draft): void {
  for (const { logicalId, machine } of listBlankManagers(managers)) {
    if (view.nodes.some((node) => isMemberOf(node, logicalId))) {
      draft.wait(until('nodeReported'), logicalId);
      continue;
    }
    if (!canAddVoter(view)) {
      draft.wait(until('managersHealthyForJoin'), logicalId);
      return;
    }
    draft.act({
      kind: 'join',
      role: 'manager',
      instanceIds: [machine.instance.id],
      managers: view.joinAddresses,
      via: view.via,
      reason: `${machine.instance.id} at ${logicalId} has booted and is not in the Swarm`,
    });
    return;
  }
}

function listBlankManagers(
  managers: readonly Manager[],
): readonly { readonly logicalId: string; readonly machine: Machine }[] {
  return managers.flatMap(({ logicalId, machine, health }) =>
    health.kind === 'blank' && machine !== undefined ? [{ logicalId, machine }] : [],
  );
}

/** True if the Swarm already lists the machine as a new node, and its own engine will report that within moments. */
function isAboutToShow(nodes: readonly SwarmNode[], { instance }: Machine): boolean {
  return nodes.some((node) => instanceIdOf(node) === instance.id && node.state === 'ready');
}

/**
 * Promotes declared managers whose node is a worker: they handed over their leadership before a replacement, or a person
 * demoted them. It promotes one at a time, and only while the other managers allow another voter.
 * @returns true if such a manager exists. The planner then changes no other membership
 */
export function planPromotions({ managers, swarm: view }: ClusterWithQuorum, draft: Draft): boolean {
  const demoted = managers.flatMap(({ logicalId, health }) =>
    health.kind === 'demoted' ? [{ logicalId, node: health.node }] : [],
  );
  const [first] = demoted;
  if (first === undefined) return false;
  const { logicalId, node } = first;
  if (node.state !== 'ready') draft.wait(until('nodeReadyForPromotion'), logicalId);
  else if (!canAddVoter(view)) draft.wait(until('managersHealthyForPromotion'), logicalId);
  else {
    const reason = `${logicalId} is declared as a manager, but its node ${node.id} is a worker`;
    draft.act({ kind: 'promoteNode', nodeId: node.id, via: view.via, reason });
  }
  return true;
}

export function planWorkerJoins(
  { swarm: view }: ClusterWithQuorum,
  draft: Draft,
  instanceIds: readonly string[],
): void {
  // The managers share the work, because the agent of each runs only a few commands at once.
  const managers = view.agreeingManagers.map(({ instanceId }) => instanceId);
  for (let start = 0; start < instanceIds.length; start += LIMITS.command) {
    const batch = instanceIds.slice(start, start + LIMITS.command);
    const via = managers[(start / LIMITS.command) % managers.length] ?? view.via;
    draft.act({
      kind: 'join',
      role: 'worker',
      instanceIds: batch,
      managers: view.joinAddresses,
      via,
      clusterId: view.clusterId,
      reason: `${batch.length === 1 ? `${batch[0]} has` : `${batch.length} workers have`} booted outside the Swarm`,
    });
  }
}

/**
 * Removes the nodes of workers whose machine is gone (Safety 12). Nodes that were never ours stay, and so do managers,
 * which `removeDeadVote` handles.
 */
export function planDeadNodes(cluster: ClusterWithQuorum, draft: Draft): void {
  const { swarm, formerIds } = cluster;
  const promoted = new Set(findPromotedWorkers(cluster).map(({ node }) => node.id));
  const leaving = new Set(draft.actions.flatMap((action) => (action.kind === 'removeNodes' ? action.nodeIds : [])));
  for (const node of swarm.nodes) {
    if (leaving.has(node.id) || formerIds.some((logicalId) => isMemberOf(node, logicalId))) continue;
    if (!isManagerNode(node)) removeWorkerIfDead(cluster, draft, node);
    else if (!promoted.has(node.id)) holdUndeclaredManager(cluster, draft, node);
  }
}

/** Reports a manager that looks like one of our machines, although its IP address is not declared. */
function holdUndeclaredManager({ managers }: ClusterWithQuorum, draft: Draft, node: SwarmNode): void {
  if (node.raft === undefined || instanceIdOf(node) === undefined || ownLogicalId(node) === undefined) return;
  if (managers.some(({ logicalId }) => isMemberOf(node, logicalId))) return;
  const address = stripPort(node.raft.address);
  const reason = `manager ${node.id} at ${address} is not declared; demote and remove it, or declare its address`;
  draft.hold('undeclared-manager', address, reason);
}

function removeWorkerIfDead(cluster: ClusterWithQuorum, draft: Draft, node: SwarmNode): void {
  const { machines, via } = cluster.swarm;
  const machine = machines.get(node.id);
  const why = machine === undefined ? whyNamelessDead(cluster, node) : whyDead(cluster, node, machine);
  if (why === undefined || mayReturn(cluster, node)) return;
  const name = machine === undefined ? `${node.id} (${node.hostname})` : node.id;
  draft.actOnNode('removeNodes', { nodeId: node.id, via, reason: `node ${name}: ${why}` });
}

/**
 * True while the replacement for a worker with a fixed IP address is on its way, so that its node should stay. The EBS
 * volume has the node's certificate, so the new machine becomes this node again, with its labels. After a removal,
 * Docker would wait 20 s for the Swarm, and then have to join.
 */
function mayReturn(cluster: ClusterWithQuorum, node: SwarmNode): boolean {
  const { groups, instancesById, observation, swarm, now } = cluster;
  const logicalId = ownLogicalId(node);
  if (logicalId === undefined || !groups.some(({ spec }) => sortedLogicalIdsOf(spec).includes(logicalId))) return false;
  const newMachine = liveMachineAt(cluster, logicalId);
  const since = newMachine?.launchedAt ?? instancesById.get(swarm.machines.get(node.id) ?? '')?.endedAt;
  if (since === undefined || now - since >= LIMITS.boot) return false;
  if (newMachine !== undefined && cluster.nodesOn(newMachine.id).length > 0) return false;
  // Keep an active node for the new machine. A drained node is removed, because its machine was replaced on purpose, or
  // it would come back without taking tasks. But keep even a drained node once the new machine's SSM agent is online,
  // because the removal could then hit the node just after it has returned.
  const { agentsOnline } = observation;
  const isNewMachineOnline = newMachine !== undefined && agentsOnline.seen && agentsOnline.value.has(newMachine.id);
  return node.availability === 'active' || isNewMachineOnline;
}

/**
 * Says why the node is dead, or returns `undefined`. EC2 reports "terminated" about 12 s before the Swarm reports
 * "down", so trusting EC2 moves the tasks sooner. If EC2 omits the machine, the node must also be down.
 */
export function whyDead(cluster: Cluster, node: SwarmNode, machine: string): string | undefined {
  const instance = cluster.instancesById.get(machine);
  if (instance?.state === 'terminated') return `${machine} is terminated`;
  if (node.state !== 'down') return undefined;
  const successor = cluster.nodesOn(machine).find((other) => other.id !== node.id && other.state === 'ready');
  if (successor !== undefined) return `it is down, and ${machine} now has node ${successor.id}`;
  if (instance === undefined) return `it is down, and EC2 no longer lists ${machine}`;
  return isLive(instance) ? undefined : `it is down, and ${machine} is ${instance.state}`;
}

/**
 * Says why a node whose hostname doesn't identify its machine is dead, or returns `undefined`. An instance id as its
 * name, or one of our labels, shows that the node was ours. Such a node is dead if it is down, and its IP address
 * belongs to another node or to no machine.
 */
export function whyNamelessDead(cluster: ClusterWithQuorum, node: SwarmNode): string | undefined {
  if (node.state !== 'down' || !isMarkedAsOurs(node)) return undefined;
  const successor = cluster.swarm.nodes.find((other) => other.state === 'ready' && other.address === node.address);
  if (successor !== undefined) return `it is down, and node ${successor.id} now has its address`;
  // True if a live machine has the node's IP address, or may have it. During the outage of a zone, EC2 may not report
  // the IP addresses of the machines there.
  const mayBeThere = cluster.instances.some(
    (instance) => isLive(instance) && (instance.privateIp === undefined || instance.privateIp === node.address),
  );
  return mayBeThere ? undefined : 'it is down, and no machine of the cluster has its address';
}
