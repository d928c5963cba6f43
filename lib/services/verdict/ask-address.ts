import { NO_SERVICE } from '../../cluster/addresses/guards.ts';
import { formatKeyCookie } from '../../cluster/addresses/key-page.ts';
import { chooseCheckedPath, type ServiceAddress } from '../../cluster/addresses/service-address.ts';
import { failsEveryCheck, isBalancerAnswer } from '../../cluster/addresses/site-verdict.ts';
import { describeVisit, listListenerPorts } from '../../cluster/addresses/sites.ts';
import type { WorkingPages } from '../../cluster/addresses/working-pages.ts';
import type { RouteSeen } from '../../cluster/seen/balancer-seen.ts';
import {
  type AddressOverview,
  BY_KEY,
  formatServiceUrls,
  makeExampleUrl,
} from '../../operate/addresses/address-overview.ts';
import type { IngressDeployment } from '../../spec/spec.ts';
import type { FollowedAddress } from '../model/outcome.ts';
import type { ServicePage } from '../model/page.ts';
import { chooseWorstPage, judgePage } from './judge-page.ts';
import type { ServedUrls } from './visit/own-paths.ts';
import { type PageVisit, toAnsweredPage, type VisitTools, visitPage } from './visit/visit-page.ts';

/** Returns the request for the start page of a service's first URL, which is the page that a visitor opens first. */
export function createFirstPageRequest(
  address: Pick<ServiceAddress, 'hosts' | 'path'>,
  ingress: IngressDeployment,
): ServicePage {
  const [url = ''] = formatServiceUrls(address, ingress);
  const { hostname, pathname, protocol } = makeExampleUrl(url);
  return { balancer: ingress.dnsName, host: hostname, path: pathname, isSecure: protocol === 'https:' };
}

/** Lists the pages that a release requests, one for each host. They have the access key of a private host. */
export function listCheckedPages(address: ServiceAddress, ingress: IngressDeployment): readonly ServicePage[] {
  const { hosts, path, access } = withoutRedirected(address, ingress);
  const hostLists = hosts.length === 0 ? [[]] : hosts.map((host) => [host]);
  return hostLists.map((one) => ({
    ...createFirstPageRequest({ hosts: one, path }, ingress),
    path: chooseCheckedPath(address),
    ...(access?.key !== undefined && { cookie: formatKeyCookie(access.key) }),
  }));
}

interface UrlQuestion {
  readonly address: ServiceAddress;
  readonly seen: AddressOverview;
  readonly route?: RouteSeen | undefined;
  readonly workingPages?: WorkingPages | undefined;
  /** The URLs of all services, because a redirect to another service is not followed. @default none */
  readonly neighbours?: readonly ServedUrls[];
}

/** Leaves out the hosts that the load balancer redirects, because no request for them reaches the service. */
function withoutRedirected(address: ServiceAddress, { redirects = [] }: IngressDeployment): ServiceAddress {
  const hosts = address.hosts.filter((host) => !redirects.some(({ from }) => from === host));
  return hosts.length === 0 ? address : { ...address, hosts };
}

/**
 * Requests the health path of each host from the load balancer, by the balancer's own DNS name. So the hosts need no
 * DNS records yet.
 */
export async function requestServiceUrl(
  tools: VisitTools,
  question: UrlQuestion,
  ingress: IngressDeployment,
): Promise<FollowedAddress> {
  const { address, seen } = question;
  if (seen.state === 'opening') return { ...seen, answers: false, isChecked: false };
  if (address.access === undefined) return await askService(tools, question, ingress);

  const withoutKey = await askWithoutKey(tools, listCheckedPages(address, ingress));
  const probedAddress = { ...seen, ...(withoutKey && { withoutKey }) };
  if (isLeaking(probedAddress)) {
    const reason = 'the load balancer still admits a request without the key';
    return { ...probedAddress, state: 'opening', answers: false, isChecked: true, reason };
  }
  if (isShutOut(probedAddress)) {
    const answers = (seen.targets?.healthy ?? 0) > 0;
    return { ...probedAddress, answers, isChecked: false, ...(!answers && seen.state === 'open' && { isDown: true }) };
  }
  const asked = await askService(tools, { ...question, seen: probedAddress }, ingress);
  // If the private host has not refused a request without the access key, there are two possible causes: an allowed IP
  // range includes this computer, or the host is not protected yet. So the URL then counts as working only once the
  // load balancer is known to have the right rules (the state `open`).
  return withoutKey === 'refused' || seen.state === 'open' ? asked : { ...asked, answers: false };
}

type TriedAddress = Pick<FollowedAddress, 'admits' | 'withoutKey'>;

/** Whether a private host has admitted a request without the access key, although only the key should give access. */
export function isLeaking({ admits = [], withoutKey }: TriedAddress): boolean {
  return withoutKey === 'admitted' && admits.every((one) => one === BY_KEY);
}

