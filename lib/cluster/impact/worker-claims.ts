/**
 * Root on a worker decides what that worker reports: its size, its hostname, its engine labels, and whether it starts
 * tasks. None of that may block the repair of another machine (Safety 17), so this file takes those facts from
 * elsewhere. A worker can still go down, but then the controller replaces it, and the repair continues.
 */

import { architectureOf } from '../../spec/groups/instance-type.ts';
import type { Cluster } from '../cluster.ts';
import type { NodeRoomSeen, WorkloadsSeen } from '../seen/impact-seen.ts';
import type { ResourcesSeen } from '../seen/loads-seen.ts';
import type { InstanceSeen } from '../seen/observation.ts';
import { hasProvenFault } from '../starts/faults.ts';

const ENGINE_LABEL = 'engine.labels.';
const UNLIMITED: ResourcesSeen = { cpus: Number.POSITIVE_INFINITY, memoryMiB: Number.POSITIVE_INFINITY };

/** The machine that the controller wants to repair, with the managers' list of services and nodes. */
interface Repair {
  readonly cluster: Cluster;
  readonly instance: InstanceSeen;
  readonly workloads: WorkloadsSeen;
}

/** True if the machine has a fault, so that its disruption is a repair. */
export function needsRepair(cluster: Cluster, { id }: InstanceSeen): boolean {
  return hasProvenFault(cluster, id) || !cluster.healthy.has(id);
}

/** Finds the machine of a worker's node. Returns `undefined` for a manager, whose answers the controller trusts. */
export function findWorkerOfNode(cluster: Cluster, nodeId: string): InstanceSeen | undefined {
  const instance = cluster.instanceOfNode(nodeId);
  const group = cluster.groups.find(({ name }) => name === instance?.group);
  return group?.spec.flavor === 'swarm-manager' ? undefined : instance;
}

/** Describes a worker's node without trusting the worker's own reports about its attributes and free resources. */
export function replaceWorkerClaims(repair: Repair, node: NodeRoomSeen, worker: InstanceSeen): NodeRoomSeen {
  const attributes = Object.entries(node.attributes).map(([key, claim]) => [
    key,
    findAttribute(repair, worker, key) ?? claim,
  ]);
  return { id: node.id, attributes: Object.fromEntries(attributes), free: estimateFreeResources(repair, node, worker) };
}

/**
 * Finds a trustworthy value for a worker's attribute. Returns `undefined` if the listed value can stay, as for a node
 * label.
 */
function findAttribute(repair: Repair, worker: InstanceSeen, key: string): string | undefined {
  const name = key.toLowerCase();
  // The true hostname is the instance ID, because the boot script sets it so.
  if (name === 'node.hostname') return worker.id;
  if (name.startsWith('node.platform.')) {
    const hasSameProcessor =
      architectureOf(worker.instanceType ?? '') === architectureOf(repair.instance.instanceType ?? '');
    return hasSameProcessor ? readAttributeOfRepaired(repair, key) : undefined;
  }
  if (!name.startsWith(ENGINE_LABEL)) return undefined;
  const label = key.slice(ENGINE_LABEL.length);
  const declaring = repair.cluster.groups.filter(({ spec }) => Object.hasOwn(spec.labels, label));
  if (declaring.length === 0) return readAttributeOfRepaired(repair, key);
  return declaring.find((group) => group.name === worker.group)?.spec.labels[label] ?? '';
}

function readAttributeOfRepaired({ cluster, instance, workloads }: Repair, key: string): string | undefined {
  return workloads.nodes?.find(({ id }) => cluster.instanceOfNode(id) === instance)?.attributes[key];
}

/**
 * Estimates a worker's free resources without trusting it. A worker is as large as the largest machine of its instance
 * type, and the managers know what its tasks reserve. If no other machine has that type, the worker counts as
 * unlimited.
 */
function estimateFreeResources(
  { cluster, workloads }: Repair,
  node: NodeRoomSeen,
  worker: InstanceSeen,
): ResourcesSeen {
  const hasSameType = ({ id }: NodeRoomSeen) => {
    const other = cluster.instanceOfNode(id);
    return other !== undefined && other !== worker && other.instanceType === worker.instanceType;
  };
  const sameTypeNodes = workloads.nodes?.filter(hasSameType) ?? [];
  if (sameTypeNodes.length === 0) return UNLIMITED;
  const estimate = (resource: keyof ResourcesSeen) => {
    const sizes = [node, ...sameTypeNodes].map(({ id, free }) => free[resource] + sumReserved(workloads, id, resource));
    return Math.max(node.free[resource], Math.max(...sizes) - sumReserved(workloads, node.id, resource));
  };
  return { cpus: estimate('cpus'), memoryMiB: estimate('memoryMiB') };
}

function sumReserved({ services }: WorkloadsSeen, nodeId: string, resource: keyof ResourcesSeen): number {
  const countTasks = (runsOn: readonly string[]) => runsOn.filter((id) => id === nodeId).length;
  return services.reduce((sum, { runsOn, reserved }) => sum + countTasks(runsOn) * reserved[resource], 0);
}
