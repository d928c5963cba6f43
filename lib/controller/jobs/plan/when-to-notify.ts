import { JOB_LIMITS } from '../../../cluster/jobs/limits.ts';
import type { JobNewsRecord, JobRecord, RunRecord, UntoldDueTimes } from '../../../cluster/jobs/records.ts';

/** What people must hear about a job. */
export interface JobMessage extends UntoldDueTimes {
  readonly job: string;
  /** True if a later run has succeeded. */
  readonly isOver: boolean;
}

/** Notes an entry that has just got its outcome, for the next event. */
export function withNews(job: JobRecord, { outcome, due, why = '', exitCode }: RunRecord): JobRecord {
  if (outcome === 'starting' || outcome === 'running' || outcome === 'succeeded') return job;
  const side = outcome === 'skipped' || outcome === 'missed' ? 'misses' : 'failures';
  const { toldAt, untold } = job[side] ?? {};
  return { ...job, [side]: { toldAt, untold: { outcome, due, why, exitCode, count: (untold?.count ?? 0) + 1 } } };
}

/** A person has just changed the labels, so this news doesn't wait. */
export function withProblem(job: JobRecord, why: string): JobRecord {
  return { ...job, misses: { untold: { outcome: 'invalid', why, count: 1 } } };
}

/** Takes out the news whose time has come. The first trouble is told at once, and what follows it is gathered. */
export function tell(
  job: JobRecord,
  now: number,
): { readonly job: JobRecord; readonly messages: readonly JobMessage[] } {
  const succeededAt = job.runs.find(({ outcome }) => outcome === 'succeeded')?.due ?? 0;
  const messages: JobMessage[] = [];
  const told = (telling: JobNewsRecord | undefined): JobNewsRecord | undefined => {
    const { toldAt, untold } = telling ?? {};
    if (untold === undefined) return telling;
    const isOver = untold.due !== undefined && succeededAt > untold.due;
    const quiet = succeededAt > (toldAt ?? 0) ? JOB_LIMITS.quietAfterSuccess : JOB_LIMITS.quiet;
    if (toldAt !== undefined && now - toldAt < quiet) return telling;
    messages.push({ ...untold, job: job.name, isOver });
    return untold.outcome === 'invalid' ? undefined : { toldAt: now };
  };
  return { job: { ...job, failures: told(job.failures), misses: told(job.misses) }, messages };
}
