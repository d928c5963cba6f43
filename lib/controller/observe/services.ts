import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import type { Sighting } from '../../cluster/seen/observation.ts';
import type { FailedStart, ListedService, ServiceList } from '../../cluster/seen/service-list.ts';
import { askForList, parseListReport } from './reports/list-report.ts';
import { choice, matched, ReportError, shown, wholeNumber } from './reports/report-fields.ts';

/** Asks a manager for all services and the state of their tasks. */
export async function listServices(
  runner: CommandRunner,
  via: string,
  signal?: AbortSignal,
): Promise<Sighting<ServiceList>> {
  return await askForList(runner, { document: 'services', via, signal }, parseServiceReport);
}

const FORMAT = { version: 'everswarm-services 1', name: 'services', most: 4_097 };

/** Reads the report of the document `services`. @returns `undefined` for any other text */
export function parseServiceReport(text: string, instanceId: string): ServiceList | undefined {
  return parseListReport(text, instanceId, FORMAT, (lines, isCut, total) => {
    const services = lines.map(serviceOf);
    const last = services.at(-1);
    return { services, total, hasAllSuspects: !isCut || (last !== undefined && !isSuspect(last)) };
  });
}

function isSuspect({ isWatched, running, wanted, failures }: ListedService): boolean {
  return isWatched && (running < wanted || failures.length > 0);
}

/** Swarm allows no other names, so a name is safe in a command. Source: moby/swarmkit, manager/controlapi/common.go */
const NAME = /^[a-zA-Z0-9][\w-]{0,62}$/;

function serviceOf(line: string): ListedService {
  const words = line.split(' ');
  if (words.length < 10) throw new ReportError(`a service is ${shown(line)}`);
  const [name = '', mode = '', wanted = '', running = '', done = '', unplaced = '', changed = ''] = words;
  const [flags = '', failures = '', end = '', ...starts] = words.slice(7);
  const ages = matched('failures', failures, /^(-|\d+(,\d+){0,2})$/) === '-' ? [] : failures.split(',');
  return {
    name: matched('name', name, NAME),
    mode: choice('mode', mode, ['replicated', 'global', 'job']),
    wanted: wholeNumber('wanted', wanted),
    running: wholeNumber('running', running),
    done: wholeNumber('done', done),
    unplaced: wholeNumber('unplaced', unplaced),
    failures: ages.map((age) => wholeNumber('failures', age) * 1000).sort((a, b) => a - b),
    lastEnd: end === '-' ? undefined : end === 'rejected' || end === 'unhealthy' ? end : wholeNumber('end', end),
    changedFor: wholeNumber('changed', changed) * 1000,
    isUpdating: flags.includes('u'),
    isStarting: flags.includes('s'),
    isWatched: !flags.includes('q'),
    ...(flags.includes('a') && { repeats: true }),
    ...(flags.includes('n') && { lacksIpAddress: true }),
    ...(flags.includes('w') && { wasJustWhole: true }),
    ...(flags.includes('r') && { follows: 'load' }),
    ...(flags.includes('j') && { follows: 'clock' }),
    ...(starts.length > 0 && { failedStarts: starts.map(failedStartOf) }),
  };
}

const FAILED_START = /^[0-9a-z]{1,64}:\d+:[e-](:\d+)*$/;

function failedStartOf(word: string): FailedStart {
  const [nodeId = '', age = '', flag, ...vxlans] = matched('start', word, FAILED_START).split(':');
  return {
    nodeId,
    age: wholeNumber('start', age) * 1000,
    runsElsewhere: flag === 'e',
    vxlans: vxlans.map((id) => wholeNumber('start', id)),
  };
}
