import { shortList } from '../../base/text/few.ts';
import { compareText } from '../../base/text/text-order.ts';
import { lacksBeginning, runDocker } from './manager.ts';
import type { ManagerSession } from './session.ts';
import { readServices, type ServiceState, type TaskState } from './stack-state.ts';

export interface LogLine {
  /** When the container wrote the line, in RFC 3339 with nanoseconds, which sorts as text. */
  readonly at: string;
  /** The task that wrote the line, such as `shop_web.2@i-0abc`. */
  readonly task: string;
  /** The container's log stream in CloudWatch, e.g. `shop_web.2.k8mvgmdocx1rpz0iqsn5wvq1s/i-0abc`. */
  readonly stream: string;
  readonly text: string;
}

interface LogsRead {
  readonly lines: readonly LogLine[];
  readonly problem: string | undefined;
  /** True if Docker took too long, so that lines of any time may be missing. */
  readonly isCut: boolean;
  /** True if lines are missing, because there were too many for one answer. */
  readonly isTooLong: boolean;
}

/** Matches a line of `docker service logs --timestamps`: the time, the task, its ID, its machine and the text. */
const LINE = /^(\S+Z) (\S+?)\.(\w{5,25})@(\S+)\s*\| ?(.*?)\r?$/s;
/** Matches a line of `docker service logs --timestamps --raw --details`. Docker escapes spaces in the details. */
const RAW_LINE = /^(\S+Z) \S*com\.docker\.swarm\.task\.id=(\w+)\S* ?(.*?)\r?$/s;
/** The timeouts for reading a task's last lines. Docker needs less than a second, unless the machine is silent. */
const TASK_TIMES = { seconds: 5, waitSeconds: 30 };

interface LogRange {
  /** Only lines at or after this time, as in `LogLine.at`, or a duration such as `10m`. */
  readonly from?: string | undefined;
  /** At most so many of the newest lines of each task. */
  readonly tail?: number;
  /** How long Docker may take. @default as long as any command */
  readonly seconds?: number;
  /** How long the manager's answer may take after Docker's time is over. @default 15 */
  readonly deliverySeconds?: number;
}

/** Reads the log lines of a service through a manager, oldest first. */
export async function readDockerServiceLogs(
  session: ManagerSession,
  service: Pick<ServiceState, 'name' | 'stack' | 'hasTerminal' | 'tasks'>,
  { from, tail, seconds, deliverySeconds = 15 }: LogRange,
): Promise<LogsRead> {
  const since = from === undefined ? [] : ['--since', from];
  const tailOption = tail === undefined ? [] : ['--tail', `${tail}`];
  // For a service with `tty: true`, Docker only prints raw lines, so the tasks are named afterwards.
  const form = service.hasTerminal ? ['--raw', '--details'] : ['--no-trunc'];
  const words = ['service', 'logs', '--timestamps', ...form, ...since, ...tailOption, service.name];
  // A silent machine makes Docker use all its time. The lines of the other machines must still arrive after that.
  const times = seconds === undefined ? {} : { seconds, waitSeconds: seconds + deliverySeconds };
  const ended = await runDocker(session, words, times);
  const { exitCode, stdout, stderr } = ended;
  const printed = `${stdout}\n${stderr}`.split('\n');
  const lines = service.hasTerminal ? await parseRawLines(session, service, printed) : printed.flatMap(parseNamedLine);
  const problem = exitCode === 0 ? undefined : stderr.trim().split('\n').at(-1) || 'the command took too long';
  return { lines: sortLogLines(lines), problem, isCut: exitCode === undefined, isTooLong: lacksBeginning(ended) };
}

/** After a timeout, only this many tasks are asked, because an SSM agent runs only five commands at once. */
const MAX_SUSPECTED_TASKS = 4;

/**
 * Says which machines keep `docker service logs` waiting, after a read has timed out with these lines. Docker doesn't
 * name them, so this asks for the logs of single tasks. Returns `undefined` if each of those tasks answers.
 */
export async function describeSilentMachines(
  session: ManagerSession,
  { tasks }: Pick<ServiceState, 'tasks'>,
  lines: readonly LogLine[],
): Promise<string | undefined> {
  const heard = new Set(lines.map(({ stream }) => stream.slice(stream.lastIndexOf('.', stream.indexOf('/')) + 1)));
  const started = tasks.filter(({ container, instanceId }) => container !== undefined && instanceId !== undefined);
  const rank = ({ id, instanceId, wanted }: TaskState) =>
    2 * Number(heard.has(`${id}/${instanceId}`)) + Number(!wanted);
  const suspects = started.toSorted((a, b) => rank(a) - rank(b)).slice(0, MAX_SUSPECTED_TASKS);
  const silent = await Promise.all(
    suspects.map(async ({ id, instanceId }) => {
      const { exitCode } = await runDocker(session, ['service', 'logs', '--raw', '--tail', '1', id], TASK_TIMES);
      return exitCode === undefined ? (instanceId ?? []) : [];
    }),
  );
  const machines = [...new Set(silent.flat())].sort();
  if (machines.length === 0) return undefined;
  return `Docker does not answer on ${shortList(machines)}, so the lines from there may be missing`;
}

function parseNamedLine(line: string): readonly LogLine[] {
  const [, at, task, id, machine, text = ''] = LINE.exec(line) ?? [];
  if (at === undefined || task === undefined) return [];
  return [{ at, task: `${task}@${machine}`, stream: `${task}.${id}/${machine}`, text }];
}

/** Adds the tasks' names to raw log lines. The tasks are read again if a line comes from a newer task. */
async function parseRawLines(
  session: ManagerSession,
  { name, stack, tasks: knownTasks }: Pick<ServiceState, 'name' | 'stack' | 'tasks'>,
  printed: readonly string[],
): Promise<readonly LogLine[]> {
  const matches = printed.map((line) => RAW_LINE.exec(line)).filter((match) => match !== null);
  const tasks = new Map(knownTasks.map((task) => [task.id, task]));
  if (matches.some(([, , id = '']) => !tasks.get(id)?.instanceId)) {
    const { services, runs } = await readServices(session, stack);
    const service = [...services, ...runs].find((one) => one.name === name);
    for (const task of service?.tasks ?? []) tasks.set(task.id, task);
  }
  return matches.map(([, at = '', id = '', text = '']) => {
    const { slot = '?', instanceId: machine = '?' } = tasks.get(id) ?? {};
    const task = `${name}.${slot === machine ? 0 : slot}`;
    return { at, task: `${task}@${machine}`, stream: `${task}.${id}/${machine}`, text };
  });
}

/** Reads a task's last log lines, oldest first. Returns `undefined` if Docker can't. @throws SessionError */
export async function readLastLines(
  session: ManagerSession,
  taskId: string,
  maxLines: number,
): Promise<readonly string[] | undefined> {
  const words = ['service', 'logs', '--timestamps', '--raw', '--details', '--tail', `${maxLines}`, taskId];
  const { exitCode, stdout, stderr } = await runDocker(session, words, TASK_TIMES);
  const matches = `${stdout}\n${stderr}`.split('\n').map((line) => RAW_LINE.exec(line));
  const lines = matches.filter((match) => match !== null).sort(([, a = ''], [, b = '']) => compareText(a, b));
  return exitCode !== 0 && lines.length === 0 ? undefined : lines.map(([, , , text = '']) => text);
}

export function sortLogLines(lines: readonly LogLine[]): readonly LogLine[] {
  return lines.toSorted((a, b) => compareText(a.at, b.at));
}
