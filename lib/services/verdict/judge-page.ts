/** Judges the answer for a page after a release, whether this computer or a manager has sent the request. */

import { ADDRESS_LABELS } from '../../base/names.ts';
import { hasVisitFailed } from '../../cluster/addresses/site-verdict.ts';
import type { SiteVisit } from '../../cluster/seen/service-list.ts';
import { shortHash } from '../compose/mounts/paths.ts';
import type { FollowedAddress } from '../model/outcome.ts';
import type { WorkingPages } from '../swarm/about.ts';

export type AnsweredPage = Pick<SiteVisit, 'host' | 'path' | 'isLoop'> & { readonly answer: number };
type PageVerdict = Pick<FollowedAddress, 'answers' | 'errorStatus' | 'clientError' | 'symptom'> & {
  readonly reason?: string;
};

const BAD_REQUEST = 400;
const NOT_FOUND = 404;
const LOGIN_STATUSES: ReadonlySet<number> = new Set([401, 403]);

const HOST_ADVICE = "Check that the app accepts this host name, as in Django's ALLOWED_HOSTS";
const LOOP_SYMPTOM = 'the service redirects this page to itself';
const LOOP =
  `${LOOP_SYMPTOM}, probably because it takes the request for plain HTTP. Let the app ` +
  "trust the header X-Forwarded-Proto, as with Django's SECURE_PROXY_SSL_HEADER. An nginx in front of the app must " +
  'pass that header on, with `proxy_set_header X-Forwarded-Proto $http_x_forwarded_proto;`. Only a server that ' +
  `speaks TLS itself needs the label ${ADDRESS_LABELS.protocol}: https`;

/** A page is stored as a hash, because its path may contain a token. */
const hashPage = ({ host, path }: AnsweredPage): string => shortHash(host.replace('*', 'any') + path);

export function selectAnsweredPages(visits: readonly SiteVisit[]): readonly AnsweredPage[] {
  return visits.flatMap(({ answer, ...page }) => (typeof answer === 'number' ? { ...page, answer } : []));
}

export function toWorkingPages(pages: readonly AnsweredPage[]): WorkingPages {
  const works = (page: AnsweredPage) =>
    !hasVisitFailed(page) && (page.answer < BAD_REQUEST || LOGIN_STATUSES.has(page.answer));
  return Object.fromEntries(pages.filter(works).map((page) => [hashPage(page), page.answer]));
}

export function judgePage(page: AnsweredPage, workingPages: WorkingPages = {}): PageVerdict {
  const { host, path, answer, isLoop } = page;
  const found = `it answers GET ${path.split('?')[0]} for ${host} with status ${answer}`;
  const failed = { answers: false, errorStatus: answer };
  if (isLoop) return { ...failed, symptom: LOOP_SYMPTOM, reason: LOOP };
  if (hasVisitFailed(page)) return { ...failed, reason: found };
  if (answer < BAD_REQUEST) return { answers: true };

  const advice = answer === BAD_REQUEST ? `. ${HOST_ADVICE}` : '';
  const before = workingPages[hashPage(page)];
  if (before === undefined || !hasStoppedWorking(before, answer)) return { answers: true, clientError: found + advice };
  const otherPage = `If the new status is right, choose another page with a label such as ${ADDRESS_LABELS.health}: /health`;
  const symptom = `${found}, but with ${before} before the release`;
  return { ...failed, symptom, reason: `${symptom}${advice}. ${otherPage}` };
}

/** A login may have hidden that a page never existed, so a 404 counts only after a real answer. */
function hasStoppedWorking(before: number, now: number): boolean {
  return now === BAD_REQUEST || (now === NOT_FOUND && !LOGIN_STATUSES.has(before));
}

/** Chooses the result that matters most among those for a service's hosts. */
export function chooseWorstPage<T extends Pick<PageVerdict, 'answers' | 'clientError'>>(
  results: readonly T[],
): T | undefined {
  return results.find(({ answers }) => !answers) ?? results.find(({ clientError }) => clientError) ?? results[0];
}

/** Judges the statuses that a manager's visits have got. Returns `undefined` if no visit has got a status. */
export function judgeVisitedPages(visits: readonly SiteVisit[], workingPages: WorkingPages | undefined) {
  return chooseWorstPage(selectAnsweredPages(visits).map((page) => judgePage(page, workingPages)));
}
