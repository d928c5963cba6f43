import type { IngressDeployment } from '../../spec/spec.ts';
import { chooseHostLabel } from './access.ts';
import type { AddressProblem, ServiceAddress } from './service-address.ts';

/** Reports each host that the load balancer redirects to a name which its service doesn't have. */
export function findRedirectedHosts(
  addresses: readonly ServiceAddress[],
  redirects: IngressDeployment['redirects'] = [],
): readonly AddressProblem[] {
  return addresses.flatMap(({ serviceId, service, hosts, ...rest }) =>
    redirects
      .filter(({ from, to }) => hosts.includes(from) && !hosts.includes(to))
      .map(({ from, to }) => {
        const found = `gets no requests, because the load balancer redirects them to ${to}`;
        const remedy = `${to}, or change \`www\` under \`ingress\` in swarm.yaml`;
        return { serviceId, service, place: chooseHostLabel(rest), value: from, found, remedy };
      }),
  );
}
