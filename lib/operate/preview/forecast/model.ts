import { SECOND } from '../../../base/time.ts';
import type { LastGoodGroup, PlanInput } from '../../../cluster/input.ts';
import type { OpenRecords } from '../../../cluster/open-records.ts';
import type {
  EbsVolumeSeen,
  InstanceSeen,
  InterfaceSeen,
  Observation,
  ProbeOutcome,
  SwarmNode,
} from '../../../cluster/seen/observation.ts';
import type { CommittedSpec } from '../../../spec/spec.ts';

/**
 * The state of a simulated cluster. It has what the controller's planner reads, but is mutable, so that simulated
 * actions can change it.
 */
export interface OpenCluster {
  committed: CommittedSpec;
  instances: InstanceSeen[];
  strangers?: Observation['strangers'];
  outages?: Observation['outages'];
  interfaces: InterfaceSeen[];
  volumes: EbsVolumeSeen[];
  agentsOnline: Observation['agentsOnline'];
  statusChecks?: Observation['statusChecks'];
  /**
   * Whether the simulated machines' tasks reach each other on the overlay networks. @default every task reaches every
   * other task
   */
  network?: Observation['network'];
  /**
   * The rules and targets of the simulated load balancer. @default there is none, so no action of the controller waits
   * for it
   */
  balancer?: Observation['balancer'];
  /**
   * The simulated machines' CPU and memory, and what the services reserve of them, for autoscaling. @default unknown
   */
  loads?: Observation['loads'];
  probes: Map<string, ProbeOutcome> | undefined;
  records: OpenRecords;
  former: Map<string, LastGoodGroup>;
  unbuildable?: PlanInput['unbuildable'];
  lastWaits?: PlanInput['lastWaits'];
  lastLoads?: PlanInput['lastLoads'];
  now: number;
}

export function toPlanInput(cluster: OpenCluster): PlanInput {
  const { committed, records, former, lastWaits, lastLoads, now, strangers, outages, statusChecks, balancer, ...seen } =
    cluster;
  const { instances, interfaces, volumes, agentsOnline, probes } = seen;
  const observation = { at: now, instances, interfaces, volumes, agentsOnline, probes };
  return {
    committed,
    observation: {
      ...observation,
      ...(strangers && { strangers }),
      ...(outages && { outages }),
      ...(statusChecks && { statusChecks }),
      ...(balancer && { balancer }),
      ...(cluster.loads && { loads: cluster.loads }),
      ...(probes && { network: cluster.network ?? new Map() }),
    },
    records,
    lastGoodGroups: former,
    unbuildable: cluster.unbuildable,
    lastWaits,
    lastLoads,
    now,
  };
}

/**
 * A machine of the simulated cluster. Its Docker engine is in `error` if its volume has the Raft state of a node that
 * was removed.
 */
export interface ModelMachine {
  engine: 'booting' | 'blank' | 'active' | 'down' | 'error';
  /** The ID of the machine's node in the Swarm. */
  nodeId: string | undefined;
  /** The hash of the machine's engine labels. */
  settings: string;
}

/**
 * A simulated cluster, on which the controller's planner runs to preview a change. Everything succeeds in it: every
 * machine boots, and every Docker Engine answers.
 */
export interface ClusterModel {
  readonly cluster: OpenCluster;
  /** The nodes of the Swarm, as every manager lists them. */
  nodes: SwarmNode[];
  readonly machines: Map<string, ModelMachine>;
  /** For each simulated EBS volume, by its ID: the ID of the Swarm node whose state is stored on it. */
  readonly disks: Map<string, string>;
  /** Every version of `swarm.yaml` that the simulated cluster has had, by version number. */
  readonly history: Map<number, CommittedSpec>;
  /**
   * The instance IDs that each simulated launch request has created, by the request's token, so that a repeated request
   * launches nothing.
   */
  readonly launched: Map<string, readonly string[]>;
  /** The hashes of the group configurations that are simulated as broken: machines with them never finish booting. */
  readonly doomed: Set<string>;
  serial: number;
}

