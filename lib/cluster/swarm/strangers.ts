import { type Cluster, hasQuorum } from '../cluster.ts';
import { isLive, sortedLogicalIdsOf } from '../groups/groups.ts';
import { LIMITS } from '../limits.ts';
import type { InstanceSeen, SwarmNode } from '../seen/observation.ts';
import { isKnownAddress, isMarkedAsOurs, isMemberOf, machinesAt, stripPort } from './node-owner.ts';

/**
 * Finds the Swarm nodes that are on no machine of this cluster (strangers), managers first. The controller leaves them
 * alone, and a person must check them. Nodes of our dead machines, or of machines that EC2 doesn't list yet, don't
 * count. A cluster with such a node can still count as healthy.
 * @returns `undefined` if the Swarm has no quorum, so that its nodes are unknown
 */
export function findForeignNodes(cluster: Cluster): readonly SwarmNode[] | undefined {
  if (!hasQuorum(cluster)) return undefined;
  const { swarm, groups, formerIds, instancesById } = cluster;
  const logicalIds = [...groups.flatMap(({ spec }) => sortedLogicalIdsOf(spec)), ...formerIds];
  const isOurs = (node: SwarmNode): boolean => {
    if (!isAtItsRaftAddress(node)) return machinesAt(cluster, node.address).length > 0;
    if (logicalIds.some((logicalId) => isMemberOf(node, logicalId)) || isLeftover(node)) return true;
    const owner = swarm.machines.get(node.id);
    return (
      owner !== undefined && (canBelongToInstance(instancesById.get(owner), node) || isJustLaunched(cluster, owner))
    );
  };
  const foreignNodes = swarm.nodes.filter((node) => !isOurs(node));
  return [...foreignNodes.filter(isVoter), ...foreignNodes.filter((node) => !isVoter(node))];
}

/** Names a node that is on no machine of this cluster, such as `manager "laptop" at 10.42.0.77`. */
export function describeForeignSwarmNode({
  role,
  hostname,
  address,
}: Pick<SwarmNode, 'role' | 'hostname' | 'address'>): string {
  return `${role} "${hostname}" at ${address === '' ? 'an unknown address' : address}`;
}

function isVoter({ raft }: SwarmNode): boolean {
  return raft !== undefined;
}

/**
 * True unless a manager advertises another IP address to the Raft group than the one at which the others see it. A
 * manager can choose the first address freely, but can't fake the second.
 */
function isAtItsRaftAddress({ address, raft }: SwarmNode): boolean {
  return raft === undefined || !isKnownAddress(address) || address === stripPort(raft.address);
}

/**
 * True if the node can belong to this instance, given the instance's state in EC2. A dead machine's node stays in the
 * Swarm for a while, but a manager node that still works after its instance has ended must be on somebody else's
 * machine.
 */
function canBelongToInstance(instance: InstanceSeen | undefined, node: SwarmNode): boolean {
  return instance !== undefined && (isLive(instance) || !isVoter(node) || node.state !== 'ready');
}

function isJustLaunched({ records, now }: Cluster, instanceId: string): boolean {
  return [...records.launches.values()]
    .flatMap((launch) => [{ ...launch, launchedAt: launch.launchedAt ?? launch.intendedAt }, ...launch.earlier])
    .some(({ instanceIds, launchedAt }) => now - launchedAt < LIMITS.unlisted && instanceIds.includes(instanceId));
}

/**
 * True for the node of one of our dead machines, judged by its hostname or labels. The controller removes such nodes.
 */
function isLeftover(node: SwarmNode): boolean {
  return node.state !== 'ready' && !isVoter(node) && isMarkedAsOurs(node);
}
