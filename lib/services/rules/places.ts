import { LOGICAL_ID_LABEL } from '../../base/names.ts';
import { diskLabel, parseDiskConstraint } from '../../cluster/disks/labels.ts';
import { certainlyMeetsConstraints, predictMachineFacts } from '../../cluster/placement/constraints.ts';
import { isFreeOfWorkloads, machineCount, maxMachineCount } from '../../spec/groups/groups.ts';
import type { ClusterSpec, GroupSpec } from '../../spec/spec.ts';
import { constraintsOf, type ServiceSpec } from '../docker/service-spec.ts';
import { replicasOf } from '../docker/spec-parts.ts';
import type { NodeFacts } from '../swarm/answers.ts';
import { diskWishOf, outlineOf } from '../swarm/specs/mounts.ts';

/** Matches the constraints on values that a machine gets only when it runs: its IP address and its zone. */
const KNOWN_AFTER_LAUNCH = /^\s*node\.(ip\b|labels\.zone\b)/i;
const ONE_NODE = /^\s*node\.(id|hostname)\s*/i;

function listNonDiskConstraints(spec: ServiceSpec): readonly string[] {
  // The constraints that tie a service to its disk are left out, because a node gets the label of a new disk only after
  // the deployment.
  return constraintsOf(spec).filter((one) => parseDiskConstraint(one) === undefined);
}

/** Whether a service has a disk, which keeps all its tasks on one machine (its home). */
export function isTiedToDiskMachine(spec: ServiceSpec): boolean {
  return constraintsOf(spec).some((one) => parseDiskConstraint(one) !== undefined);
}

/**
 * Selects the node that has a service's disk, or all nodes if the service has no disk. Until a node has the disk's
 * label, a label of the service names the machine by its fixed IP address (logical ID).
 */
export function selectDiskNodes(spec: ServiceSpec, nodes: readonly NodeFacts[]): readonly NodeFacts[] {
  const [volume] = constraintsOf(spec).flatMap((one) => parseDiskConstraint(one) ?? []);
  if (volume === undefined) return nodes;
  const labelled = nodes.filter(({ labels }) => Object.hasOwn(labels, diskLabel(volume)));
  const home = diskWishOf(outlineOf(spec), volume)?.home;
  return labelled.length > 0 ? labelled : nodes.filter(({ engineLabels }) => engineLabels[LOGICAL_ID_LABEL] === home);
}

/** The nodes that take tasks and meet a service's constraints. Some may be down. */
export function listEligibleNodes(spec: ServiceSpec, nodes: readonly NodeFacts[]): readonly NodeFacts[] {
  // Swarm ignores the case of a constraint's key, such as `Node.Role`, but not the case of a label's name in that key.
  const constraints = listNonDiskConstraints(spec)
    .map((one) => one.replace(/^\s*(\w+\.labels\.|[\w.]+)/i, (key) => key.toLowerCase()))
    .filter((one) => !/^\s*node\.ip\b/.test(one));
  const keys = constraints.map((one) => one.split(/==|!=/, 1)[0]?.trim() ?? '');
  return nodes.filter(({ id, hostname, role, labels, engineLabels, architecture, isActive }) => {
    const facts = new Map<string, string>([
      ...keys.map((key) => [key, ''] as const),
      ['node.id', id],
      ['node.hostname', hostname],
      ['node.role', role],
      ['node.platform.os', 'linux'],
      ['node.platform.arch', architecture],
      ...Object.entries(labels).map(([name, value]) => [`node.labels.${name}`, value] as const),
      ...Object.entries(engineLabels).map(([name, value]) => [`engine.labels.${name}`, value] as const),
    ]);
    return isActive && certainlyMeetsConstraints(constraints, facts);
  });
}

/**
 * Lists the groups of machines in swarm.yaml whose next machine may meet a service's placement constraints, each with
 * its name.
 */
