import type { CommandOutcome, CommandRunner } from '../../aws/ssm/run-command.ts';
import { printableLine } from '../../base/text/printable.ts';
import { parseReservations, type Reservations } from './reports/reservations-report.ts';
import { parseUsageReport, type UsageReport } from './reports/usage-report.ts';

/** A machine's report, or why there is none. If AWS refused the command, `code` is AWS's error code. */
export type MachineAnswer<T> =
  | { readonly seen: true; readonly value: T }
  | { readonly seen: false; readonly reason: string; readonly code?: string };

interface AskOptions {
  readonly run: CommandRunner['run'];
  readonly instanceIds: readonly string[];
}

/** Asks machines how much CPU and memory they and their tasks use. The result has an entry for each instance ID. */
export async function observeUsage({
  run,
  instanceIds,
}: AskOptions): Promise<ReadonlyMap<string, MachineAnswer<UsageReport>>> {
  const outcomes = await run({ document: 'usage', instanceIds, parameters: {} });
  return new Map(
    instanceIds.map((id) => [id, toMachineAnswer(outcomes.get(id), (text) => parseUsageReport(text, id))]),
  );
}

/** Asks managers what the services reserve, one after the other, until one answers. */
export async function observeReservations({ run, instanceIds }: AskOptions): Promise<MachineAnswer<Reservations>> {
  let answer: MachineAnswer<Reservations> = { seen: false, reason: 'no manager runs' };
  for (const id of instanceIds) {
    const outcomes = await run({ document: 'reservations', instanceIds: [id], parameters: {} });
    answer = toMachineAnswer(outcomes.get(id), (text) => parseReservations(text, id));
    if (answer.seen) break;
  }
  return answer;
}

/** A machine's own error message is cut to this many characters. */
const MAX_REASON_LENGTH = 200;

function toMachineAnswer<T>(
  outcome: CommandOutcome | undefined,
  parse: (text: string) => T | undefined,
): MachineAnswer<T> {
  if (outcome === undefined) return { seen: false, reason: 'the command was not sent' };
  if (outcome.kind === 'failed') return { seen: false, reason: outcome.reason, code: outcome.code };
  if (outcome.kind !== 'finished') return { seen: false, reason: outcome.reason };
  if (outcome.exitCode !== 0) {
    const lastErrorLine = (outcome.stderr.trim().split('\n').at(-1) ?? '').replace(/^everswarm: \d+ /, '');
    return {
      seen: false,
      reason: printableLine(lastErrorLine.slice(0, MAX_REASON_LENGTH)) || 'the script gave no reason',
    };
  }
  const value = parse(outcome.stdout);
  return value === undefined ? { seen: false, reason: 'its report is invalid' } : { seen: true, value };
}
