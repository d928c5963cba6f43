import { shortList } from '../../../base/text/few.ts';
import { OPEN_TO } from '../../compose/loopback-ports.ts';
import { portKey } from '../../compose/ports.ts';
import { type EndpointPort, PORTS, portsOf, withValue } from '../../docker/service-spec.ts';
import type { ServiceRule } from '../rule.ts';

const publishedOf = (port: EndpointPort): number | undefined => port.PublishedPort || undefined;

function formatPortKey(port: EndpointPort): string {
  const protocol = port.Protocol ?? 'tcp';
  return `${port.TargetPort} ${portKey({ published: publishedOf(port), protocol })}`;
}

/** Keeps a port that is meant for 127.0.0.1 if the service already publishes it, because somebody may depend on it. */
export const keepPublishedPorts: ServiceRule = ({ name, spec, current }, { stack, results }) => {
  const loopbackPorts = new Set(results.loopback?.get(name)?.map((port) => `${port.target} ${portKey(port)}`));
  const plannedPorts = portsOf(spec);
  const taken = new Set(plannedPorts.map(formatPortKey));
  const kept = portsOf(current).filter(
    (port) => loopbackPorts.has(formatPortKey(port)) && !taken.has(formatPortKey(port)),
  );
  const [first] = kept;
  if (first === undefined) return {};
  // The ports keep their current order, because another order would count as a change.
  const order = new Map(portsOf(current).map((port, index) => [formatPortKey(port), index]));
  const placeOf = (port: EndpointPort): number => order.get(formatPortKey(port)) ?? order.size;
  const all = [...plannedPorts, ...kept].sort((a, b) => placeOf(a) - placeOf(b));
  const numbers = shortList(kept.map((port) => `${publishedOf(port) ?? port.TargetPort}`));
  const forward = `everswarm forward ${stack}_${name} ${first.TargetPort}`;
  const warning =
    `${name}: port ${numbers} is meant for 127.0.0.1, but is published already. It stays ${OPEN_TO}. ` +
    `To close it, deploy once without it; \`${forward}\` needs no port`;
  return { spec: withValue(spec, PORTS, all), warnings: [warning] };
};
