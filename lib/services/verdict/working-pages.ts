import { assignServiceAddresses } from '../../cluster/addresses/addresses.ts';
import { isBalancerAnswer } from '../../cluster/addresses/site-verdict.ts';
import { listListenerPorts } from '../../cluster/addresses/sites.ts';
import {
  ALL_DEAD_ENDS_KNOWN,
  type AnsweredPage,
  noteKnownDeadEnds,
  noteWorkingPages,
  selectAnsweredPages,
  type WorkingPages,
} from '../../cluster/addresses/working-pages.ts';
import type { AddressedService } from '../../cluster/seen/services-seen.ts';
import type { ServicePage } from '../model/page.ts';
import type { PlannedDeployment } from '../model/planned.ts';
import { hasServed, type StackPlan } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';
import { toAddressedService } from '../swarm/addressed-service.ts';
import { findStandingRelease, judgeReplacedVersion, numberReleases } from '../swarm/history.ts';
import { listCheckedPages } from './ask-address.ts';
import { readVisits } from './ask-sites.ts';
import { chooseWorstPage, judgePage } from './judge-page.ts';
import type { SiteScope } from './visit/own-paths.ts';
import { toAnsweredPage, type VisitTools, visitPage } from './visit/visit-page.ts';

type PlannedPages = Pick<PlannedDeployment, 'plan' | 'release' | 'ingress' | 'known' | 'urlsBefore'>;

/** Notes in a deployment's release which checked pages work now, because those pages must still work afterwards. */
export async function withWorkingPages<Planned extends PlannedPages>(
  deployment: DeployContext,
  planned: Planned,
): Promise<Planned> {
  const { release, plan } = planned;
  if (release === undefined) return planned;
  const services = plan.before.services
    .flatMap((service) => toAddressedService(service) ?? [])
    .filter(({ name }) => hasServed(plan.before, name));
  const pages = await requestPages(deployment, services, planned);
  const workingPages = {
    ...noteWorkingPages(pages, recallWorkingPages(planned)),
    ...(hasCurrentVersionServed(plan, release.about) && noteKnownDeadEnds(pages)),
  };
  const urlsBefore = new Map(
    [...Map.groupBy(pages, ({ service }) => service)].map(([service, own]) => {
      const worst = chooseWorstPage(own.map((page) => judgePage(page, workingPages)));
      return [service, worst?.errorStatus ?? 'works'] as const;
    }),
  );
  if (Object.keys(workingPages).length === 0) return { ...planned, urlsBefore };
  return { ...planned, urlsBefore, release: { ...release, about: { ...release.about, workingPages } } };
}

/** Chooses the earlier answers with which a command compares the pages after its changes. */
export function chooseEarlierPages({ about }: DeployContext, plan: StackPlan): WorkingPages | undefined {
  const keepsVersion = about === undefined || about.isByHand;
  const isProvenVersion = keepsVersion ? hasCurrentVersionServed(plan, about) : returnsToServedVersion(plan, about);
  return isProvenVersion ? ALL_DEAD_ENDS_KNOWN : about?.workingPages;
}

function returnsToServedVersion(plan: StackPlan, about: DeployContext['about']): boolean {
  const history = numberReleases(plan.before.kept, about);
  const holder = history.find(({ number }) => number === about?.from);
  return holder !== undefined && judgeReplacedVersion(history, holder) === 'served';
}

/** Also true for a stack that runs without any recorded release. */
export function hasCurrentVersionServed(plan: StackPlan, about: DeployContext['about']): boolean {
  const current = findStandingRelease(numberReleases(plan.before.kept, about));
  return current === undefined || current.verdict === 'served';
}

/** Returns the pages that unsuccessful releases may have broken. Otherwise a failed release would pass when repeated. */
function recallWorkingPages({ plan, release }: PlannedPages): WorkingPages | undefined {
  const last = numberReleases(plan.before.kept, release?.about).find(
    ({ about, verdict }) => !about?.isByHand && (verdict === 'served' || about?.workingPages !== undefined),
  );
  return last?.verdict === 'served' ? undefined : last?.about?.workingPages;
}

/** Requests the checked pages through the load balancer. A manager visits the services that this doesn't reach. */
async function requestPages(
  deployment: DeployContext,
  services: readonly AddressedService[],
  { ingress, known }: PlannedPages,
): Promise<readonly (AnsweredPage & { readonly service: string })[]> {
  const listAddresses = (some: readonly AddressedService[]) =>
    assignServiceAddresses(some, undefined, ingress?.deployment.secureHosts).addresses;
  const neighbours = listAddresses(known?.addressed.flatMap((service) => toAddressedService(service) ?? []) ?? []);
  const exposedPorts = ingress && listListenerPorts(ingress.deployment);
  const requests = listAddresses(services).map(async (address) => {
    const pages = ingress === undefined ? [] : listCheckedPages(address, ingress.deployment);
    const answered = await visitInTurn(deployment, pages, { address, neighbours, exposedPorts });
    return answered.map((page) => ({ ...page, service: address.service }));
  });
  const answered = (await Promise.all(requests)).flat();
  const unreached = services.filter(({ name }) => !answered.some(({ service }) => service === name));
  if (unreached.length === 0) return answered;
  const visits = await readVisits(deployment.operator);
  const visited = unreached.flatMap(({ name }) =>
    selectAnsweredPages(visits.get(name) ?? []).map((page) => ({ ...page, service: name })),
  );
  return [...answered, ...visited];
}

/**
 * Visits the pages of one service, and stops at the first request without an answer. Otherwise each host of a dead site
 * would add a timeout to the deployment that is meant to fix the site.
 */
async function visitInTurn(tools: VisitTools, pages: readonly ServicePage[], scope: SiteScope) {
  const answered: AnsweredPage[] = [];
  for (const page of pages) {
    const visit = await visitPage(tools, page, scope);
    if (visit === undefined) break;
    if (!('status' in visit)) continue;
    const { status } = visit;
    if (status === undefined) break;
    if (!isBalancerAnswer(visit)) answered.push(toAnsweredPage(page, { ...visit, status }));
  }
  return answered;
}
