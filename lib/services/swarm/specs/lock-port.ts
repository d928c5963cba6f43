import { createHash } from 'node:crypto';
import { compareText } from '../../../base/text/text-order.ts';
import { OperateError } from '../../../operate/errors.ts';
import { type EndpointPort, PORTS, portsOf, type ServiceSpec, withValue } from '../../docker/service-spec.ts';

/**
 * A service with a disk publishes one UDP port in host mode, as a lock. Swarm assigns no second task with that port to a
 * node until the first has reported its end, and the engine starts no second container with it.
 * Source: github.com/moby/swarmkit, manager/scheduler/scheduler.go, `updateTask`
 */
export const LOCK_NAME = 'everswarm.lock';
/** Above the ports that Swarm and Linux choose by themselves. */
export const LOCK_PORTS = { first: 62_000, count: 3_000 } as const;

function isLock(port: EndpointPort): boolean {
  return port.Name === LOCK_NAME;
}

export function lockPortOf(spec: ServiceSpec | undefined): number | undefined {
  return portsOf(spec).find(isLock)?.PublishedPort || undefined;
}

export function withoutLock(spec: ServiceSpec): ServiceSpec {
  const own = portsOf(spec).filter((port) => !isLock(port));
  return portsOf(spec).some(isLock) ? withValue(spec, PORTS, own) : spec;
}

export function withLock(spec: ServiceSpec, port: number): ServiceSpec {
  const lock = { Name: LOCK_NAME, Protocol: 'udp', TargetPort: port, PublishedPort: port, PublishMode: 'host' };
  return withValue(spec, PORTS, [...portsOf(withoutLock(spec)), lock]);
}

/** It locks nothing, because the engine chooses a port for each task. Swarm notices it only by its other target. */
const OPEN_LOCK = {
  Name: LOCK_NAME,
  Protocol: 'udp',
  TargetPort: LOCK_PORTS.first + LOCK_PORTS.count,
  PublishMode: 'host',
} as const;

/**
 * Takes the lock from a service that runs. If the number of its ports changed, Swarm would choose other published ports,
 * and again in a rollback, while the old task still serves the former ones. So an open lock keeps the number.
 * Source: github.com/moby/swarmkit, manager/allocator/cnmallocator/portallocator.go, `reconcilePortConfigs`
 */
export function unlocked(given: ServiceSpec, current: ServiceSpec | undefined): ServiceSpec {
  const spec = withoutLock(given);
  const isChosen = ({ PublishMode, PublishedPort }: EndpointPort): boolean => PublishMode !== 'host' && !PublishedPort;
  const isNeeded = portsOf(current).some(isLock) && portsOf(spec).some(isChosen);
  return isNeeded ? withValue(spec, PORTS, [...portsOf(spec), OPEN_LOCK]) : spec;
}

/** The UDP ports that a service publishes, without its lock. */
export function ownUdpPorts(spec: ServiceSpec): readonly number[] {
  return portsOf(withoutLock(spec)).flatMap((port) => (port.Protocol === 'udp' ? (port.PublishedPort ?? []) : []));
}

/**
 * Gives each service a port of its own. One keeps the port that it has, because a new one would restart its task. Else
 * the port follows from its name, so that it gets the same one again after it was removed.
 * @param present the locks that the services have now, by their full names
 * @param taken UDP ports that serve anything else
 * @returns the port by a service's name. It throws OperateError `EngineRefused` if none was left
 */
export function chooseLockPorts(
  present: ReadonlyMap<string, number | undefined>,
  taken: readonly number[],
): (name: string) => number {
  const used = new Set(taken);
  const chosen = new Map<string, number>();
  const take = (name: string, port: number | undefined): void => {
    if (port === undefined || used.has(port)) return;
    chosen.set(name, port);
    used.add(port);
  };
  const names = [...present.keys()].sort(compareText);
  for (const name of names) take(name, present.get(name));
  for (const name of names) {
    const start = createHash('sha256').update(name).digest().readUInt32BE();
    for (let step = 0; step < LOCK_PORTS.count && !chosen.has(name); step++) {
      take(name, LOCK_PORTS.first + ((start + step) % LOCK_PORTS.count));
    }
  }
  return (name) => {
    const port = chosen.get(name);
    if (port !== undefined) return port;
    const range = `${LOCK_PORTS.first} to ${LOCK_PORTS.first + LOCK_PORTS.count - 1}`;
    const found = `${name} needs a UDP port from ${range} to guard its disk, but services publish them all`;
    throw new OperateError('EngineRefused', found, 'Publish fewer ports of that range.');
  };
}
