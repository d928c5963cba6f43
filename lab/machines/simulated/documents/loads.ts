import type { ServiceRecord, SwarmState, TaskRecord } from '../swarm/log.ts';
import { eligible, NODE_MIB } from '../swarm/orchestrator.ts';
import type { Outcome, Script } from './document.ts';
import { listReport } from './list-report.ts';

/** `loads` */
export function loads(script: Script): Promise<Outcome> {
  return listReport(script, { name: 'loads', timeout: 12_000 }, linesOf);
}

function linesOf(state: SwarmState): readonly string[] {
  const { nodes, services, tasks } = state;
  const wanted = [...tasks.values()].filter(({ state }) => state !== 'stopping');
  return [
    ...[...nodes.keys()].map((id) => `node ${id} 2000000000 ${NODE_MIB * 2 ** 20}`),
    ...[...services.values()].flatMap((service) => {
      const { id, replicas } = service;
      const own = wanted.filter(({ serviceId }) => serviceId === id);
      const placed = Object.entries(Object.groupBy(own, ({ nodeId }) => nodeId));
      // A start-first update creates a successor, which is pending like any other task (swarmkit, `Updater.updateTask`).
      const isStalled =
        service.updater !== undefined && service.order !== 'stop-first' && awaitsSuccessor(service, own);
      const missing = service.single === undefined ? Math.max(replicas - own.length, isStalled ? 1 : 0) : 0;
      const counts = [
        ...(missing > 0 ? [`${missing} -${refusalOf(state, service)}`] : []),
        ...placed.map(([nodeId, some = []]) => `${some.length} ${nodeId}`),
      ];
      return counts.length === 0 ? [] : [serviceLine(service, counts)];
    }),
  ];
}

/** The scheduler's reason after a space, if no node can take another task. */
function refusalOf(state: SwarmState, service: ServiceRecord): string {
  if (eligible(state, service).length > 0) return '';
  const hasRoom = eligible(state, { ...service, maxPerNode: undefined }).length > 0;
  const reason = hasRoom ? 'max replicas per node limit exceed' : `insufficient resources on ${state.nodes.size} nodes`;
  return ` no suitable node (${reason})`;
}

/** True if outdated tasks run, and no new one is starting. */
function awaitsSuccessor({ force, replicas }: ServiceRecord, tasks: readonly TaskRecord[]): boolean {
  const current = tasks.filter((task) => task.force === force);
  return current.length < replicas && current.every(({ state }) => state === 'running');
}

function serviceLine(service: ServiceRecord, tasks: readonly string[]): string {
  const { id, name, memoryMiB = 0, cpus: share = 0, maxPerNode = 0 } = service;
  const [memory, cpus] = [memoryMiB * 2 ** 20, share * 1e6];
  const facts = { id, name, replicated: true, global: false, cpus, memory, constraints: null, most: maxPerNode };
  return `service ${JSON.stringify({ ...facts, tasks })}`;
}
