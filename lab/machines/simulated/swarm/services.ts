import { write } from './client.ts';
import type { Engine, Participant } from './engine.ts';
import { SwarmError } from './errors.ts';
import { changeService, type LogEntry, type PublishedPort, put, type ServiceRecord, type SwarmState } from './log.ts';
import { updaterOf } from './orchestrator.ts';
import type { World } from './world.ts';

/** What the spec of a service with volumes has. */
export type VolumeOptions = Pick<ServiceRecord, 'mounts' | 'nodeLabels' | 'order'>;

/** What `docker service create` sets. */
export type ServiceOptions = Pick<ServiceRecord, 'name' | 'replicas'> &
  Partial<Pick<ServiceRecord, 'maxPerNode' | 'memoryMiB' | 'cpus' | 'grace' | 'labels' | 'healthyAfter'>> &
  Pick<ServiceRecord, 'restart' | 'work' | 'hasOverlay' | 'program'> &
  VolumeOptions & {
    /** Without `published`, the Swarm chooses a free port. @default none */
    readonly ports?: readonly (Pick<PublishedPort, 'target'> & Partial<PublishedPort>)[];
  };

/** The first port that the Swarm chooses. Source: `dynamicPortStart` in swarmkit, `manager/allocator/portallocator.go` */
const FIRST_FREE_PORT = 30_000;

/** `docker service create`. @throws SwarmError */
export function createService(world: World, via: Engine, options: ServiceOptions): Promise<LogEntry> {
  const id = world.newId();
  const { name } = options;
  return write(world, via, `service ${name}`, (before) => {
    if ([...before.services.values()].some((one) => one.name === name)) {
      const message = `rpc error: name conflicts with an existing object: service ${name} already exists`;
      throw new SwarmError('Refused', message);
    }
    const defaults = { maxPerNode: undefined, grace: undefined, labels: {}, healthyAfter: undefined };
    const now = world.clock.now();
    const fresh = { force: 0, updater: undefined, createdAt: now, changedAt: now } as const;
    const ports = publish(options.ports ?? [], before);
    return { ...before, services: put(before.services, id, { ...defaults, ...options, ...fresh, ports, id }) };
  });
}

/** Gives each port a number on the machines. @throws SwarmError */
export function publish(
  wanted: NonNullable<ServiceOptions['ports']>,
  { services }: Pick<SwarmState, 'services'>,
): readonly PublishedPort[] {
  const taken = new Set([...services.values()].flatMap(({ ports }) => ports.map(({ published }) => published)));
  return wanted.map(({ target, published, mode }) => {
    let port = published ?? FIRST_FREE_PORT;
    while (published === undefined && taken.has(port)) port += 1;
    if (taken.has(port)) throw new SwarmError('Refused', `rpc error: port '${port}' is already in use`);
    taken.add(port);
    return { target, published: port, ...(mode && { mode }) };
  });
}

/**
 * `docker service update`. @param change returns `undefined` if the service needs no change
 * @throws SwarmError
 */
export function updateService(
  world: World,
  via: Engine,
  name: string,
  change: (service: ServiceRecord, leader: Participant) => Partial<ServiceRecord> | undefined,
): Promise<LogEntry> {
  return write(world, via, `service ${name}`, (before, leader) => {
    const service = before.services.get(name) ?? [...before.services.values()].find((one) => one.name === name);
    if (service === undefined) throw new SwarmError('NotFound', `no such service: ${name}`);
    const changed = change(service, leader);
    if (changed === undefined) return before;
    // Each new spec ends a pause, and the old one becomes the target of a rollback (swarmkit, `UpdateService`).
    const { replicas, force, labels, version = 0, isPaused } = service;
    const resumed = isPaused && { isPaused: false, updater: updaterOf(leader) };
    const history = { previous: { replicas, force, labels }, version: version + 1, changedAt: world.clock.now() };
    return changeService(before, service.id, { ...resumed, ...changed, ...history });
  });
}

/** Gives a service other volumes or constraints, which replaces its tasks. @throws SwarmError */
export function redeployService(
  world: World,
  via: Engine,
  name: string,
  change: VolumeOptions & Partial<Pick<ServiceRecord, 'labels' | 'replicas' | 'work'>>,
): Promise<LogEntry> {
  return updateService(world, via, name, ({ force }, leader) => ({
    ...change,
    force: force + 1,
    updater: updaterOf(leader),
  }));
}

/** Lets a service's containers exit after some milliseconds, or no longer. Its spec stays. @throws SwarmError */
export function crashService(
  world: World,
  via: Engine,
  name: string,
  fault: Pick<ServiceRecord, 'crashesAfter' | 'isUnhealthy'>,
): Promise<LogEntry> {
  return write(world, via, `service ${name}`, (before) => {
    const service = [...before.services.values()].find((one) => one.name === name);
    if (service === undefined) throw new SwarmError('NotFound', `no such service: ${name}`);
    return changeService(before, service.id, { ...fault, changedAt: service.changedAt });
  });
}

/** Replaces all tasks of a service, unless it is being updated. @throws SwarmError */
export async function restartService(world: World, via: Engine, id: string): Promise<void> {
  await updateService(world, via, id, ({ force, updater }, leader) =>
    updater === undefined ? { force: force + 1, updater: updaterOf(leader) } : undefined,
  );
}
