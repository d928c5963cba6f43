import * as z from 'zod';
import { chooseServices } from '../../../services/commands/choose-service.ts';
import { isUnderWay, runsOf } from '../../../services/commands/jobs/runs.ts';
import { readStack } from '../../../services/follow/follow-stack.ts';
import { readKeptLogs } from '../../../services/swarm/cloudwatch-logs.ts';
import { byTime, type LogLine, readServiceLogs } from '../../../services/swarm/service-logs.ts';
import { type ManagerSession, withSession } from '../../../services/swarm/session.ts';
import { readServices, type ServiceState, type ServicesRead } from '../../../services/swarm/stack-state.ts';
import { CliError } from '../../cli-error.ts';
import { type CommandDefinition, optionsOf } from '../../command.ts';
import type { CommandContext } from '../../command-context.ts';
import { EXIT } from '../../exit-codes.ts';
import { limitOf } from '../../option-values.ts';
import { print, printWarnings } from '../../terminal/output.ts';
import { durationOf } from '../../terminal/times.ts';
import { printJobLogs } from './job-logs.ts';
import { formatted, keepPrinting, keyOf, MAX_LINES, noteCuts, noteTooLong } from './log-lines.ts';
import { fullName, ownStack } from './project.ts';

const OPTIONS = z.object({
  follow: z.boolean().default(false),
  since: z.string().optional(),
  limit: z.string().default('100'),
  tail: z.string().optional(),
});

/** Docker needs less than a second for the newest lines. If a manager dies, this is how soon another one is asked. */
const FOLLOW_SECONDS = 10;

export const logs: CommandDefinition = {
  detail: [
    'It reads the logs through a manager, as `docker service logs` does: from all machines that still exist.',
    'With `--since`, it also reads those of former machines from CloudWatch, if the spec declares `logs: cloudwatch`.',
    'For a job, it shows what its last runs wrote.',
  ],
  operands: [{ syntax: '[name...]', what: "services, or a stack [this project's stack]" }],
  options: [
    { flags: '-f, --follow', what: 'keep printing new lines until interrupted' },
    { flags: '--since <time>', what: 'show only the last 30s, 15m, 2h or 3d' },
    { flags: '-n, --limit <number>', what: `show only the newest lines of each task [100, at most ${MAX_LINES}]` },
    { flags: '--tail <number>', what: 'the same as --limit', isHabit: true },
    { flags: '-t, --timestamps', what: 'has no effect: each line has its time', isHabit: true },
  ],
  examples: [
    { line: 'logs shop_web', what: 'show the newest lines' },
    { line: 'logs --follow', what: "watch all services of this directory's project" },
    { line: 'logs web --since 2d', what: 'include machines that are gone' },
    { line: 'logs web --follow', what: 'print lines as they come' },
  ],
  async run(context, given) {
    const { follow, since, limit: text, tail = text } = optionsOf(given, OPTIONS);
    const limit = tail === 'all' ? MAX_LINES : limitOf(tail, MAX_LINES);
    const duration = since === undefined ? undefined : durationOf(since);
    if (since !== undefined && duration === undefined) {
      throw new CliError(EXIT.usage, `--since is ${since}`, 'Use a time such as 30s, 15m, 2h or 3d.');
    }
    const connection = await context.connect();
    const { operator, serviceLogs } = connection;
    return await withSession(operator, async (session) => {
      const read = await readServices(session);
      const names = given.operands.length > 0 ? given.operands : [await ownStack(context.world, read)];
      const full = await Promise.all(names.map((name) => fullName(context.world, read, name)));
      const named = (name: string) => read.runs.find((run) => run.name === name) ?? chooseServices(read.services, name);
      const chosen = [...new Set(full.flatMap(named))];
      const [first] = chosen;
      if (first?.jobLabels !== undefined && chosen.length === 1) {
        const runs = runsOf(read, first.name);
        await printJobLogs(context, connection, session, { job: first.name, runs, duration, limit, follow });
        return EXIT.done;
      }
      const from = duration === undefined ? undefined : `${Math.round(duration / 1000)}s`;
      // Docker waits for a silent machine, once for each service.
      const range = { from, tail: limit, ...(chosen.length > 1 && { seconds: FOLLOW_SECONDS }) };
      const [known, problems] = [new Map<string, readonly LogLine[]>(), new Set<string>()];
      for (const service of writersOf(chosen, read)) {
        const { lines, problem, isTooLong } = await readServiceLogs(session, service, range);
        if (isTooLong) noteTooLong(context, service.name);
        known.set(service.name, lines);
        if (problem !== undefined) problems.add(chosen.length > 1 ? `${service.name}: ${problem}` : problem);
      }
      const lines = [...known.values()].flat();
      const cut: string[] = [];
      for (const { name, jobLabels } of duration === undefined ? [] : chosen) {
        const asked = {
          service: name,
          ...(jobLabels && { isJob: true }),
          from: context.world.clock.now() - (duration ?? 0),
        };
        const kept = await readKeptLogs(operator, serviceLogs, { ...asked, limit, known: lines });
        // A spread into `push` would overflow the stack.
        for (const line of kept.lines) lines.push(line);
        if (kept.isCut) cut.push(name);
      }
      const sorted = byTime(lines);
      print(context, { data: sorted, lines: () => sorted.map((line) => formatted(line, context)) });
      noteCuts(context, { lines, limit, cut });
      if (problems.size > 0 && !(follow && chosen.length > 1)) {
        throw new CliError(EXIT.failed, [...problems].join('; '), 'See `everswarm services`.');
      }
      printWarnings(context, [...problems]);
      if (follow) await followLogs(context, session, { chosen, read, known });
      return EXIT.done;
    });
  },
};

