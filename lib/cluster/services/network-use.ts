/**
 * Counts the IP addresses of overlay networks. In a full network, Swarm leaves new tasks in the state `new`, even those
 * that replace the tasks of a dead machine. So `deploy`, `scale` and the controller always keep a reserve free.
 * Source: moby/swarmkit, manager/allocator/network.go
 */

import * as z from 'zod';
import { counted } from '../../base/text/words.ts';
import { countAddresses, parseCidr } from '../../spec/settings/cidr.ts';
import { count, type Stored } from '../stored.ts';

/** An overlay network, as `templates/everswarm/network_use.py` counts it. */
export type NetworkUse = Stored<typeof NETWORK_USE>;
export const NETWORK_USE = z.object({
  id: z.string(),
  name: z.string(),
  isIngress: z.boolean(),
  /** The network's CIDR blocks, such as `10.128.0.0/24`. At least one block is IPv4. */
  blocks: z.array(z.string()),
  /** The number of nodes in the whole Swarm. */
  machines: count,
  services: count,
  /** The number of tasks that the network's services declare. */
  tasks: count,
});

/** The explanation for a task that stays in the state `new`, for which Swarm gives no reason. */
export const NO_IP_ADDRESS = 'Swarm has no IP address for a task; `everswarm doctor` names full networks';

/**
 * Counts a network's usable IP addresses. Each IPv4 block loses its first and last address, and one for the gateway.
 */
export function countNetworkCapacity({ blocks }: NetworkUse): number {
  const sizes = blocks.flatMap((block) => parseCidr(block) ?? []).map(countAddresses);
  return sizes.reduce((sum, size) => sum + Math.max(0, size - 3), 0);
}

/**
 * Counts the machines that may take an IP address in an overlay network. Every machine joins the ingress network, but
 * joins another overlay network only if it runs a task there.
 */
function countAttachedMachines({ isIngress, machines, tasks }: NetworkUse): number {
  return isIngress ? machines : Math.min(machines, tasks);
}

export function countUsedIpAddresses(network: NetworkUse): number {
  return network.services + network.tasks + countAttachedMachines(network);
}

/**
 * Counts the IP addresses that a network needs, including a reserve. A dead machine and its tasks keep their addresses
 * until its node is removed, and an update may start new tasks first. The reserve lets half of all machines and tasks
 * be replaced at once.
 */
export function countNeededIpAddresses(network: NetworkUse): number {
  return countUsedIpAddresses(network) + Math.ceil((network.tasks + countAttachedMachines(network)) / 2);
}

/** Counts how many of the wanted additional tasks fit into the network without using its reserve. */
export function countFittingTasks(network: NetworkUse, wanted: number): number {
  const capacity = countNetworkCapacity(network);
  let more = Math.min(wanted, capacity);
  while (more > 0 && countNeededIpAddresses({ ...network, tasks: network.tasks + more }) > capacity) more--;
  return more;
}

/**
 * Describes a network's use, such as `259 of the 253 IP addresses of the network ingress (1 service, 170 tasks, …)`.
 */
export function describeIpAddressNeed(network: NetworkUse): string {
  const { name, services, tasks } = network;
  const users = [
    counted(services, 'service'),
    counted(tasks, 'task'),
    counted(countAttachedMachines(network), 'machine'),
  ];
  return (
    `${countNeededIpAddresses(network)} of the ${countNetworkCapacity(network)} IP addresses of the network ${name} ` +
    `(${users.join(', ')}, and ${countNeededIpAddresses(network) - countUsedIpAddresses(network)} ` +
    'in reserve for updates and repairs)'
  );
}

/** The advice for a full network, as a phrase that fits after "Use". */
export function adviseOnFullNetwork({ isIngress }: NetworkUse): string {
  const other = isIngress ? 'fewer services that publish a port' : 'a new network with a larger `subnet`';
  return `fewer replicas, or ${other} (\`everswarm docs ip-addresses\`)`;
}
