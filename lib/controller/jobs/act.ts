import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import type { Clock } from '../../base/clock.ts';
import { printableLine } from '../../base/text/printable.ts';
import { SECOND } from '../../base/time.ts';
import { EXPIRES_AFTER } from '../act/script.ts';
import type { JobCommand } from './plan/commands.ts';

/** Commands of one kind (start, stop, cancel or remove) for runs of cron jobs, which all go to one machine. */
export interface JobBatch {
  readonly instanceId: string;
  readonly commands: readonly [JobCommand, ...JobCommand[]];
  readonly signal: AbortSignal;
}

export interface JobBatchResult {
  /** Why Docker refused to create a run's service, by the run's name. Such a run will never start. */
  readonly refusals: ReadonlyMap<string, string>;
  /**
   * Docker's last error for each run that the manager has stopped trying to start, by the run's name. The error is
   * empty if Docker didn't answer. @default none
   */
  readonly abandoned?: ReadonlyMap<string, string>;
  /** Why the batch may not have been carried out. Absent after a success. */
  readonly failure?: string | undefined;
  /** True if the script ran on the machine and ended with an error. Absent if it succeeded, or if no result arrived. */
  readonly isReported?: boolean;
}

/** Sends a batch of commands to a machine, through the SSM document `job-runs`. */
export async function sendJobBatch(runner: CommandRunner, clock: Clock, batch: JobBatch): Promise<JobBatchResult> {
  const { instanceId, commands, signal } = batch;
  const until = Math.min(
    clock.now() + EXPIRES_AFTER,
    ...commands.flatMap((command) => ('until' in command ? command.until : [])),
  );
  const parameters = {
    expires: String(Math.floor(until / SECOND)),
    step: commands[0].step,
    runs: commands.map(formatCommand).join(','),
  };
  const outcomes = await runner.run({ document: 'job-runs', instanceIds: [instanceId], parameters, signal });
  const outcome = outcomes.get(instanceId);
  if (outcome?.kind !== 'finished') return { refusals: new Map(), failure: outcome?.reason ?? 'no command was sent' };
  const abandoned = readReasons(outcome.stdout, /^abandoned (\S+) ?(.{0,200})/gm);
  return {
    refusals: readReasons(outcome.stdout, /^refused (\S+) (.{1,200})/gm),
    ...(abandoned.size > 0 && { abandoned }),
    failure: outcome.exitCode === 0 ? undefined : printableLine(outcome.stderr.trim().slice(-300)),
    ...(outcome.exitCode !== 0 && { isReported: true }),
  };
}

/**
 * Reads from the output of `job-runs` why runs did not start, and returns the reasons by the runs' names.
 * @param line a pattern whose first group is the run's name, and whose second group is the reason
 */
function readReasons(stdout: string, line: RegExp): ReadonlyMap<string, string> {
  return new Map([...stdout.matchAll(line)].map(([, run = '', why = '']) => [run, printableLine(why)]));
}

function formatCommand(command: JobCommand): string {
  if (command.step === 'start') return `${command.run}:${command.timeoutSeconds}:${command.job}`;
  return command.step === 'stop' ? `${command.run}:${command.graceSeconds}` : command.run;
}
