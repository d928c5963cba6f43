import { assignServiceAddresses } from '../../cluster/addresses/addresses.ts';
import { isBalancerAnswer } from '../../cluster/addresses/site-verdict.ts';
import type { AddressedService } from '../../cluster/seen/services-seen.ts';
import type { IngressDeployment } from '../../spec/spec.ts';
import type { PlannedDeployment } from '../model/planned.ts';
import { hasServed } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import type { WorkingPages } from '../swarm/about.ts';
import { toAddressedService } from '../swarm/addressed-service.ts';
import { numberReleases } from '../swarm/history.ts';
import { listCheckedPages } from './ask-address.ts';
import { readVisits } from './ask-sites.ts';
import { type AnsweredPage, selectAnsweredPages, toWorkingPages } from './judge-page.ts';

/** Notes in a deployment's release which checked pages work now, because those pages must still work afterwards. */
export async function withWorkingPages(
  deployment: DeployContext,
  planned: PlannedDeployment,
): Promise<PlannedDeployment> {
  const { release, plan, ingress } = planned;
  if (release === undefined) return planned;
  const services = plan.before.services
    .flatMap((service) => toAddressedService(service) ?? [])
    .filter(({ name }) => hasServed(plan.before, name));
  const pages = await requestPages(deployment, services, ingress?.deployment);
  const workingPages = { ...recallWorkingPages(planned), ...toWorkingPages(pages) };
  if (Object.keys(workingPages).length === 0) return planned;
  return { ...planned, release: { ...release, about: { ...release.about, workingPages } } };
}

/** Returns the pages that unsuccessful releases may have broken. Otherwise a failed release would pass when repeated. */
function recallWorkingPages({ plan, release }: PlannedDeployment): WorkingPages | undefined {
  const last = numberReleases(plan.before.kept, release?.about).find(
    ({ about, verdict }) => !about?.isByHand && (verdict === 'served' || about?.workingPages !== undefined),
  );
  return last?.verdict === 'served' ? undefined : last?.about?.workingPages;
}

/** Requests the checked pages through the load balancer. A manager visits the services that this doesn't reach. */
async function requestPages(
  { operator, requestPage }: DeployContext,
  services: readonly AddressedService[],
  ingress: IngressDeployment | undefined,
): Promise<readonly AnsweredPage[]> {
  const { addresses } = assignServiceAddresses(services, undefined, ingress?.secureHosts);
  const requests = addresses.flatMap((address) =>
    (ingress === undefined ? [] : listCheckedPages(address, ingress)).map(async (page) => {
      const answer = await requestPage(page);
      if (answer === undefined || 'refused' in answer || answer.status === undefined) return [];
      return isBalancerAnswer(answer) ? [] : [{ ...page, ...answer, answer: answer.status, service: address.service }];
    }),
  );
  const answered = (await Promise.all(requests)).flat();
  const unreached = services.filter(({ name }) => !answered.some(({ service }) => service === name));
  if (unreached.length === 0) return answered;
  const visits = await readVisits(operator);
  return [...answered, ...unreached.flatMap(({ name }) => selectAnsweredPages(visits.get(name) ?? []))];
}
