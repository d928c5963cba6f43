import { declaredGroup } from '../../spec/groups/groups.ts';
import type { Cluster, ClusterWithQuorum } from '../cluster.ts';
import { isLive } from '../groups/groups.ts';
import type { InstanceSeen, SwarmNode } from '../seen/observation.ts';
import { isMemberOf } from './node-owner.ts';
import { findForeignNodes } from './strangers.ts';

/** A machine that `swarm.yaml` doesn't declare as a manager, but whose node a person has promoted to a manager. */
export interface PromotedWorker {
  readonly instance: InstanceSeen;
  readonly node: SwarmNode;
}

/** Finds the promoted workers whose machines run, sorted by node ID. */
export function findPromotedWorkers(cluster: ClusterWithQuorum): readonly PromotedWorker[] {
  const nodes = cluster.swarm.nodes.filter((node) => isManagerNode(node) && !isAtManagerLogicalId(cluster, node));
  if (nodes.length === 0) return [];
  // Nodes on other people's machines are left out. Such a node can look like one of this cluster's workers, because it
  // can advertise that worker's IP address to the Raft group.
  const foreignNodeIds = new Set(findForeignNodes(cluster)?.map(({ id }) => id));
  return nodes.flatMap((node) => {
    const instance = cluster.instanceOfNode(node.id);
    if (instance === undefined || !isLive(instance) || foreignNodeIds.has(node.id)) return [];
    const isManager = declaredGroup(cluster.committed.spec, instance.group ?? '')?.flavor === 'swarm-manager';
    return isManager ? [] : [{ instance, node }];
  });
}

/** True for a member of the Raft group, and for a node that is about to become one. */
export function isManagerNode({ role, raft }: SwarmNode): boolean {
  return role === 'manager' || raft !== undefined;
}

/** True if the node belongs to a manager's fixed IP address, even if `swarm.yaml` no longer declares that address. */
export function isAtManagerLogicalId({ managerIds }: Cluster, node: SwarmNode): boolean {
  return [...managerIds.all].some((logicalId) => isMemberOf(node, logicalId));
}
