import { errorMessage } from '../../aws/errors.ts';
import { assignServiceAddresses } from '../../cluster/addresses/addresses.ts';
import { listSitePorts } from '../../cluster/addresses/sites.ts';
import type { AddressedService } from '../../cluster/seen/services-seen.ts';
import { type Operator, observeBalancerAsVisitor } from '../operator.ts';
import { listWithSites } from '../services/list-with-sites.ts';
import { loadSpecAndRecords, readMachines } from '../situation.ts';
import { buildIngressOverview, type IngressOverview } from './ingress-overview.ts';
import { buildSitesOverview } from './site-overview.ts';

/** Reads the state of these services' URLs. AWS is only asked if at least one service is given. */
export async function readIngressOverview(
  operator: Operator,
  services: readonly AddressedService[],
): Promise<IngressOverview | undefined> {
  if (services.length === 0) return undefined;
  const { spec, deployment } = (await loadSpecAndRecords(operator)).committed;
  const visitSites = async () => await listWithSites(operator, await readMachines(operator));
  if (listSitePorts(spec).length > 0) return buildSitesOverview(await visitSites());
  const { ingress } = deployment;
  const ids = services.map(({ id }) => id);
  const [balancer, list] = await Promise.all([
    ingress && observeBalancerAsVisitor(operator, ingress, ids),
    // Without the visits, the load balancer's checks still tell enough to list the services.
    ingress && visitSites().catch((error: unknown) => ({ seen: false, reason: errorMessage(error) }) as const),
  ]);
  return buildIngressOverview(
    ingress,
    balancer,
    assignServiceAddresses(services, balancer?.seen === true ? balancer.value : undefined, ingress?.secureHosts),
    list,
  );
}
