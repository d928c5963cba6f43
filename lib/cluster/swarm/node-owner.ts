import { parseAddress } from '../../spec/settings/cidr.ts';
import type { Cluster } from '../cluster.ts';
import { isLive } from '../groups/groups.ts';
import type { InstanceSeen, SwarmNode } from '../seen/observation.ts';

const INSTANCE_ID = /^i-[0-9a-f]{8,17}$/;

/**
 * The instance ID that a node's machine has chosen as its hostname, or `undefined` if the node has another hostname.
 */
export function instanceIdOf({ hostname }: Pick<SwarmNode, 'hostname'>): string | undefined {
  return INSTANCE_ID.test(hostname) ? hostname : undefined;
}

/**
 * True if a node looks like one of this cluster's machines. Its hostname and engine labels are the machine's own claim.
 * The controller's node labels count too, because they stay when people change the hostname and the engine labels.
 */
export function isMarkedAsOurs(node: SwarmNode): boolean {
  const marks = [instanceIdOf(node), node.settings, node.logicalId, node.labelled || undefined];
  return marks.some((mark) => mark !== undefined);
}

/**
 * Finds the ID of the instance that a node is or was on, or returns `undefined` if that is unknown.
 * A worker can choose the hostname of another machine, but not its IP address, which a manager takes from the node's
 * connection (swarmkit, `nodeIPFromContext`). So a node belongs to a live machine only if it has that machine's
 * address. The hostname decides only if the node's or the machine's address is unknown, or if the machine is gone.
 */
export function findMachineOfNode(cluster: Cluster, node: SwarmNode): string | undefined {
  const idInHostname = instanceIdOf(node);
  const address = listNodeAddresses(node).find(isKnownAddress);
  const instance = cluster.instancesById.get(node.hostname);
  if (address === undefined || instance?.privateIp === address) return idInHostname;
  if (instance !== undefined && (!isLive(instance) || instance.privateIp === undefined)) return idInHostname;
  // The node's hostname names no live machine at the node's IP address. So look for the machine that has this IP
  // address instead. Skip that if the node is down, because it may belong to an earlier machine with the same address.
  const [occupant, ...others] = node.state === 'down' ? [] : machinesAt(cluster, address);
  if (occupant !== undefined && others.length === 0) return occupant.id;
  return instance === undefined ? idInHostname : undefined;
}

/** The cluster's live machines at this address. */
export function machinesAt({ observation }: Pick<Cluster, 'observation'>, address: string): readonly InstanceSeen[] {
  return observation.instances.filter((machine) => isLive(machine) && machine.privateIp === address);
}

/** Finds the working node at a machine's IP address. The hostname decides only if the node's address is unknown. */
export function findWorkingNodeAt(nodes: readonly SwarmNode[], { id, privateIp }: InstanceSeen): SwarmNode | undefined {
  return nodes.find((node) => {
    if (node.state === 'down') return false;
    const addresses = listNodeAddresses(node).filter(isKnownAddress);
    return addresses.length === 0 ? node.hostname === id : addresses.some((address) => address === privateIp);
  });
}

/** The node's addresses as the managers see them, the one from the Raft group first. */
function listNodeAddresses({ address, raft }: SwarmNode): readonly string[] {
  return raft === undefined ? [address] : [stripPort(raft.address), address];
}

/**
 * True if the node belongs to the machine with this fixed IP address (logical ID). For a member of the Raft group, its
 * Raft address decides. For other nodes the engine label decides, because a worker may now have a former manager's
 * address. The node's address must match too, because a copied daemon.json copies the label.
 */
export function isMemberOf({ address, logicalId: label, raft }: SwarmNode, logicalId: string): boolean {
  const raftHost = raft === undefined ? '' : stripPort(raft.address);
  if (isKnownAddress(raftHost)) return raftHost === logicalId;
  return label === logicalId && (address === logicalId || !isKnownAddress(address));
}

/**
 * The fixed IP address in a node's engine label, or `undefined` if there is none or it was copied from another machine.
 */
export function ownLogicalId(node: SwarmNode): string | undefined {
  const { logicalId } = node;
  return logicalId !== undefined && isMemberOf(node, logicalId) ? logicalId : undefined;
}

/** False for an empty address, `0.0.0.0` and loopback addresses, all of which a manager may report for a node. */
export function isKnownAddress(address: string): boolean {
  return parseAddress(address) !== undefined && address !== '0.0.0.0' && !address.startsWith('127.');
}

/** Returns the host in an address of the form `host:port`. */
export function stripPort(address: string): string {
  return address.replace(/:\d+$/, '');
}
