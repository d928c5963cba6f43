/** Sends the steps of the SSM document `registration`, which `templates/README.md` describes. */
import * as z from 'zod';
import type { CommandOutcome, CommandRunner } from '../../aws/ssm/run-command.ts';
import type { Clock } from '../../base/clock.ts';
import { printableLine } from '../../base/text/printable.ts';
import { SECOND } from '../../base/time.ts';
import { count } from '../../cluster/stored.ts';
import { extractScriptError, formatExpiry } from '../act/script.ts';
import { parseListReport } from '../observe/reports/list-report.ts';
import { parseJsonField } from '../observe/reports/report-fields.ts';
import { SERVICE_NAME } from '../observe/services.ts';
import type { EndedTask, TaskEndVerdict } from './interrupted.ts';
import type { MachineTasks, RunningTask, TaskRegistration } from './plan.ts';

const FORMAT = { version: 'everswarm-registration 1', name: 'tasks', most: 501 };
/** A machine refuses a restart that arrives later than this, because the next check may decide otherwise. */
const RESTART_EXPIRES_AFTER = 30 * SECOND;

const ID = z.string().regex(/^[0-9a-z]{1,64}$/);
const RUNNING_TASK = z.object({
  id: ID,
  service: z.string().regex(SERVICE_NAME),
  slot: ID,
  nodeId: ID,
  running: count,
  cure: z.enum(['stop', 'force', 'wait', 'none']),
  grace: count,
  isWatched: z.boolean(),
});
const ENDED_TASK = z.object({
  ...RUNNING_TASK.pick({ id: true, service: true, nodeId: true }).shape,
  cure: z.enum(['force', 'wait', 'none']),
  noticedAt: count,
  mayRepeat: z.boolean().optional(),
});
const END_VERDICT = z.object({ id: ID, verdict: z.enum(['interrupted', 'finished', 'unhealthy', 'old', 'has-data']) });
const VERDICT = z.object({
  id: ID,
  verdict: z.enum(['registered', 'unneeded', 'starting', 'unregistered', 'old', 'has-data']),
});
const REFUSAL = z.object({ id: ID, reason: z.string() });

export interface RegistrationChannel {
  readonly runner: CommandRunner;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

function parseEntries<T>(outcome: CommandOutcome | undefined, instanceId: string, schema: z.ZodType<T>) {
  if (outcome?.kind !== 'finished') return undefined;
  return parseListReport(outcome.stdout, instanceId, FORMAT, (lines) =>
    lines.map((line) => parseJsonField('task', line, schema)),
  );
}

export interface ListedTasks {
  readonly running: readonly RunningTask[];
  readonly ended: readonly EndedTask[];
}

/**
 * Asks a manager for the tasks that may need a restart. Returns `undefined` without a valid answer.
 * @param knownIds the tasks that the list must have if they still run, even if it has no room for all tasks
 */
export async function listRestartCandidates(
  { runner, signal }: RegistrationChannel,
  via: string,
  knownIds: readonly string[],
): Promise<ListedTasks | undefined> {
  const parameters = { step: 'list', ...(knownIds.length > 0 && { tasks: knownIds.join() }) };
  const outcomes = await runner.run({ document: 'registration', instanceIds: [via], parameters, signal });
  const tasks = parseEntries(outcomes.get(via), via, z.union([RUNNING_TASK, ENDED_TASK]));
  if (tasks === undefined) return undefined;
  return { running: tasks.filter((task) => 'running' in task), ended: tasks.filter((task) => 'noticedAt' in task) };
}

/** Asks machines whether Docker has registered their tasks. Returns the verdicts by task ID. */
export function checkRegistrations(
  channel: RegistrationChannel,
  machines: readonly MachineTasks[],
): Promise<ReadonlyMap<string, TaskRegistration>> {
  const parameters = { step: 'check', tasks: machines.flatMap(({ taskIds }) => taskIds).join() };
  return askForVerdicts(channel, machines, { parameters, schema: VERDICT });
}

/** Asks machines whether a shutdown has ended their tasks. Returns the verdicts by task ID. */
export function checkTaskEnds(
  channel: RegistrationChannel,
  machines: readonly MachineTasks[],
  tasks: readonly EndedTask[],
): Promise<ReadonlyMap<string, TaskEndVerdict>> {
  const parameters = { step: 'ended', tasks: tasks.map(({ id, noticedAt }) => `${id}:${noticedAt}`).join() };
  return askForVerdicts(channel, machines, { parameters, schema: END_VERDICT });
}

interface VerdictQuestion<Verdict> {
  readonly parameters: Readonly<Record<string, string>>;
  readonly schema: z.ZodType<{ readonly id: string; readonly verdict: Verdict }>;
}

async function askForVerdicts<Verdict>(
  { runner, signal }: RegistrationChannel,
  machines: readonly MachineTasks[],
  { parameters, schema }: VerdictQuestion<Verdict>,
): Promise<ReadonlyMap<string, Verdict>> {
  if (machines.length === 0) return new Map();
  const instanceIds = machines.map(({ instanceId }) => instanceId);
  const outcomes = await runner.run({ document: 'registration', instanceIds, parameters, signal });
  // Safety 17: a machine's verdict counts only for the tasks that a manager lists on that machine.
  const verdicts = machines.flatMap(({ instanceId, taskIds }) =>
    (parseEntries(outcomes.get(instanceId), instanceId, schema) ?? []).filter(({ id }) => taskIds.includes(id)),
  );
  return new Map(verdicts.map(({ id, verdict }) => [id, verdict]));
}

/** A command that has a machine `stop` its own tasks, or a manager `force` or `finish` the tasks' services. */
export type TaskRestartCommand = { readonly instanceId: string } & (
  | { readonly step: 'stop'; readonly tasks: readonly RunningTask[] }
  | { readonly step: 'force' | 'finish'; readonly tasks: readonly (RunningTask | EndedTask)[] }
);

/** Restarts tasks. Returns the IDs of the tasks whose restart may have failed, each with the reason. */
export async function orderTaskRestarts(
  { runner, clock, signal }: RegistrationChannel,
  { step, instanceId, tasks }: TaskRestartCommand,
): Promise<readonly { readonly id: string; readonly reason: string }[]> {
  const parameters = {
    step,
    tasks: (step === 'stop' ? tasks.map(({ id, grace }) => `${id}:${grace}`) : tasks.map(({ id }) => id)).join(),
    expires: formatExpiry(clock, RESTART_EXPIRES_AFTER),
  };
  const outcomes = await runner.run({ document: 'registration', instanceIds: [instanceId], parameters, signal });
  const outcome = outcomes.get(instanceId);
  const refusals = parseEntries(outcome, instanceId, REFUSAL);
  const error = (outcome?.kind === 'finished' ? extractScriptError(outcome.stderr) : outcome?.reason) || 'no answer';
  return tasks.flatMap(({ id }) => {
    const reason = refusals === undefined ? error : refusals.find((refusal) => refusal.id === id)?.reason;
    return reason === undefined ? [] : [{ id, reason: printableLine(`${instanceId}: ${reason}`).slice(0, 300) }];
  });
}