const RUNS_AFTER = 5 * SECOND;
const BOOTED_AFTER = 15 * SECOND;

/**
 * Advances the simulated cluster's clock. Meanwhile machines start, boot and terminate, and the managers elect a
 * leader.
 */
export function advanceTime(model: ClusterModel, milliseconds: number): void {
  const { cluster } = model;
  cluster.now += milliseconds;
  cluster.instances = cluster.instances.map((instance) => {
    const age = cluster.now - instance.launchedAt;
    if (instance.state === 'pending' && age >= RUNS_AFTER) return { ...instance, state: 'running' };
    if (instance.state !== 'shutting-down') return instance;
    detachAll(cluster, instance.id);
    return { ...instance, state: 'terminated' };
  });
  for (const instance of cluster.instances) {
    const machine = model.machines.get(instance.id);
    if (instance.state === 'running' && machine?.engine === 'booting') boot(model, instance, machine);
  }
  electModelLeader(model);
}

function detachAll(cluster: OpenCluster, id: string): void {
  cluster.interfaces = cluster.interfaces.map((one) =>
    one.attachedTo === id ? { ...one, status: 'available', attachedTo: undefined } : one,
  );
  cluster.volumes = cluster.volumes.map((one) =>
    one.attachedTo === id ? { ...one, state: 'available', attachedTo: undefined, attachment: undefined } : one,
  );
}

function boot(model: ClusterModel, instance: InstanceSeen, machine: ModelMachine): void {
  const { cluster } = model;
  if (model.doomed.has(instance.configHash ?? '') || cluster.now - instance.launchedAt < BOOTED_AFTER) return;
  const volume = cluster.volumes.find(({ attachedTo }) => attachedTo === instance.id);
  if (instance.logicalId !== undefined && volume === undefined) return;
  // A simulated machine comes back as an existing Swarm node only if it has the volume of its own fixed IP address
  // (logical ID), because a real machine mounts no other volume.
  const hasOwnVolume = volume !== undefined && volume.logicalId === instance.logicalId;
  const nodeId = hasOwnVolume ? model.disks.get(volume.id) : undefined;
  if (nodeId === undefined) {
    machine.engine = 'blank';
    return;
  }
  machine.nodeId = nodeId;
  machine.engine = model.nodes.some(({ id }) => id === nodeId) ? 'active' : 'error';
  const { settings } = machine;
  changeModelNode(model, nodeId, (node) => ({ ...asReady(node), hostname: instance.id, settings }));
}

/** Returns the node as the Swarm lists it while its engine works. */
export function asReady(node: SwarmNode): SwarmNode {
  return { ...node, state: 'ready', raft: node.raft && { ...node.raft, reachability: 'reachable' } };
}

/** Returns the node as the Swarm lists it while its engine is down. */
export function asDown(node: SwarmNode): SwarmNode {
  const raft = node.raft && { ...node.raft, reachability: 'unreachable' as const, leader: false };
  return { ...node, state: 'down', tasks: 0, raft };
}

export function changeModelNode(
  model: ClusterModel,
  nodeId: string | undefined,
  change: (node: SwarmNode) => SwarmNode,
): void {
  const index = model.nodes.findIndex(({ id }) => id === nodeId);
  const node = model.nodes[index];
  if (node !== undefined) model.nodes = model.nodes.with(index, { ...change(node), version: node.version + 1 });
}

/** Elects a leader if there is none and a majority of the managers works. */
export function electModelLeader(model: ClusterModel): void {
  const voters = model.nodes.filter(({ raft }) => raft !== undefined);
  const ready = voters.filter(({ state }) => state === 'ready');
  const [first] = ready;
  if (first === undefined || voters.some(({ raft }) => raft?.leader) || ready.length * 2 <= voters.length) return;
  changeModelNode(model, first.id, (node) => ({ ...node, raft: node.raft && { ...node.raft, leader: true } }));
}