export function listEligibleGroups(
  spec: ServiceSpec,
  cluster: ClusterSpec | undefined,
): readonly [string, GroupSpec][] {
  const all = listNonDiskConstraints(spec);
  if (cluster === undefined || all.some((one) => ONE_NODE.test(one) && one.includes('=='))) return [];
  const constraints = all.filter((one) => !KNOWN_AFTER_LAUNCH.test(one) && !ONE_NODE.test(one));
  return Object.entries(cluster.groups).filter(([, group]) => {
    const role = /^swarm-(manager|worker)$/.exec(group.flavor)?.[1];
    if (role === undefined || maxMachineCount(group) === 0 || isFreeOfWorkloads(cluster, group)) return false;
    return certainlyMeetsConstraints(constraints, new Map([...predictMachineFacts(group), ['node.role', role]]));
  });
}

export interface RoomQuestion {
  readonly spec: ServiceSpec;
  /** True if the service is new, so that its regular tasks need room as well. */
  readonly isNew: boolean;
  /** Other new services, whose tasks need room, too. */
  readonly others: readonly ServiceSpec[];
  readonly nodes: readonly NodeFacts[];
  readonly cluster: ClusterSpec | undefined;
}

/** Whether Swarm can start one more task of a service beside those that it should have. */
export function hasRoomForAnother({ spec, isNew, others, nodes, cluster }: RoomQuestion): boolean {
  const { cpus, memory, maxPerNode } = readTaskRequirements(spec);
  if (cpus === 0 && memory === 0 && maxPerNode === Infinity) return true;
  const free = nodes.filter(({ isReady }) => isReady).map((node): NodeCapacity => ({ ...node }));
  for (const other of others) placeTasks(other, free, replicasOf(other));
  const replicas = replicasOf(spec);
  if (replicas === undefined) {
    const rounds = isNew ? 2 : 1;
    return Array.from({ length: rounds }, () => placeTasks(spec, free, undefined)).every(Boolean);
  }
  const groups = isTiedToDiskMachine(spec) ? [] : listEligibleGroups(spec, cluster);
  if (groups.some(([, group]) => maxMachineCount(group) > machineCount(group))) return true;
  return (
    listEligibleNodes(spec, selectDiskNodes(spec, free)).length * maxPerNode > replicas &&
    placeTasks(spec, free, isNew ? replicas + 1 : 1)
  );
}

type NodeCapacity = { -readonly [K in keyof NodeFacts]: NodeFacts[K] };

function readTaskRequirements(spec: ServiceSpec) {
  const { Resources, Placement } = spec.TaskTemplate ?? {};
  const { NanoCPUs, MemoryBytes } = Resources?.Reservations ?? {};
  return { cpus: NanoCPUs ?? 0, memory: MemoryBytes ?? 0, maxPerNode: Placement?.MaxReplicas || Infinity };
}

/**
 * Simulates Swarm's scheduler: spreads a service's tasks over the nodes, and subtracts their reservations.
 * @param count the number of tasks, or `undefined` for one task on each node
 * @returns whether all tasks fit
 */
function placeTasks(spec: ServiceSpec, nodes: readonly NodeCapacity[], count: number | undefined): boolean {
  const { cpus, memory, maxPerNode } = readTaskRequirements(spec);
  if (cpus === 0 && memory === 0) return true;
  const eligible: readonly NodeCapacity[] = listEligibleNodes(spec, selectDiskNodes(spec, nodes));
  let unplacedTasks = count ?? eligible.length;
  for (let round = 0; unplacedTasks > 0 && round < (count === undefined ? 1 : maxPerNode); round++) {
    const fitting = eligible.filter((node) => node.cpus >= cpus && node.memory >= memory).slice(0, unplacedTasks);
    if (fitting.length === 0) break;
    for (const node of fitting) {
      node.cpus -= cpus;
      node.memory -= memory;
    }
    unplacedTasks -= fitting.length;
  }
  return unplacedTasks === 0;
}
