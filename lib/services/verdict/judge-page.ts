/** Judges the answer for a page after a release, whether this computer or a manager has sent the request. */

import { ADDRESS_LABELS } from '../../base/names.ts';
import { printableLine } from '../../base/text/printable.ts';
import { withoutQuery } from '../../cluster/addresses/service-address.ts';
import { hasVisitFailed } from '../../cluster/addresses/site-verdict.ts';
import { describeDeadEnd } from '../../cluster/addresses/sites.ts';
import {
  type AnsweredPage,
  BAD_REQUEST,
  findLostStatus,
  isKnownDeadEnd,
  selectAnsweredPages,
  type WorkingPages,
} from '../../cluster/addresses/working-pages.ts';
import type { DeadEnd, SiteVisit } from '../../cluster/seen/service-list.ts';
import type { FollowedAddress } from '../model/outcome.ts';
import type { VisitedPage } from './visit/visit-page.ts';

/** Only this computer's visit names the page at which the redirects end, because a manager reports no such text. */
type JudgedPage = AnsweredPage & Pick<VisitedPage, 'redirectedTo' | 'deadEndUrl'>;
type PageVerdict = Pick<FollowedAddress, 'answers' | 'errorStatus' | 'clientError' | 'symptom'> & {
  readonly reason?: string;
};

const HOST_ADVICE = "Check that the app accepts this host name, as in Django's ALLOWED_HOSTS";
const LOOP_ADVICE =
  'Often, an app takes the request for plain HTTP. Then let the app ' +
  "trust the header X-Forwarded-Proto, as with Django's SECURE_PROXY_SSL_HEADER. An nginx in front of the app must " +
  'pass that header on, with `proxy_set_header X-Forwarded-Proto $http_x_forwarded_proto;`. Only a server that ' +
  `speaks TLS itself needs the label ${ADDRESS_LABELS.protocol}: https`;
const DEAD_END_ADVICE: Readonly<Record<DeadEnd['kind'], string>> = {
  loopback: 'Give the app its public URL, or let it redirect to a path such as /login',
  port:
    'Let the server leave out its own port, as nginx does with `absolute_redirect off;`. If no visitor opens that ' +
    `page, name another page in the label ${ADDRESS_LABELS.health}`,
};

export function judgePage(page: JudgedPage, workingPages: WorkingPages | undefined): PageVerdict {
  const { host, path, answer, isLoop, deadEnd } = page;
  const request = `GET ${withoutQuery(path)} for ${host}`;
  const failed = { answers: false, errorStatus: answer };
  if (isLoop) {
    const symptom = `the service redirects ${request} in a loop`;
    return { ...failed, symptom, reason: `${symptom}. ${LOOP_ADVICE}` };
  }
  if (deadEnd) {
    const symptom = `the service redirects ${request} to ${describeTarget(deadEnd, page)}`;
    const reason = `${symptom}. ${DEAD_END_ADVICE[deadEnd.kind]}`;
    return isKnownDeadEnd(page, workingPages) ? { answers: true, clientError: reason } : { ...failed, symptom, reason };
  }
  const found = `it answers ${request} with ${describeStatus(page)}`;
  if (hasVisitFailed(page)) return { ...failed, reason: found };
  if (answer < BAD_REQUEST) return { answers: true };

  const advice = answer === BAD_REQUEST ? `. ${HOST_ADVICE}` : '';
  const before = findLostStatus(page, workingPages);
  if (before === undefined) return { answers: true, clientError: found + advice };
  const otherPage = `If the new status is right, choose another page with a label such as ${ADDRESS_LABELS.health}: /health`;
  const symptom = `${found}, but with ${before} before the release`;
  return { ...failed, symptom, reason: `${symptom}${advice}. ${otherPage}` };
}

function describeTarget(deadEnd: DeadEnd, { host, deadEndUrl }: JudgedPage): string {
  const target = deadEndUrl ?? (deadEnd.kind === 'port' ? `${host}:${deadEnd.port}` : 'localhost or the like');
  return `${printableLine(target)}, ${describeDeadEnd(deadEnd)}`;
}

function describeStatus({ answer, isRedirected, redirectedTo }: JudgedPage): string {
  if (redirectedTo !== undefined) return `a redirect to ${printableLine(redirectedTo)}, which gives status ${answer}`;
  return isRedirected ? `a redirect that ends in status ${answer}` : `status ${answer}`;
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

/** Leaves out the dead ends of visits, because `judgeVisitedPages` alone knows whether they fail a release. */
export function withoutDeadEnds(visits: readonly SiteVisit[]): readonly SiteVisit[] {
  return visits.map(({ deadEnd: _, ...visit }) => visit);
}
