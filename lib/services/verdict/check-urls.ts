import { parseDenialFromReason } from '../../aws/errors.ts';
import { assignServiceAddresses } from '../../cluster/addresses/addresses.ts';
import { readRulePath, routesByService } from '../../cluster/addresses/last-address.ts';
import type { WorkingPages } from '../../cluster/addresses/working-pages.ts';
import type { RouteSeen } from '../../cluster/seen/balancer-seen.ts';
import type { SiteVisit } from '../../cluster/seen/service-list.ts';
import type { AddressedService } from '../../cluster/seen/services-seen.ts';
import { buildAddressOverview } from '../../operate/addresses/address-overview.ts';
import { isAnswering } from '../../operate/addresses/in-words.ts';
import { asVisitorsSeeIt } from '../../operate/addresses/ingress-overview.ts';
import { readBalancerFailure, withBalancerFailure } from '../../operate/addresses/refused-changes.ts';
import type { IngressDeployment } from '../../spec/spec.ts';
import type { FollowedAddress } from '../model/outcome.ts';
import type { DeployContext } from '../model/tools.ts';
import { requestServiceUrl } from './ask-address.ts';
import { readVisits } from './ask-sites.ts';
import { judgeVisitedPages, withoutDeadEnds } from './judge-page.ts';
import type { ServedUrls } from './visit/own-paths.ts';

interface BalancedUrls {
  readonly ingress: IngressDeployment;
  readonly services: readonly AddressedService[];
  readonly workingPages?: WorkingPages | undefined;
}

/**
 * Checks the URLs of services once, through the load balancer. If this computer can't reach the load balancer, or a
 * private host doesn't admit this computer, a manager visits the site instead.
 * @throws AWS's error if the person may not read the load balancer
 */
export async function checkUrlsAtBalancer(
  tools: Pick<DeployContext, 'operator' | 'requestPage' | 'clock'>,
  { ingress, services, workingPages }: BalancedUrls,
) {
  const ids = services.map(({ id }) => id);
  const balancer = await tools.operator.observeBalancer(ingress, ids);
  const denial = balancer.seen ? undefined : parseDenialFromReason(balancer.reason);
  if (denial !== undefined) throw denial;
  const { addresses } = assignServiceAddresses(
    services,
    balancer.seen ? balancer.value : undefined,
    ingress.secureHosts,
  );
  const routes = balancer.seen ? routesByService(balancer.value) : undefined;
  const isOfOtherStack = ({ serviceId }: RouteSeen) => !ids.includes(serviceId);
  const neighbours = [...addresses, ...listRuleUrls([...(routes?.values() ?? [])].filter(isOfOtherStack))];
  let reading: ReturnType<typeof readBalancerFailure> | undefined;
  let visiting: ReturnType<typeof readVisits> | undefined;
  return await Promise.all(
    addresses.map(async (address) => {
      const route = routes?.get(address.serviceId);
      let seen = buildAddressOverview(address, ingress, balancer);
      if (seen.state === 'opening') {
        reading ??= readBalancerFailure(tools.operator);
        seen = withBalancerFailure(seen, await reading);
      }
      const asked = await requestServiceUrl(tools, { address, seen, route, workingPages, neighbours }, ingress);
      if (asked.isChecked || asked.state !== 'open') return { address, route, result: asked };
      visiting ??= readVisits(tools.operator);
      const visits = (await visiting).get(address.service) ?? [];
      return { address, route, result: judgeByVisits(asked, { route, visits }, workingPages) };
    }),
  );
}

function listRuleUrls(routes: readonly RouteSeen[]): readonly ServedUrls[] {
  return routes.flatMap(({ rule }) => (rule === undefined ? [] : { hosts: rule.hosts, path: readRulePath(rule) }));
}

function judgeByVisits(
  unchecked: FollowedAddress,
  { route, visits }: { readonly route: RouteSeen | undefined; readonly visits: readonly SiteVisit[] },
  workingPages: WorkingPages | undefined,
): FollowedAddress {
  if (visits.every(({ answer }) => answer === 'unknown')) return unchecked;
  const seen = {
    ...unchecked,
    ...asVisitorsSeeIt(unchecked, route, withoutDeadEnds(visits)),
    isVisited: true,
  } as const;
  const page = judgeVisitedPages(visits, workingPages);
  if (!isAnswering(seen) && page?.answers !== false) return { ...seen, answers: false };
  const { isDown: _, ...reachable } = seen;
  return { ...reachable, ...page };
}
