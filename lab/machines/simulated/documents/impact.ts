import { ADDRESS_LABELS } from '../../../../lib/base/names.ts';
import { answers } from '../swarm/client.ts';
import type { NodeRecord, ServiceRecord, SwarmState, TaskRecord } from '../swarm/log.ts';
import { NODE_MIB } from '../swarm/orchestrator.ts';
import { NODE_CPUS } from '../swarm/processors.ts';
import type { World } from '../swarm/world.ts';
import { EXIT, failed, type Outcome, type Script } from './document.ts';
import { listReport, packedReport } from './list-report.ts';

/** `impact`. The image of a simulated service has the service's name. */
export async function impact(script: Script): Promise<Outcome> {
  const { world, machine, parameter } = script;
  if (parameter('step') === 'workloads') {
    return await listReport(script, { name: 'workloads', timeout: 12_000 }, (state) => [
      ...[...state.services.values()].map((one) => JSON.stringify({ service: describeService(world, state, one) })),
      ...[...state.nodes.values()].map((one) => JSON.stringify({ node: describeNode(state, one) })),
    ]);
  }
  await world.clock.sleep(world.draw(world.timings.read));
  const { engine } = machine;
  if (engine === undefined || !answers(engine)) return failed(EXIT.other, 'the engine does not answer');
  const wanted = parameter('images').split(',');
  const images = (engine.disk.images ?? []).flatMap((image) => (wanted.includes(image) ? { image } : []));
  const volumes = [...engine.disk.dockerVolumes].flatMap(([volume, own]) =>
    own.kind === 'local' && own.data > 0 ? { volume } : [],
  );
  return packedReport(
    script,
    'copies',
    [...images, ...volumes].map((entry) => JSON.stringify(entry)),
  );
}

function describeService(world: World, { tasks }: SwarmState, service: ServiceRecord): object {
  const { id, name, labels, nodeLabels = {}, memoryMiB = 0, cpus = 0, maxPerNode = 0, ports } = service;
  const own = [...tasks.values()].filter(({ serviceId }) => serviceId === id);
  const running = own.filter(({ state }) => state === 'running');
  const isImageRefused = world.startFaults.refusedImages.has(name);
  return {
    name,
    mode: service.restart === 'none' ? 'job' : 'replicated',
    image: name,
    isImageMissing: world.startFaults.deletedImages.has(name) || isImageRefused,
    isImageRefused,
    hosts: labels[ADDRESS_LABELS.host]?.split(',') ?? [],
    constraints: Object.entries(nodeLabels).map(([key, value]) => `node.labels.${key}==${value}`),
    reserved: { cpus, memoryMiB },
    maxPerNode,
    hostPorts: ports.flatMap(({ mode, published }) => (mode === 'host' ? `tcp/${published}` : [])),
    runsOn: running.map(({ nodeId }) => nodeId),
    isStarting: own.some(({ state }) => state === 'starting' || state === 'restarting'),
    movement: describeMovement(world, service, own),
  };
}

function describeMovement({ clock }: World, service: ServiceRecord, tasks: readonly TaskRecord[]): object {
  const { id, replicas, order, isPaused, updater, force, changedAt, grace = 10_000, single } = service;
  const hasWorkingTask = tasks.some((task) => task.force === force && task.state === 'running');
  const paused = hasWorkingTask ? 'paused' : 'failed';
  const unpaused = updater === undefined ? 'done' : 'running';
  return {
    id,
    replicas,
    restart: order === 'stop-first' ? 'all-at-once' : 'start-first',
    update: isPaused ? paused : unpaused,
    changedFor: clock.now() - changedAt,
    stopGrace: grace,
    unplaced: single === undefined ? Math.max(0, replicas - tasks.length) : 0,
    busyOn: [...new Set(tasks.map(({ nodeId }) => nodeId))],
  };
}

function describeNode({ tasks, services }: SwarmState, { id, labels }: NodeRecord): object {
  const own = [...tasks.values()].filter(({ nodeId, state }) => nodeId === id && state !== 'stopping');
  const sum = (what: 'cpus' | 'memoryMiB') =>
    own.reduce((total, task) => total + (services.get(task.serviceId)?.[what] ?? 0), 0);
  return {
    id,
    attributes: Object.fromEntries(Object.entries(labels).map(([key, value]) => [`node.labels.${key}`, value])),
    free: { cpus: Math.max(0, NODE_CPUS - sum('cpus')), memoryMiB: Math.max(0, NODE_MIB - sum('memoryMiB')) },
  };
}
