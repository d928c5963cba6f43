import * as z from 'zod';
import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import { SECOND } from '../../base/time.ts';
import { isExposedPort, type SiteQuestion } from '../../cluster/addresses/sites.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import type { FailedStart, ListedService, ServiceList, SiteVisit } from '../../cluster/seen/service-list.ts';
import { SITE_CERTIFICATE } from '../../cluster/services/records.ts';
import { askForList, parseListReport } from './reports/list-report.ts';
import {
  parseChoice,
  parseJsonField,
  parseWholeNumber,
  quoteReportValue,
  ReportError,
  requireMatch,
} from './reports/report-fields.ts';

/**
 * Asks a manager for all services and the state of their tasks. @param sites the websites that it should also request
 */
export async function listServices(
  runner: CommandRunner,
  via: string,
  signal?: AbortSignal,
  sites?: SiteQuestion,
): Promise<Sighting<ServiceList>> {
  const parameters = sites && { sites: sites.balancer?.scheme ?? sites.ports.join() };
  const parse = (text: string) => parseServiceReport(text, via, sites?.certified);
  const list = await askForList(runner, { document: 'services', via, signal, parameters }, parse);
  if (!list.seen || sites === undefined) return list;
  const services = list.value.services
    .map((service) => acceptExposedPorts(service, sites))
    .map((service) => (sites.balancer ? withForwardedVisits(service, sites.balancer.redirected) : service));
  return { seen: true, value: { ...list.value, services } };
}

/** A manager takes each port but 80 and 443 for a dead end, because it doesn't know which ports the cluster exposes. */
function acceptExposedPorts(service: ListedService, { exposedPorts }: SiteQuestion): ListedService {
  const visits = service.visits?.map((visit) => {
    const { deadEnd, ...passed } = visit;
    return deadEnd?.kind === 'port' && isExposedPort(deadEnd.port, exposedPorts) ? passed : visit;
  });
  return visits === undefined ? service : { ...service, visits };
}

/** Keeps only the visits for the hosts that the load balancer forwards to the service. */
function withForwardedVisits({ visits = [], ...service }: ListedService, redirected: readonly string[]): ListedService {
  const forwarded = visits.filter(({ host }) => !redirected.includes(host));
  if (forwarded.length === 0) return service;
  return { ...service, visits: forwarded.map((visit) => ({ ...visit, isBehindBalancer: true })) };
}

const FORMAT = { version: 'everswarm-services 1', name: 'services', most: 4_097 };

/** Parses a manager's list of services (SSM document `services`). @returns `undefined` for any other text */
export function parseServiceReport(
  text: string,
  instanceId: string,
  certified: SiteQuestion['certified'] = [],
): ServiceList | undefined {
  return parseListReport(text, instanceId, FORMAT, (lines, isCut, total) => {
    const services = lines.map((line) => parseService(line, certified));
    const last = services.at(-1);
    return { services, total, hasAllSuspects: !isCut || (last !== undefined && !mayBeDown(last)) };
  });
}

function mayBeDown({ isWatched, running, wanted, failures, visits, isBetweenRounds }: ListedService): boolean {
  const isSuspect = running < wanted || failures.length > 0 || isBetweenRounds === true;
  return visits !== undefined || (isWatched && isSuspect);
}

/**
 * Matches the service names that Swarm allows. They have only harmless characters, so they are safe in a shell command.
 * Source: moby/swarmkit, manager/controlapi/common.go
 */
export const SERVICE_NAME = /^[a-zA-Z0-9][\w-]{0,62}$/;

