import type { Machine } from './machine.ts';
import { answers, write } from './swarm/client.ts';
import type { Engine } from './swarm/engine.ts';
import { SwarmError } from './swarm/errors.ts';
import type { LogEntry, NodeRecord, ServiceRecord, SwarmState, TaskRecord } from './swarm/log.ts';
import { changeNode, entriesUpTo, put, without } from './swarm/log.ts';
import { forceNewCluster, setAvailability } from './swarm/membership.ts';
import { leaders } from './swarm/raft.ts';
import {
  crashService,
  createService,
  publish,
  redeployService,
  type ServiceOptions,
  updateService,
} from './swarm/services.ts';
import type { Acknowledged, World } from './swarm/world.ts';

/** Sees the whole simulated Swarm, also across partitions, and changes it as its users do. */
export interface SwarmView {
  /** Instance ids of all leaders with a quorum. Several mean a split brain or more than one Swarm. */
  leaders(): string[];
  /** The state of the first of these leaders. `undefined` without a leader. */
  state(): SwarmState | undefined;
  nodes(): NodeRecord[];
  services(): ServiceRecord[];
  tasks(): TaskRecord[];
  /** Acknowledged writes that every leader of their Swarm has lost. */
  lostWrites(): Acknowledged[];
  /** The main facts of `docker info`. */
  engine(instanceId: string): Pick<Engine, 'local' | 'error' | 'process'> & {
    readonly answers: boolean;
    readonly nodeId: string | undefined;
    readonly containers: number;
  };
  /** This and the following methods go through the manager `via`. @throws SwarmError where `docker` would fail */
  createService(via: string, service: ServiceOptions): Promise<LogEntry>;
  scaleService(via: string, name: string, replicas: number): Promise<LogEntry>;
  /** Replaces its labels or its published ports. */
  changeService(via: string, name: string, change: Pick<ServiceOptions, 'labels' | 'ports'>): Promise<LogEntry>;
  /** Replaces its tasks, also if nothing changes. */
  redeployService(via: string, name: string, change: Parameters<typeof redeployService>[3]): Promise<LogEntry>;
  /** From now on its containers exit after this many milliseconds. `undefined`: they keep running again. */
  crashService(via: string, name: string, after: number | undefined): Promise<LogEntry>;
  /** Each container turns unhealthy after so many milliseconds, and exits with 0. `crashService` ends that. */
  failHealthCheck(via: string, name: string, after: number): Promise<LogEntry>;
  removeService(via: string, name: string): Promise<LogEntry>;
  createSecret(via: string, name: string): Promise<LogEntry>;
  createConfig(via: string, name: string): Promise<LogEntry>;
  labelNode(via: string, nodeId: string, key: string, value: string): Promise<LogEntry>;
  setAvailability(via: string, nodeId: string, availability: NodeRecord['availability']): Promise<void>;
  /** With a key, engines are locked after their next start. `undefined` switches autolock off. */
  setAutolock(via: string, key: string | undefined): Promise<LogEntry>;
  forceNewCluster(via: string): Promise<void>;
}

export function createSwarmView(world: World, machine: (instanceId: string) => Machine): SwarmView {
  const engine = (instanceId: string): Engine => {
    const one = machine(instanceId).engine;
    if (one === undefined) throw new SwarmError('EngineDown', `machine ${instanceId} has no engine`);
    return one;
  };
  const state = () => leaders(world)[0]?.raft.head.state;
  const all = <T>(pick: (from: SwarmState) => ReadonlyMap<string, T>): T[] => {
    const now = state();
    return now === undefined ? [] : [...pick(now).values()];
  };
  const change = (via: string, what: string, to: (before: SwarmState) => SwarmState) =>
    write(world, engine(via), what, to);
  const create = (via: string, kind: 'secrets' | 'configs', name: string) =>
    change(via, `${kind} ${name}`, (before) => {
      mustBeNew(before[kind], name);
      const id = world.newId();
      return { ...before, [kind]: put(before[kind], id, { id, name }) };
    });

  return {
    leaders: () => leaders(world).map((one) => one.engine.instanceId),
    state,
    nodes: () => all((from) => from.nodes),
    services: () => all((from) => from.services),
    tasks: () => all((from) => from.tasks),
    lostWrites() {
      const now = leaders(world).map(({ raft }) => ({
        clusterId: raft.head.state.clusterId,
        kept: entriesUpTo(raft.head),
      }));
      return world.acknowledged.filter(({ entry }) => {
        const own = now.filter(({ clusterId }) => clusterId === entry.clusterId);
        return own.length > 0 && own.every(({ kept }) => !kept.has(entry));
      });
    },
    engine(instanceId) {
      const one = engine(instanceId);
      const { local, error, process } = one;
      return {
        local,
        error,
        process,
        answers: answers(one),
        nodeId: one.disk.swarm?.nodeId,
        containers: one.containers.size,
      };
    },
    createService: (via, service) => createService(world, engine(via), service),
    scaleService: (via, name, replicas) => updateService(world, engine(via), name, () => ({ replicas })),
    changeService: (via, name, { labels, ports }) =>
      updateService(world, engine(via), name, (service, { raft }) => ({
        ...(labels && { labels }),
        ...(ports && { ports: publish(ports, { services: without(raft.head.state.services, service.id) }) }),
      })),
    redeployService: (via, name, to) => redeployService(world, engine(via), name, to),
    crashService: (via, name, after) =>
      crashService(world, engine(via), name, { crashesAfter: after, isUnhealthy: false }),
    failHealthCheck: (via, name, after) =>
      crashService(world, engine(via), name, { crashesAfter: after, isUnhealthy: true }),
    removeService: (via, name) =>
      change(via, `service ${name}`, (before) => {
        const service = [...before.services.values()].find((one) => one.name === name);
        if (service === undefined) throw new SwarmError('NotFound', `service ${name} not found`);
        return { ...before, services: without(before.services, service.id) };
      }),
    createSecret: (via, name) => create(via, 'secrets', name),
    createConfig: (via, name) => create(via, 'configs', name),
    labelNode: (via, nodeId, key, value) =>
      change(via, `label ${nodeId} ${key}`, (before) => {
        const node = before.nodes.get(nodeId);
        if (node === undefined) throw new SwarmError('NotFound', `node ${nodeId} not found`);
        return changeNode(before, nodeId, { labels: { ...node.labels, [key]: value } });
      }),
    setAvailability: (via, nodeId, availability) => setAvailability(world, engine(via), nodeId, availability),
    setAutolock: (via, key) => change(via, 'autolock', (before) => ({ ...before, lockKey: key })),
    forceNewCluster: (via) => forceNewCluster(world, engine(via)),
  };
}

function mustBeNew(all: ReadonlyMap<string, { readonly name: string }>, name: string): void {
  for (const one of all.values()) {
    if (one.name === name) throw new SwarmError('Refused', `the name ${name} is taken`);
  }
}
