import { OUTPUT_CUT } from '../../swarm/manager.ts';
import { describeSilentMachines, type LogLine, readDockerServiceLogs, sortLogLines } from '../../swarm/service-logs.ts';
import type { ManagerSession } from '../../swarm/session.ts';
import type { ServiceState } from '../../swarm/stack-state.ts';

/**
 * The timeout for reading the logs of one run of a cron job. Docker needs less than a second, unless the run's machine
 * doesn't answer.
 */
const TIMEOUT_SECONDS = 10;

/**
 * Reads what the runs of a job wrote, oldest first. A lost machine hides only its own runs.
 * @returns `unread`: why Docker gave no complete answer, by the name of the run
 */
export async function readRunLogs(
  session: ManagerSession,
  runs: readonly ServiceState[],
  range: { readonly from?: string | undefined; readonly tail?: number },
): Promise<{ readonly lines: readonly LogLine[]; readonly unread: ReadonlyMap<string, string> }> {
  const started = runs.filter(({ tasks }) => tasks.some(({ container }) => container !== undefined));
  const reads = await Promise.all(
    started.map(async (run) => {
      const read = await readDockerServiceLogs(session, run, { ...range, seconds: TIMEOUT_SECONDS });
      const silence = read.isCut ? await describeSilentMachines(session, run, read.lines) : undefined;
      return { run, read: { ...read, problem: silence ?? read.problem } };
    }),
  );
  const unread = new Map<string, string>();
  for (const { run, read } of reads) {
    if (read.problem !== undefined) unread.set(run.name, read.problem);
    else if (read.isTooLong) unread.set(run.name, OUTPUT_CUT);
  }
  return { lines: sortLogLines(reads.flatMap(({ read }) => read.lines)), unread };
}
