import type { NodeRoomSeen, WorkloadSeen } from '../seen/impact-seen.ts';

const CONSTRAINT = /^\s*(\S+?)\s*(==|!=)\s*(.*?)\s*$/;

/**
 * True unless a constraint certainly excludes the node. Swarm compares values without regard to case, and a label that
 * is missing counts as empty. Source: moby/swarmkit, `manager/constraint/constraint.go`.
 */
export function meetsConstraints({ constraints }: WorkloadSeen, { attributes }: NodeRoomSeen): boolean {
  return constraints.every((constraint) => {
    const [, key = '', operator, expected = ''] = CONSTRAINT.exec(constraint) ?? [];
    // A constraint on an IP address may name a whole range, which this comparison can't judge.
    if (operator === undefined || (key === 'node.ip' && expected.includes('/'))) return true;
    const value = Object.hasOwn(attributes, key) ? (attributes[key] ?? '') : '';
    return (value.toLowerCase() === expected.toLowerCase()) === (operator === '==');
  });
}

/** Simulates where a disrupted machine's tasks could move: tracks the remaining nodes and the room left on them. */
export class Places {
  readonly #nodes: Map<string, NodeRoomSeen>;
  /**
   * The tasks on each node, by node ID. A task is represented by its service, so a service with two tasks on a node is
   * listed twice.
   */
  readonly #tasksByNode = new Map<string, WorkloadSeen[]>();

  constructor(nodes: readonly NodeRoomSeen[], services: readonly WorkloadSeen[]) {
    this.#nodes = new Map(nodes.map((node) => [node.id, node]));
    for (const service of services) for (const nodeId of service.runsOn) this.#addTask(nodeId, service);
  }

  /** Reserves room for one task of the service. @returns false if no node can run the task */
  reserve(service: WorkloadSeen): boolean {
    const node = [...this.#nodes.values()].find((candidate) => this.#canRun(service, candidate));
    if (node === undefined) return false;
    const { cpus, memoryMiB } = service.reserved;
    const free = { cpus: node.free.cpus - cpus, memoryMiB: node.free.memoryMiB - memoryMiB };
    this.#nodes.set(node.id, { ...node, free });
    this.#addTask(node.id, service);
    return true;
  }

  #canRun(service: WorkloadSeen, node: NodeRoomSeen): boolean {
    const { reserved, maxPerNode, hostPorts } = service;
    const neighbours = this.#tasksByNode.get(node.id) ?? [];
    const hasRoom = reserved.cpus <= node.free.cpus && reserved.memoryMiB <= node.free.memoryMiB;
    const isBelowMaximum =
      maxPerNode === 0 || neighbours.filter((neighbour) => neighbour === service).length < maxPerNode;
    const hasFreePorts = neighbours.every((neighbour) => !neighbour.hostPorts.some((port) => hostPorts.includes(port)));
    return hasRoom && isBelowMaximum && hasFreePorts && meetsConstraints(service, node);
  }

  #addTask(nodeId: string, service: WorkloadSeen): void {
    const tasks = this.#tasksByNode.get(nodeId) ?? [];
    tasks.push(service);
    this.#tasksByNode.set(nodeId, tasks);
  }
}
