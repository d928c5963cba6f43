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
/** The range of the lock ports, which lies above the ports that Swarm and Linux choose by themselves. */
export const LOCK_PORTS = { first: 62_000, count: 3_000 } as const;

function isLock(port: EndpointPort): boolean {
  return port.Name === LOCK_NAME;
}

export function lockPortOf(spec: ServiceSpec | undefined): number | undefined {
  return portsOf(spec).find(isLock)?.PublishedPort || undefined;
}

export function withoutLock(spec: ServiceSpec): ServiceSpec {
  const otherPorts = portsOf(spec).filter((port) => !isLock(port));
  return portsOf(spec).some(isLock) ? withValue(spec, PORTS, otherPorts) : spec;
}

export function withLock(spec: ServiceSpec, port: number): ServiceSpec {
  const lock = { Name: LOCK_NAME, Protocol: 'udp', TargetPort: port, PublishedPort: port, PublishMode: 'host' };
  return withValue(spec, PORTS, [...portsOf(withoutLock(spec)), lock]);
}

/**
 * A placeholder for the UDP port that keeps a second task off a disk (the lock port), for a service that no longer
 * needs the lock. It has no published port, so the engine picks a free one for each task, and it locks nothing. Its
 * target port differs from that of any real lock, because Swarm would otherwise not notice the change.
 */
const OPEN_LOCK = {
  Name: LOCK_NAME,
  Protocol: 'udp',
  TargetPort: LOCK_PORTS.first + LOCK_PORTS.count,
  PublishMode: 'host',
} as const;

/**
 * Removes the port that keeps a second task off a disk (the lock port) from a running service's new spec.
 * If the service also has ports whose numbers Swarm has chosen, the lock port is replaced with a placeholder, so that
 * the number of ports stays the same. Otherwise Swarm would choose new numbers for those ports, and again in a
 * rollback, while the old task still serves the previous numbers.
 * Source: github.com/moby/swarmkit, manager/allocator/cnmallocator/portallocator.go, `reconcilePortConfigs`
 */
export function releaseLockPort(newSpec: ServiceSpec, current: ServiceSpec | undefined): ServiceSpec {
  const spec = withoutLock(newSpec);
  const isChosenBySwarm = ({ PublishMode, PublishedPort }: EndpointPort): boolean =>
    PublishMode !== 'host' && !PublishedPort;
  const needsPlaceholder = portsOf(current).some(isLock) && portsOf(spec).some(isChosenBySwarm);
  return needsPlaceholder ? withValue(spec, PORTS, [...portsOf(spec), OPEN_LOCK]) : spec;
}

/**
 * Lists the UDP ports that a service publishes, without the port that only keeps a second task off its disk (the lock
 * port).
 */
export function ownUdpPorts(spec: ServiceSpec): readonly number[] {
  return portsOf(withoutLock(spec)).flatMap((port) => (port.Protocol === 'udp' ? (port.PublishedPort ?? []) : []));
}

/**
 * Gives each service its own lock port. A service keeps the port that it has, because a new port would restart its
 * task. Otherwise the port follows from the service's name, so that a removed service gets the same port again.
 * @param present the lock ports that the services have now, by their full names
 * @param taken the UDP ports that are published for other purposes
 * @returns a lookup by the service's name, which throws OperateError `EngineRefused` if no port was left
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
    const problem = `${name} needs a UDP port from ${range} to guard its disk, but services publish them all`;
    throw new OperateError('EngineRefused', problem, 'Publish fewer ports of that range.');
  };
}