function parseService(line: string, certified: SiteQuestion['certified']): ListedService {
  const words = line.split(' ');
  if (words.length < 10) throw new ReportError(`a service is ${quoteReportValue(line)}`);
  const [name = '', mode = '', wanted = '', running = '', done = '', unplaced = '', changed = ''] = words;
  const [flags = '', failures = '', end = '', ...rest] = words.slice(7);
  const { visits = [], nodes = [], starts = [] } = Object.groupBy(rest, classifyWord);
  const ages = requireMatch('failures', failures, /^(-|\d+(,\d+){0,2})$/) === '-' ? [] : failures.split(',');
  return {
    name: requireMatch('name', name, SERVICE_NAME),
    mode: parseChoice('mode', mode, ['replicated', 'global', 'job']),
    wanted: parseWholeNumber('wanted', wanted),
    running: parseWholeNumber('running', running),
    done: parseWholeNumber('done', done),
    unplaced: parseWholeNumber('unplaced', unplaced),
    failures: ages.map((age) => parseWholeNumber('failures', age) * SECOND).sort((a, b) => a - b),
    lastEnd: parseLastEnd(end),
    changedFor: parseWholeNumber('changed', changed) * SECOND,
    isUpdating: flags.includes('u'),
    isStarting: flags.includes('s'),
    isWatched: !flags.includes('q'),
    ...(flags.includes('a') && { repeats: true }),
    ...(flags.includes('b') && { isBetweenRounds: true }),
    ...(flags.includes('h') && { mayBeUnhealthy: true }),
    ...(flags.includes('o') && { isLastEndUnrelated: true }),
    ...(flags.includes('n') && { lacksIpAddress: true }),
    ...(flags.includes('x') && { isAbandoned: true }),
    ...(flags.includes('c') && { wasRunCut: true }),
    ...(flags.includes('w') && { wasJustWhole: true }),
    ...(flags.includes('r') && { follows: 'load' }),
    ...(flags.includes('j') && { follows: 'clock' }),
    ...(starts.length > 0 && { failedStarts: starts.map(parseFailedStart) }),
    ...(visits.length > 0 && { visits: visits.map((word) => parseVisit(word, certified)) }),
    ...(nodes.length > 0 && { servingNodes: nodes.map((word) => requireMatch('node', word.slice(1), NODE_ID)) }),
  };
}

const NODE_ID = /^[0-9a-z]{1,64}$/;

/** Tells apart the words that follow the fixed fields of a service's line. */
function classifyWord(word: string): 'visits' | 'nodes' | 'starts' {
  if (word.startsWith('{')) return 'visits';
  return word.startsWith('@') ? 'nodes' : 'starts';
}

/** Parses how a service's last task ended: an exit code, a word, or `-` if no task has ended. */
function parseLastEnd(word: string): ListedService['lastEnd'] {
  if (word === '-') return undefined;
  return word === 'rejected' || word === 'unhealthy' ? word : parseWholeNumber('end', word);
}

const PRINTABLE = z.string().regex(/^[!-~]+$/);
const DEAD_END = z.union([
  z.object({ kind: z.literal('loopback') }),
  z.object({ kind: z.literal('port'), port: z.int() }),
]);
const VISIT = z.object({
  url: PRINTABLE,
  host: PRINTABLE,
  path: PRINTABLE,
  answer: z.union([z.int(), z.enum(['refused', 'silent', 'uncertified', 'expired', 'unknown'])]),
  isLoop: z.literal(true).optional(),
  deadEnd: DEAD_END.optional(),
  isRedirected: z.literal(true).optional(),
  unfinished: z.enum(['redirects', 'time', 'other-hosts']).optional(),
  firstAnswerMs: z.int().optional(),
  // A container chooses the dates in its certificate, so invalid dates must not invalidate the whole list.
  certificate: SITE_CERTIFICATE.omit({ host: true }).optional().catch(undefined),
});

function parseVisit(word: string, certified: SiteQuestion['certified']): SiteVisit {
  const visit = parseJsonField('visit', word, VISIT);
  return visit.answer === 'uncertified' && certified.includes(visit.host) ? { ...visit, answer: 'lost' } : visit;
}

const FAILED_START = /^[0-9a-z]{1,64}:\d+:[e-](:\d+)*$/;

function parseFailedStart(word: string): FailedStart {
  const [nodeId = '', age = '', flag, ...vxlans] = requireMatch('start', word, FAILED_START).split(':');
  return {
    nodeId,
    age: parseWholeNumber('start', age) * SECOND,
    runsElsewhere: flag === 'e',
    vxlans: vxlans.map((id) => parseWholeNumber('start', id)),
  };
}
