import { outsidePorts } from '../../../spec/flavors/outside-ports.ts';
import { type ServiceSpec, shortName } from '../../docker/service-spec.ts';
import { hasAddress } from '../../swarm/addressed-service.ts';
import { hasPrivateHost } from '../../swarm/specs/private-host.ts';
import { listUpstreamHosts } from '../requests/mentions.ts';
import type { RuleContext } from '../rule.ts';

/** Whether the internet reaches a service, directly or through a proxy of its stack, as nginx reaches PHP-FPM. */
export function isPublicService(spec: ServiceSpec, stack: readonly ServiceSpec[], context: RuleContext): boolean {
  const nameOf = ({ Name }: ServiceSpec): string => shortName(Name ?? '', context.stack);
  // The loop also visits the services that it adds to this set.
  const reached = new Set(stack.filter((one) => isEntrance(one, context)));
  for (const proxy of reached) {
    const upstreams = listUpstreamHosts(nameOf(proxy), context.results);
    const isUpstream = (one: ServiceSpec) => [nameOf(one), one.Name].some((host) => upstreams.includes(host ?? ''));
    // A Caddy in place of the load balancer guards a private host itself.
    for (const one of stack) if (isUpstream(one) && !hasPrivateHost(one)) reached.add(one);
  }
  return [...reached].some(({ Name }) => Name === spec.Name);
}

/** Whether a service has a public URL, or publishes a port that the cluster opens to everybody. */
function isEntrance(spec: ServiceSpec, { cluster }: RuleContext): boolean {
  if (hasAddress(spec) && !hasPrivateHost(spec)) return true;
  const opened = outsidePorts(cluster.spec).filter(({ source }) => source.endsWith('/0'));
  return (spec.EndpointSpec?.Ports ?? []).some(({ PublishedPort: port, Protocol }) =>
    opened.some(
      ({ protocol, from, to }) => protocol === (Protocol ?? 'tcp') && from <= (port ?? 0) && (port ?? 0) <= to,
    ),
  );
}
