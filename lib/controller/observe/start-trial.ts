import type { CommandRunner } from '../../aws/ssm/run-command.ts';
import type { StartTrial } from '../../cluster/seen/service-list.ts';
import { parseChoice, parseWholeNumber, ReportError, ReportFields, splitReportLines } from './reports/report-fields.ts';

/** Has each machine start a test container. @returns the valid answers, by instance ID */
export async function tryStarts(
  runner: CommandRunner,
  instanceIds: readonly string[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, StartTrial>> {
  const trials = new Map<string, StartTrial>();
  for (const [id, outcome] of await runner.run({ document: 'start-trial', instanceIds, parameters: {}, signal })) {
    const trial = outcome.kind === 'finished' ? parseStartTrial(outcome.stdout, id) : undefined;
    if (trial !== undefined) trials.set(id, trial);
  }
  return trials;
}

/**
 * Parses whether a machine could start a test container (SSM document `start-trial`).
 * @returns `undefined` for any other text
 */
export function parseStartTrial(text: string, instanceId: string): StartTrial | undefined {
  try {
    const facts = new ReportFields(['instance', 'tasks', 'leftovers', 'container']);
    for (const { name, value } of splitReportLines(text, 'everswarm-start-trial 1')) facts.add(name, value);
    if (facts.required('instance') !== instanceId) return undefined;
    const leftovers = facts.optional('leftovers')?.split(',') ?? [];
    const container = parseChoice('container', facts.required('container'), ['started', 'failed', 'hangs', 'unknown']);
    const tasks = container === 'hangs' ? facts.optional('tasks') : facts.required('tasks');
    return {
      container,
      leftovers: leftovers.map((id) => parseWholeNumber('leftovers', id)),
      runningTasks: tasks === undefined ? undefined : parseWholeNumber('tasks', tasks),
    };
  } catch (error) {
    if (error instanceof ReportError) return undefined;
    throw error;
  }
}