/** The services that have logs: for a job, its runs. */
function writersOf(chosen: readonly ServiceState[], read: ServicesRead): readonly ServiceState[] {
  const hasStarted = ({ tasks }: ServiceState) => tasks.some(({ container }) => container !== undefined);
  return chosen.flatMap(({ name, jobLabels }) =>
    jobLabels === undefined
      ? [...read.services, ...read.runs].filter((one) => one.name === name)
      : runsOf(read, name).filter(hasStarted),
  );
}

interface Followed {
  readonly chosen: readonly ServiceState[];
  readonly read: ServicesRead;
  /** What was printed, by service. */
  readonly known: ReadonlyMap<string, readonly LogLine[]>;
}

/**
 * Prints new lines until Ctrl-C. Docker repeats the lines of the moment that `from` names, so this remembers them. Lines
 * that a lost manager did not return come from the next one.
 */
async function followLogs(context: CommandContext, session: ManagerSession, followed: Followed): Promise<void> {
  const { chosen, known } = followed;
  const places = new Map(
    [...known].map(([name, lines]) => [name, { from: lines.at(-1)?.at ?? '10s', seen: new Set(lines.map(keyOf)) }]),
  );
  const hasEnded = (one: ServiceState) => chosen.length > 1 && one.runOf !== undefined && !isUnderWay(one);
  const ended = new Set(followed.read.runs.filter(hasEnded).map(({ name }) => name));
  let { read } = followed;
  await keepPrinting(context, session, async (signal) => {
    // A job starts new runs.
    let isStale = chosen.some(({ jobLabels }) => jobLabels !== undefined);
    for (const service of writersOf(chosen, read).filter(({ name }) => !ended.has(name))) {
      const { from, seen = new Set<string>() } = places.get(service.name) ?? {};
      const range = { from, seconds: FOLLOW_SECONDS };
      const { lines, isCut, problem, isTooLong } = await readServiceLogs(session, service, range);
      if (signal.aborted) return;
      if (isTooLong) noteTooLong(context, service.name);
      // A new version of the service may have got a terminal.
      isStale ||= problem !== undefined && !isCut;
      for (const line of lines) if (!seen.has(keyOf(line))) context.terminal.out(formatted(line, context));
      // While a machine is silent, Docker waits for it. Its lines may be older than these.
      const last = isCut ? undefined : lines.at(-1);
      const keys = [...(last === undefined ? seen : []), ...lines.map(keyOf)];
      places.set(service.name, { from: last?.at ?? from ?? '1h', seen: new Set(keys) });
      if (hasEnded(service) && !isCut) ended.add(service.name);
    }
    if (isStale || writersOf(chosen, read).length < chosen.length) read = (await readStack(session, undefined)) ?? read;
  });
}
