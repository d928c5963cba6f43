import type { Timestamp } from '../../../base/time.ts';
import { JOB_LIMITS } from '../../../cluster/jobs/limits.ts';
import type { JobNewsRecord, JobRecord, RunRecord, UnreportedJobRuns } from '../../../cluster/jobs/records.ts';

/** A notification about a job that has failed or was missed. */
export interface JobMessage extends UnreportedJobRuns {
  readonly job: string;
  /** True if a later run of the cron job has succeeded, so that the notification can say that the problem is over. */
  readonly isOver: boolean;
}

/** Notes a run that has just failed or was missed, so that the job's next event reports it. */
export function withUnreportedRun(job: JobRecord, { outcome, due, why = '', exitCode }: RunRecord): JobRecord {
  if (outcome === 'starting' || outcome === 'running' || outcome === 'succeeded') return job;
  const side = outcome === 'skipped' || outcome === 'missed' ? 'misses' : 'failures';
  const { toldAt, untold } = job[side] ?? {};
  return { ...job, [side]: { toldAt, untold: { outcome, due, why, exitCode, count: (untold?.count ?? 0) + 1 } } };
}

/** Notes that a job's labels are invalid. This news is sent at once, because a person has just changed the labels. */
export function withProblem(job: JobRecord, why: string): JobRecord {
  return { ...job, misses: { untold: { outcome: 'invalid', why, count: 1 } } };
}

/**
 * Takes the unreported failures and missed runs out of a job's record when it is time to notify, and returns them as
 * messages. People are notified of the first trouble at once, and further trouble is collected for a later message.
 */
export function takeDueJobMessages(
  job: JobRecord,
  now: Timestamp,
): { readonly job: JobRecord; readonly messages: readonly JobMessage[] } {
  const succeededAt = job.runs.find(({ outcome }) => outcome === 'succeeded')?.due ?? 0;
  const messages: JobMessage[] = [];
  const takeIfDue = (news: JobNewsRecord | undefined): JobNewsRecord | undefined => {
    const { toldAt, untold } = news ?? {};
    if (untold === undefined) return news;
    const isOver = untold.due !== undefined && succeededAt > untold.due;
    const quiet = succeededAt > (toldAt ?? 0) ? JOB_LIMITS.quietAfterSuccess : JOB_LIMITS.quiet;
    if (toldAt !== undefined && now - toldAt < quiet) return news;
    messages.push({ ...untold, job: job.name, isOver });
    return untold.outcome === 'invalid' ? undefined : { toldAt: now };
  };
  return { job: { ...job, failures: takeIfDue(job.failures), misses: takeIfDue(job.misses) }, messages };
}