/** Whether a private host refuses this computer, because the host has no key and no IP range that includes it. */
export function isShutOut({ admits = [], withoutKey }: TriedAddress): boolean {
  return withoutKey === 'refused' && !admits.includes(BY_KEY);
}

/** Requests a private host's pages without the key. @returns `undefined` if this computer can't reach the balancer */
async function askWithoutKey(tools: VisitTools, pages: readonly ServicePage[]): Promise<FollowedAddress['withoutKey']> {
  let refusals = 0;
  for (const { cookie: _, ...page } of pages) {
    const answer = await tools.requestPage(page);
    if (answer === undefined || 'refused' in answer) continue;
    if (answer.status !== NO_SERVICE.status || !isBalancerAnswer(answer)) return 'admitted';
    refusals += 1;
  }
  return refusals === pages.length ? 'refused' : undefined;
}

async function askService(
  tools: VisitTools,
  question: UrlQuestion,
  ingress: IngressDeployment,
): Promise<FollowedAddress> {
  const { address, seen, neighbours = [] } = question;
  const scope = { address, neighbours, exposedPorts: listListenerPorts(ingress) };
  const visit = (page: ServicePage) => visitPage(tools, page, scope);
  const pages = listCheckedPages(address, ingress);
  const all: FollowedAddress[] = [];
  // The hosts are asked in turn, because a server with few workers would let the requests queue up.
  for (const page of pages) {
    const answer = await visit(page);
    const result = judgeAnswer(question, page, answer);
    if (answer === undefined || (result.isChecked && !result.answers)) return result;
    all.push(result);
  }
  const unfinished = all.find(({ isChecked }) => !isChecked);
  if (unfinished !== undefined) return unfinished;
  // Servers that redirect to HTTPS often exempt their health path, so the start page is requested as well, to detect a
  // redirect loop.
  const first = { ...pages[0], ...createFirstPageRequest(withoutRedirected(address, ingress), ingress) };
  const answer = first.isSecure && first.path !== pages[0]?.path ? await visit(first) : undefined;
  if (answer !== undefined && 'isLoop' in answer) return judgeAnswer(question, first, answer);
  const worst = chooseWorstPage(all) ?? { ...seen, answers: true, isChecked: true };
  return { ...worst, ...remarkOnStartPage(question, first, answer) };
}

/** A dead end at the start page only gets a remark, because the service's label says that another page decides. */
function remarkOnStartPage(question: UrlQuestion, page: ServicePage, answer: PageVisit) {
  if (answer === undefined || !('deadEnd' in answer)) return undefined;
  const { reason, clientError = reason } = judgeAnswer(question, page, answer);
  return clientError === undefined ? undefined : { clientError };
}

/** The balancer's statuses for a connection that the service refused, and for one that it left unanswered. */
const NO_CONTACT: ReadonlySet<number> = new Set([502, 504]);

/**
 * Decides from the answer to one request whether a service works.
 * @param answer `undefined` if this computer can't reach the balancer, so that AWS's health checks decide
 */
function judgeAnswer(
  { seen, route, workingPages }: UrlQuestion,
  page: ServicePage,
  answer: PageVisit,
): FollowedAddress {
  const isHealthy = (seen.targets?.healthy ?? 0) > 0;
  if (answer === undefined) return { ...seen, answers: isHealthy, isChecked: false };
  if ('unfinished' in answer) {
    const whyUnfinished = describeVisit({ ...page, ...answer, answer: 'unknown' });
    return { ...seen, answers: isHealthy, isChecked: false, whyUnfinished };
  }
  const failed = { ...seen, answers: false, isChecked: true };
  const request = `GET ${page.path} for ${page.host}`;
  // Whether the HTTP response is worth showing as the reason for a failure. Until the load balancer's health check
  // finds a machine healthy, the reason that AWS gives explains more.
  const isReady = isHealthy || seen.state === 'unknown';
  const because = (reason: string) => (isReady ? { ...failed, reason } : failed);
  // Before the load balancer's first checks, a new rule may not be in force, so another service may have answered.
  const isRuleInForce = isReady || route === undefined || failsEveryCheck(route);
  if ('refused' in answer) return isRuleInForce ? { ...failed, reason: answer.refused, isStuck: true } : failed;
  const { status } = answer;
  if (status === undefined) return because(`the service doesn't answer ${request} in time`);
  if (isBalancerAnswer(answer)) {
    const balancerAnswer = because(`the load balancer answers itself, with status ${status}`);
    return NO_CONTACT.has(status) ? { ...balancerAnswer, isDeaf: true } : balancerAnswer;
  }
  if (!isRuleInForce && status < 500) return failed;
  return { ...seen, isChecked: true, ...judgePage(toAnsweredPage(page, { ...answer, status }), workingPages) };
}
