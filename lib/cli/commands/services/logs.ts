import * as z from 'zod';
import { type Milliseconds, SECOND } from '../../../base/time.ts';
import { chooseServices } from '../../../services/commands/choose-service.ts';
import { isRunUnderWay, runsOf } from '../../../services/commands/jobs/runs.ts';
import { readStack } from '../../../services/follow/follow-stack.ts';
import { readKeptLogs } from '../../../services/swarm/cloudwatch-logs.ts';
import { stateRequest } from '../../../services/swarm/manager.ts';
import {
  describeSilentMachines,
  type LogLine,
  readDockerServiceLogs,
  sortLogLines,
} from '../../../services/swarm/service-logs.ts';
import { type ManagerSession, withSession } from '../../../services/swarm/session.ts';
import { readServices, type ServiceState, type ServicesRead } from '../../../services/swarm/stack-state.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, parseOptions } from '../../command.ts';
import type { ClusterConnection, CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { parseLimit } from '../../option-values.ts';
import { print, printWarnings } from '../../terminal/output.ts';
import { parseTypedDuration } from '../../terminal/times.ts';
import { printJobLogs } from './job-logs.ts';
import {
  formatLogLine,
  logLineKey,
  MAX_LINES,
  noteMissingLogLines,
  noteTooLong,
  pollAndPrintLogs,
  printUnseenLines,
} from './log-lines.ts';
import { findMainStack } from './project.ts';
import { applyLeadingStack, expandServiceName, LEADING_STACK, MAY_MEAN_MAIN_STACK } from './short-names.ts';

const OPTIONS = z.object({
  follow: z.boolean().default(false),
  since: z.string().optional(),
  limit: z.string().default('100'),
  tail: z.string().optional(),
});

/**
 * The timeout for one read of a service's logs. Docker needs less than a second, unless a machine doesn't answer.
 */
const LOG_READ_TIMEOUT_SECONDS = 10;
/** The polls of `--follow` usually read few lines, and must soon notice a lost manager. */
const POLL_TIMES = { seconds: 5, deliverySeconds: 8 };

export const logs: CommandDefinition = {
  detail: [
    'It reads the logs through a manager, as `docker service logs` does: from all machines that still exist.',
    'With `--since`, it also reads those of former machines from CloudWatch, if the spec declares `logs: cloudwatch`.',
    'For a job, it shows what its last runs wrote.',
  ],
  operands: [LEADING_STACK, { syntax: '[name...]', what: 'services, or a stack [the stack of a bare `deploy`]' }],
  options: [
    { flags: '-f, --follow', what: 'keep printing new lines until interrupted' },
    { flags: '--since <time>', what: 'show only the last 30s, 15m, 2h or 3d' },
    { flags: '-n, --limit <number>', what: `show only the newest lines of each task [100, at most ${MAX_LINES}]` },
    { flags: '--tail <number>', what: 'the same as --limit', isHabit: true },
    { flags: '-t, --timestamps', what: 'has no effect: each line has its time', isHabit: true },
  ],
  examples: [
    { line: 'logs guestbook_web', what: 'show the newest lines' },
    { line: 'logs --follow', what: "watch all services of this directory's project" },
    { line: 'logs staging web', what: 'show those of the service web of the stack staging' },
    { line: 'logs web --since 2d', what: 'include machines that are gone' },
    { line: 'logs web --follow', what: 'print lines as they come' },
  ],
  async run(context, args) {
    const { follow, since, limit: text, tail = text } = parseOptions(args, OPTIONS);
    const limit = tail === 'all' ? MAX_LINES : parseLimit(tail, MAX_LINES);
    const duration = parseSince(since);
    const connection = await context.connect();
    const printLogs = async (session: ManagerSession) => {
      const read = await readServices(session);
      const chosen = await chooseLogSources(context, read, args.operands);
      const [first] = chosen;
      if (first?.jobLabels !== undefined && chosen.length === 1) {
        const runs = runsOf(read, first.name);
        await printJobLogs(context, connection, session, { job: first.name, runs, duration, limit, follow });
        return EXIT.done;
      }
      const request = { chosen, read, duration, limit };
      const { known, problems, hasSilentMachine } = await readFromDocker(context, session, request);
      const { lines, cut } = await addFromCloudWatch(context, connection, { ...request, known });
      const sorted = sortLogLines(lines);
      print(context, { data: sorted, lines: () => sorted.map((line) => formatLogLine(line, context)) });
      noteMissingLogLines(context, { lines, limit, cut });
      if (problems.size > 0 && !(follow && (chosen.length > 1 || hasSilentMachine))) {
        const remedy = hasSilentMachine ? 'See `everswarm status`.' : 'See `everswarm ps --all`.';
        throw new CliError(EXIT.failed, [...problems].join('; '), remedy);
      }
      printWarnings(context, [...problems]);
      if (follow) await followLogs(context, session, { chosen, read, known });
      return EXIT.done;
    };
    return await withSession(connection.operator, printLogs, { reads: [stateRequest()] });
  },
};

function parseSince(since: string | undefined): Milliseconds | undefined {
  if (since === undefined) return undefined;
  const duration = parseTypedDuration(since);
  if (duration !== undefined) return duration;
  throw new CliError(EXIT.usage, `--since is ${since}`, 'Use a time such as 30s, 15m, 2h or 3d.');
}

/** The services and job runs that the typed names select. Without a name, they are those of the project's stack. */
async function chooseLogSources(
  { world }: CommandContext,
  read: ServicesRead,
  typed: readonly string[],
): Promise<readonly ServiceState[]> {
  const names =
    typed.length > 0
      ? await applyLeadingStack(world, read, typed)
      : [await findMainStack(world, read, MAY_MEAN_MAIN_STACK)];
  const fullNames = await Promise.all(names.map((name) => expandServiceName(world, read, { name })));
  const findByName = (name: string) =>
    read.runs.find((run) => run.name === name) ?? chooseServices(read.services, name);
  return [...new Set(fullNames.flatMap(findByName))];
}

interface LogRequest {
  readonly chosen: readonly ServiceState[];
  readonly read: ServicesRead;
  /** How far into the past the logs are read, from the option `--since`. It is `undefined` without that option. */
  readonly duration: Milliseconds | undefined;
  readonly limit: number;
}

/** Reads each service's lines from the machines that still exist, and collects Docker's errors. */
async function readFromDocker(context: CommandContext, session: ManagerSession, request: LogRequest) {
  const { chosen, read, duration, limit } = request;
  const from = duration === undefined ? undefined : `${Math.round(duration / SECOND)}s`;
  const range = { from, tail: limit };
  const known = new Map<string, readonly LogLine[]>();
  const problems = new Set<string>();
  let hasSilentMachine = false;
  const readOne = async (service: ServiceState) => {
    // The first read has a timeout, because `docker service logs` would wait forever for an unresponsive machine.
    const logs = await readDockerServiceLogs(session, service, { ...range, seconds: LOG_READ_TIMEOUT_SECONDS });
    const silence = logs.isCut ? await describeSilentMachines(session, service, logs.lines) : undefined;
    hasSilentMachine ||= silence !== undefined;
    // If all machines answer, the logs are only long. Other services' lines must not wait for them.
    const needsMoreTime = logs.isCut && silence === undefined && chosen.length === 1;
    if (needsMoreTime) return { service, ...(await readDockerServiceLogs(session, service, range)) };
    return { service, ...logs, problem: silence ?? logs.problem };
  };
  for (const { service, lines, problem, isTooLong } of await Promise.all(expandJobsToRuns(chosen, read).map(readOne))) {
    if (isTooLong) noteTooLong(context, service.name);
    known.set(service.name, lines);
    if (problem !== undefined) problems.add(chosen.length > 1 ? `${service.name}: ${problem}` : problem);
  }
  return { known, problems, hasSilentMachine };
}

/**
 * Adds the log lines that Docker no longer has, such as those of terminated machines, from CloudWatch. It does so only
 * with `--since`. In the result, `cut` names the services of which CloudWatch has more containers than were read.
 */
async function addFromCloudWatch(
  { world }: CommandContext,
  { operator, serviceLogs }: ClusterConnection,
  { chosen, duration, limit, known }: LogRequest & Pick<FollowedLogs, 'known'>,
) {
  const lines = [...known.values()].flat();
  const cut: string[] = [];
  if (duration === undefined) return { lines, cut };
  for (const { name, jobLabels } of chosen) {
    const query = { service: name, ...(jobLabels && { isJob: true }), from: world.clock.now() - duration };
    const cloudWatchLogs = await readKeptLogs(operator, serviceLogs, { ...query, limit, known: lines });
    // The lines are added one by one, because `push(...lines)` would overflow the call stack with very many lines.
    for (const line of cloudWatchLogs.lines) lines.push(line);
    if (cloudWatchLogs.isCut) cut.push(name);
  }
  return { lines, cut };
}

/**
 * The Swarm services whose logs must be read. A scheduled job is replaced by its runs, which are services of their own.
 */
function expandJobsToRuns(chosen: readonly ServiceState[], read: ServicesRead): readonly ServiceState[] {
  const hasStarted = ({ tasks }: ServiceState) => tasks.some(({ container }) => container !== undefined);
  return chosen.flatMap(({ name, jobLabels }) =>
    jobLabels === undefined
      ? [...read.services, ...read.runs].filter((candidate) => candidate.name === name)
      : runsOf(read, name).filter(hasStarted),
  );
}

interface FollowedLogs {
  readonly chosen: readonly ServiceState[];
  readonly read: ServicesRead;
  /** The log lines from Docker that were printed before `--follow` began to poll, by the name of their service. */
  readonly known: ReadonlyMap<string, readonly LogLine[]>;
}

/**
 * Runs `logs --follow`: prints the services' new log lines until Ctrl-C. Each poll starts at the timestamp of the last
 * printed line, and Docker returns the lines of that timestamp again, so they are remembered and skipped. If the
 * connection to a manager breaks, another manager continues from that timestamp, and no line is lost.
 */
async function followLogs(context: CommandContext, session: ManagerSession, followed: FollowedLogs): Promise<void> {
  const { chosen, known } = followed;
  const positions = new Map<string, LogPosition>(
    [...known].map(([name, lines]) => [
      name,
      { from: lines.at(-1)?.at ?? '10s', seen: new Set(lines.map(logLineKey)) },
    ]),
  );
  const hasEnded = (candidate: ServiceState) =>
    chosen.length > 1 && candidate.runOf !== undefined && !isRunUnderWay(candidate);
  const ended = new Set(followed.read.runs.filter(hasEnded).map(({ name }) => name));
  // Docker searches a task's whole log file in each poll, which takes seconds if that file is large. So a service whose
  // poll has timed out gets more time from then on. Otherwise, its new lines might never arrive.
  const slowServices = new Set<string>();
  let { read } = followed;

  /** Prints the new lines of one service. @returns whether the list of services must be read again */
  async function printNewLines(service: ServiceState, signal: AbortSignal): Promise<boolean> {
    const position = positions.get(service.name) ?? { from: undefined, seen: new Set<string>() };
    const times = slowServices.has(service.name) ? { ...POLL_TIMES, seconds: LOG_READ_TIMEOUT_SECONDS } : POLL_TIMES;
    const range = { from: position.from, ...times };
    const { lines, isCut, problem, isTooLong } = await readDockerServiceLogs(session, service, range);
    if (signal.aborted) return false;
    if (isCut) slowServices.add(service.name);
    if (isTooLong) noteTooLong(context, service.name);
    printUnseenLines(context, lines, position.seen);
    positions.set(service.name, advanceLogPosition(position, lines, isCut));
    if (hasEnded(service) && !isCut) ended.add(service.name);
    // Tells the caller to list the services again if reading the logs has failed, unless it has only timed out. The
    // service may have been updated to use a terminal (`tty`), which changes the format of its logs.
    return problem !== undefined && !isCut;
  }

  await pollAndPrintLogs(context, session, async (signal) => {
    const sources = expandJobsToRuns(chosen, read).filter(({ name }) => !ended.has(name));
    const polls = sources.map((service) => printNewLines(service, signal));
    // An error is thrown only when all polls have ended, because two polls of one service would print a line twice.
    await Promise.allSettled(polls);
    if (signal.aborted) return;
    // Whether the list of services must be read again. With a cron job it always must, because the job can start a new
    // run at any time, and each run is a new Swarm service.
    const isStale =
      (await Promise.all(polls)).includes(true) || chosen.some(({ jobLabels }) => jobLabels !== undefined);
    if (isStale || expandJobsToRuns(chosen, read).length < chosen.length)
      read = (await readStack(session, undefined)) ?? read;
  });
}

/** Where the next read of a service's logs begins, and the keys of the printed lines that it will return again. */
interface LogPosition {
  readonly from: string | undefined;
  readonly seen: ReadonlySet<string>;
}

/**
 * Computes where the next poll of a service's logs begins, which is normally the timestamp of the last line that this
 * poll has returned. If this poll has timed out (`isCut`), the next poll begins where this one did, because an
 * unresponsive machine may still have older lines.
 */
function advanceLogPosition(
  { from, seen }: LogPosition,
  lines: readonly LogLine[],
  isCut: boolean | undefined,
): LogPosition {
  const last = isCut ? undefined : lines.at(-1);
  const keys = [...(last === undefined ? seen : []), ...lines.map(logLineKey)];
  return { from: last?.at ?? from ?? '1h', seen: new Set(keys) };
}
