import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import type { Clock } from '../../base/clock.ts';
import { printableLine } from '../../base/text/printable.ts';
import { EXPIRES_AFTER } from '../act/script.ts';
import type { JobCommand } from './plan/commands.ts';

/** Commands with the same step, for one machine. */
export interface JobBatch {
  readonly instanceId: string;
  readonly commands: readonly [JobCommand, ...JobCommand[]];
  readonly signal: AbortSignal;
}

export interface JobBatchResult {
  /** By the name of a run: why Docker has refused its service. It will never start. */
  readonly refusals: ReadonlyMap<string, string>;
  /** Why the batch may not have been carried out. */
  readonly failure?: string | undefined;
  /** True if the machine itself has reported the failure. */
  readonly isReported?: boolean;
}

/** Runs the document `job-runs`. */
export async function sendJobBatch(runner: CommandRunner, clock: Clock, batch: JobBatch): Promise<JobBatchResult> {
  const { instanceId, commands, signal } = batch;
  const until = Math.min(clock.now() + EXPIRES_AFTER, ...commands.flatMap((one) => ('until' in one ? one.until : [])));
  const parameters = {
    expires: String(Math.floor(until / 1000)),
    step: commands[0].step,
    runs: commands.map(itemOf).join(','),
  };
  const outcome = (await runner.run({ document: 'job-runs', instanceIds: [instanceId], parameters, signal })).get(
    instanceId,
  );
  if (outcome?.kind !== 'finished') return { refusals: new Map(), failure: outcome?.reason ?? 'no command was sent' };
  const refusals = [...outcome.stdout.matchAll(/^refused (\S+) (.{1,200})/gm)];
  return {
    refusals: new Map(refusals.map(([, run = '', why = '']) => [run, printableLine(why)])),
    failure: outcome.exitCode === 0 ? undefined : printableLine(outcome.stderr.trim().slice(-300)),
    ...(outcome.exitCode !== 0 && { isReported: true }),
  };
}

function itemOf(command: JobCommand): string {
  if (command.step === 'start') return `${command.run}:${command.timeoutSeconds}:${command.job}`;
  return command.step === 'stop' ? `${command.run}:${command.graceSeconds}` : command.run;
}
