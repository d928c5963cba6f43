import { errorMessage } from '../../aws/errors.ts';
import { assignServiceAddresses } from '../../cluster/addresses/addresses.ts';
import { listSitePorts } from '../../cluster/addresses/sites.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { AddressedService } from '../../cluster/seen/services-seen.ts';
import { type Operator, seeBalancerAsVisitor } from '../operator.ts';
import { listWithSites } from '../services/list-with-sites.ts';
import { buildIngressOverview, type IngressOverview } from './ingress-overview.ts';
import { readBalancerFailure } from './refused-changes.ts';
import { buildSitesOverview } from './site-overview.ts';

interface IngressReader extends Disposable {
  /** Reads the state of these services' URLs. Without a service, it waits for nothing. */
  finish(services: readonly AddressedService[]): Promise<IngressOverview | undefined>;
}

/**
 * Lets a manager visit the cluster's sites while the caller still finds out which services have a URL, because each of
 * the two takes an SSM command.
 */
export function beginIngressOverview(operator: Operator, cluster: Cluster): IngressReader {
  const {
    spec,
    deployment: { ingress },
  } = cluster.committed;
  const hasOwnProxy = listSitePorts(spec).length > 0;
  const unneeded = new AbortController();
  const run: Operator['run'] = (request) => {
    unneeded.signal.throwIfAborted();
    return operator.run({ ...request, isUrgent: true, signal: unneeded.signal });
  };
  const visits = hasOwnProxy || ingress ? listWithSites({ run }, cluster) : undefined;
  // The visits may never be awaited, so their error must not count as unhandled.
  void Promise.allSettled([visits]);
  return {
    async finish(services) {
      if (services.length === 0) return undefined;
      if (hasOwnProxy && visits) return buildSitesOverview(await visits);
      const ids = services.map(({ id }) => id);
      const [balancer, list, failure] = await Promise.all([
        ingress && operator.observeBalancer(ingress, ids),
        // Without the visits, the load balancer's checks still tell enough to list the services.
        visits?.catch((error: unknown) => ({ seen: false, reason: errorMessage(error) }) as const),
        readBalancerFailure(operator),
      ]);
      const addresses = assignServiceAddresses(
        services,
        balancer?.seen ? balancer.value : undefined,
        ingress?.secureHosts,
      );
      const verified = await seeBalancerAsVisitor(operator, balancer, { ingress, addresses: addresses.addresses });
      return buildIngressOverview(ingress, verified, addresses, { list, failure });
    },
    [Symbol.dispose]: () => unneeded.abort(),
  };
}
