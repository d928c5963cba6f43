import { createHash } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import type { LaunchRequest } from '../fleet.ts';
import { isNamespaceOf, machineNamespace, NETNS_DIRECTORY, vpcNamespace } from './names.ts';
import { killNamespace } from './processes.ts';
import { attempt, run } from './run.ts';

/** The link-local address of instance metadata and, in the lab, of the AWS API. */
export const LINK_LOCAL = '169.254.169.254';

const BRIDGE = 'vpc0';
/** A bridge without a MAC address borrows that of a port, so the death of one machine would disturb the others. */
const BRIDGE_MAC = '0e:00:00:00:00:01';

/**
 * Returns the command of `ip` that lets packets to a dead machine get lost, as between subnets on AWS. By default, the
 * kernel reports "no route to host" after three ARP requests. The short queue keeps old packets from the successor.
 */
function loseUnansweredPackets(device: string): string {
  return `ntable change name arp_cache dev ${device} mcast_probes 3600 queue 3`;
}

/** Creates the VPC's namespace with its bridge. The host's own network does not change. */
export async function createVpc(name: string): Promise<void> {
  const vpc = vpcNamespace(name);
  await run('ip', ['netns', 'add', vpc]);
  const lines = [
    'link set lo up',
    `link add ${BRIDGE} address ${BRIDGE_MAC} type bridge forward_delay 0`,
    `addr add ${LINK_LOCAL}/32 dev ${BRIDGE}`,
    `link set ${BRIDGE} up`,
    loseUnansweredPackets(BRIDGE),
  ];
  await run('ip', ['-n', vpc, '-batch', '-'], { input: lines.join('\n') });
}

/**
 * Connects a machine to the VPC's bridge. Creates its namespace, its address and its route to the link-local services.
 */
export async function createMachineNetwork(name: string, order: LaunchRequest): Promise<void> {
  const vpc = vpcNamespace(name);
  const namespace = machineNamespace(name, order.instanceId);
  const prefix = order.vpcCidr.split('/')[1];
  const port = portName(order.instanceId);
  await run('ip', ['netns', 'add', namespace]);
  const outside = [
    `link add ${port} type veth peer name eth0 netns ${namespace}`,
    `link set ${port} master ${BRIDGE} up`,
    // The way back for answers of the link-local services.
    `route replace ${order.vpcCidr} dev ${BRIDGE} src ${LINK_LOCAL}`,
  ];
  await run('ip', ['-n', vpc, '-batch', '-'], { input: outside.join('\n') });
  const inside = [
    'link set lo up',
    `link set eth0 address ${order.macAddress} up`,
    `addr add ${order.privateIp}/${prefix} dev eth0`,
    `route add ${LINK_LOCAL}/32 dev eth0`,
    loseUnansweredPackets('eth0'),
  ];
  await run('ip', ['-n', namespace, '-batch', '-'], { input: inside.join('\n') });
  await forgetNeighbour(vpc, order.privateIp);
}

/**
 * Makes the VPC forget the MAC address of an earlier machine. An address can return with another MAC within seconds,
 * and the proxy would still answer to the old one. Other machines learn the new MAC from the new machine's requests.
 */
async function forgetNeighbour(vpc: string, address: string): Promise<void> {
  await run('ip', ['-n', vpc, 'neigh', 'flush', 'to', address]);
}

/** Kills all processes in a namespace, then deletes the namespace with its link. Does nothing if it is already gone. */
export async function removeNamespace(namespace: string): Promise<void> {
  if (!(await listNamespaces()).includes(namespace)) return;
  await killNamespace(namespace);
  await run('ip', ['netns', 'del', namespace]);
}

/** Unplugs a machine from the VPC's bridge, or plugs it in again. */
export async function setLink(name: string, instanceId: string, state: 'up' | 'down'): Promise<void> {
  await run('ip', ['-n', vpcNamespace(name), 'link', 'set', portName(instanceId), state]);
}

/** No machine has this MAC address, so every machine drops the frames that are sent to it. */
const UNUSED_MAC = '0e:00:00:00:00:02';

/**
 * Lets a machine's packets to one IP address get lost without an error, until the result is disposed of.
 * The machine still reaches all other addresses, the load balancer and AWS.
 */
export async function losePackets(name: string, instanceId: string, address: string): Promise<AsyncDisposable> {
  const namespace = machineNamespace(name, instanceId);
  const change = (verb: string) =>
    run('ip', ['-n', namespace, 'neigh', verb, address, 'lladdr', UNUSED_MAC, 'dev', 'eth0']);
  await change('replace');
  return {
    async [Symbol.asyncDispose]() {
      if ((await listNamespaces()).includes(namespace)) await change('del');
    },
  };
}

/** Disconnects a dead machine at once. The kernel may take longer to delete its namespace. */
export async function disconnectMachine(name: string, instanceId: string): Promise<void> {
  await attempt('ip', ['-n', vpcNamespace(name), 'link', 'del', portName(instanceId)]);
}

export async function listNamespaces(): Promise<string[]> {
  try {
    return await readdir(NETNS_DIRECTORY);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return [];
    throw error;
  }
}

export async function namespacesOf(name: string): Promise<string[]> {
  return (await listNamespaces()).filter((namespace) => isNamespaceOf(name, namespace));
}

/** The name of a machine's port. An interface name has at most 15 characters, but an instance id has 19. */
function portName(instanceId: string): string {
  return `m${createHash('sha256').update(instanceId).digest('hex').slice(0, 12)}`;
}
