import { portsOf, type ServiceSpec } from '../docker/service-spec.ts';
import type { StackChange } from '../model/stack-plan.ts';

const KINDS = ['network', 'secret', 'config', 'service'] as const;

/**
 * Orders the changes so that each one can be made: first what services refer to, then services that are removed, and a
 * service that gives up a port before the service that takes it. Docker's own order is random.
 * @param current the published ports of the services as they run now, by full name
 * @returns in `exchange`, the names of services that take ports from each other, so that no order works
 */
export function orderChanges(
  changes: readonly StackChange[],
  current: ReadonlyMap<string, ReadonlySet<string>>,
): { readonly changes: readonly StackChange[]; readonly exchange: readonly string[] } {
  const others = changes.filter(({ kind }) => kind !== 'service');
  const services = changes.filter(({ kind }) => kind === 'service');
  const removed = services.filter(({ verb }) => verb === 'remove');
  const kept = services.filter(({ verb }) => verb !== 'remove');
  const wantedBy = ({ spec }: StackChange): ReadonlySet<string> => listFixedPublishedPorts(spec ?? {});
  const heldBy = ({ spec }: StackChange): ReadonlySet<string> => current.get(spec?.Name ?? '') ?? new Set();
  const ordered: StackChange[] = [];
  let waiting = kept;
  while (waiting.length > 0) {
    const isFree = (one: StackChange): boolean =>
      [...wantedBy(one)].every((port) => waiting.every((other) => other === one || !heldBy(other).has(port)));
    const free = waiting.filter(isFree);
    if (free.length === 0) break;
    ordered.push(...free);
    waiting = waiting.filter((one) => !free.includes(one));
  }
  return {
    changes: [
      ...others.toSorted((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind)),
      ...removed,
      ...ordered,
      ...waiting,
    ],
    exchange: waiting.map(({ name }) => name),
  };
}

/** Lists the fixed ports that a service publishes, in the form `8080/tcp`. */
export function listFixedPublishedPorts(spec: ServiceSpec): ReadonlySet<string> {
  return new Set(
    portsOf(spec).flatMap((port) => {
      const published = port.PublishedPort ?? 0;
      return published === 0 ? [] : [`${published}/${port.Protocol ?? 'tcp'}`];
    }),
  );
}
