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

/**
 * Asks a manager for the running tasks. Returns `undefined` without a valid answer.
 * @param knownIds the tasks that the list must have if they still run, even if it has no room for all tasks
 */
export async function listRunningTasks(
  { runner, signal }: RegistrationChannel,
  via: string,
  knownIds: readonly string[],
): Promise<readonly RunningTask[] | undefined> {
  const parameters = { step: 'list', ...(knownIds.length > 0 && { tasks: knownIds.join() }) };
  const outcomes = await runner.run({ document: 'registration', instanceIds: [via], parameters, signal });
  return parseEntries(outcomes.get(via), via, RUNNING_TASK);
}

/** Asks machines whether Docker has registered their tasks. Returns the verdicts by task ID. */
export async function checkRegistrations(
  { runner, signal }: RegistrationChannel,
  machines: readonly MachineTasks[],
): Promise<ReadonlyMap<string, TaskRegistration>> {
  const instanceIds = machines.map(({ instanceId }) => instanceId);
  const parameters = { step: 'check', tasks: machines.flatMap(({ taskIds }) => taskIds).join() };
  const outcomes = await runner.run({ document: 'registration', instanceIds, parameters, signal });
  // Safety 17: a machine's verdict counts only for the tasks that a manager lists on that machine.
  const verdicts = machines.flatMap(({ instanceId, taskIds }) =>
    (parseEntries(outcomes.get(instanceId), instanceId, VERDICT) ?? []).filter(({ id }) => taskIds.includes(id)),
  );
  return new Map(verdicts.map(({ id, verdict }) => [id, verdict]));
}

/** A command that has a machine stop its own tasks, or a manager force the updates of the tasks' services. */
export interface TaskRestartCommand {
  readonly step: 'stop' | 'force';
  readonly instanceId: string;
  readonly tasks: readonly RunningTask[];
}

/** Restarts tasks. Returns the tasks whose restart may have failed, each with the reason. */
export async function restartUnregistered(
  { runner, clock, signal }: RegistrationChannel,
  { step, instanceId, tasks }: TaskRestartCommand,
): Promise<readonly { readonly task: RunningTask; readonly reason: string }[]> {
  const parameters = {
    step,
    tasks: tasks.map(({ id, grace }) => (step === 'stop' ? `${id}:${grace}` : id)).join(),
    expires: formatExpiry(clock, RESTART_EXPIRES_AFTER),
  };
  const outcomes = await runner.run({ document: 'registration', instanceIds: [instanceId], parameters, signal });
  const outcome = outcomes.get(instanceId);
  const refusals = parseEntries(outcome, instanceId, REFUSAL);
  const error = (outcome?.kind === 'finished' ? extractScriptError(outcome.stderr) : outcome?.reason) || 'no answer';
  return tasks.flatMap((task) => {
    const reason = refusals === undefined ? error : refusals.find(({ id }) => id === task.id)?.reason;
    return reason === undefined ? [] : [{ task, reason: printableLine(`${instanceId}: ${reason}`).slice(0, 300) }];
  });
}
