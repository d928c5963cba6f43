import { DAY, SECOND } from '../../../base/time.ts';
import { isVolumeSubject } from '../../../cluster/disks/disks.ts';
import type {
  EngineProbe,
  InstanceSeen,
  MachineProbe,
  ProbeOutcome,
  SwarmNode,
} from '../../../cluster/seen/observation.ts';
import type { Plan } from '../../../controller/plan/action.ts';
import { concernsDisks } from '../../../controller/plan/action-table.ts';
import { plan } from '../../../controller/plan/plan.ts';
import { type ClusterModel, toPlanInput } from './model.ts';

type Engine = Extract<EngineProbe, { state: 'up' }>;

/**
 * Plans one round of the controller on the simulated cluster. Like the real controller, it first gets the managers'
 * answers, and then those of the machines that a first plan asks for.
 */
export function planPass(model: ClusterModel): Plan {
  simulateProbes(model, []);
  const first = plan(toPlanInput(model.cluster));
  if (first.ask.length === 0) return withoutDisks(first);
  simulateProbes(model, first.ask);
  return withoutDisks(plan(toPlanInput(model.cluster)));
}

/**
 * Removes everything about the services' disks from a plan, because the simulated cluster has the controller's records
 * of disks, but neither the disks nor the services.
 */
function withoutDisks({ actions, held, waiting, ...rest }: Plan): Plan {
  return {
    ...rest,
    actions: actions.filter((action) => !concernsDisks(action)),
    held: held.filter(({ subject }) => !isVolumeSubject(subject)),
    waiting: waiting.filter(({ subject }) => !isVolumeSubject(subject)),
  };
}

/**
 * Simulates the controller's health probe. It fills in which SSM agents are online, and the answers of the given
 * machines and of all machines with a fixed IP address (logical ID), such as the managers.
 */
function simulateProbes(model: ClusterModel, instanceIds: readonly string[]): void {
  const { cluster } = model;
  const booted = cluster.instances.filter(
    ({ id, state }) => state === 'running' && (model.machines.get(id)?.engine ?? 'booting') !== 'booting',
  );
  cluster.agentsOnline = { seen: true, value: new Set(booted.map(({ id }) => id)) };
  cluster.probes = new Map(
    booted
      .filter(({ id, logicalId }) => logicalId !== undefined || instanceIds.includes(id))
      .map((instance) => [instance.id, simulateAnswer(model, instance)]),
  );
}

function simulateAnswer({ cluster, machines, nodes }: ClusterModel, instance: InstanceSeen): ProbeOutcome {
  const { engine, nodeId } = machines.get(instance.id) ?? {};
  const probe = healthyProbe(instance, cluster.now);
  if (engine === 'down') return { kind: 'answered', probe: { ...probe, engine: { state: 'down' } } };
  if (engine !== 'active') {
    const localState = engine === 'error' ? 'error' : 'inactive';
    const raftState = engine === 'error' ? 'present' : 'none';
    return { kind: 'answered', probe: { ...probe, raftState, engine: { ...ENGINE_OUTSIDE_SWARM, localState } } };
  }
  const controlAvailable = nodes.some(({ id, raft }) => id === nodeId && raft !== undefined);
  const hasLeader = nodes.some(({ raft }) => raft?.leader);
  const clusterId = cluster.records.genesis?.clusterId ?? 'new';
  const member = { localState: 'active' as const, nodeId, nodeAddress: instance.privateIp, clusterId };
  return {
    kind: 'answered',
    probe: {
      ...probe,
      raftState: controlAvailable ? 'present' : 'none',
      engine: { ...ENGINE_OUTSIDE_SWARM, ...member, controlAvailable },
      nodes: controlAvailable && hasLeader ? nodes : undefined,
      hasCommitted: controlAvailable && hasLeader && isMajorityReady(nodes),
    },
  };
}

function isMajorityReady(nodes: readonly SwarmNode[]): boolean {
  const voters = nodes.filter(({ raft }) => raft !== undefined);
  return voters.filter(({ state }) => state === 'ready').length * 2 > voters.length;
}

/** What a simulated machine reports about its Docker Engine while that runs but is in no Swarm. */
export const ENGINE_OUTSIDE_SWARM: Engine = {
  state: 'up',
  version: '26.1.5',
  nodeId: undefined,
  nodeAddress: undefined,
  localState: 'inactive',
  controlAvailable: false,
  error: undefined,
  clusterId: undefined,
};

/** Builds a simulated machine's answer to the health probe: the machine is healthy, and has not joined a Swarm yet. */
export function healthyProbe(instance: InstanceSeen, now: number): MachineProbe {
  return {
    instanceId: instance.id,
    bootId: `boot-${instance.id}`,
    uptimeSeconds: (now - instance.launchedAt) / SECOND,
    clock: now,
    boot: { state: 'done' },
    missingPackages: undefined,
    unsentLogs: undefined,
    freeBytes: 1e9,
    volumeMounted: true,
    raftState: 'none',
    raftAge: undefined,
    certificateEnds: now + 80 * DAY,
    engine: ENGINE_OUTSIDE_SWARM,
    nodes: undefined,
    nodesComplete: true,
  };
}

/** Builds the Swarm node of a healthy simulated machine, as `docker node inspect` would describe it. */
export function healthyNode(
  { id: hostname, privateIp: address = '', logicalId }: Pick<InstanceSeen, 'id' | 'privateIp' | 'logicalId'>,
  { id, role, settings }: Pick<SwarmNode, 'id' | 'role' | 'settings'>,
): SwarmNode {
  return {
    id,
    version: 10,
    hostname,
    role,
    availability: 'active',
    state: 'ready',
    address,
    logicalId,
    settings,
    drainedByUs: false,
    labelled: undefined,
    tasks: undefined,
    raft: role === 'manager' ? raftAt(address) : undefined,
  };
}

/** Builds the Raft status of a simulated manager at this IP address that is reachable and is not the leader. */
export function raftAt(address: string): SwarmNode['raft'] {
  return { reachability: 'reachable', leader: false, address: `${address}:2377` };
}
