import { compareText } from '../../../base/text/text-order.ts';
import { SECOND, type Timestamp } from '../../../base/time.ts';
import { JOB_LIMITS } from '../../../cluster/jobs/limits.ts';
import { isRunOpen, type JobRecord } from '../../../cluster/jobs/records.ts';
import type { JobList, JobTemplate, ListedRun } from '../../../cluster/seen/job-list.ts';
import { runName } from '../../../spec/jobs/run-name.ts';
import type { Schedule } from '../../../spec/jobs/schedule.ts';
import { describeScheduleProblem, readSchedule } from '../../../spec/jobs/schedule.ts';
import type { JobCommand } from './commands.ts';
import { deferRuns } from './deferral.ts';
import { decideDueTimes, findUndecidedStart, withEntry } from './due-times.ts';
import { followRuns, type JobPlanContext, mayRunOutsideSwarm, planRunEndings, planRunRemovals } from './runs.ts';
import { type JobMessage, takeDueJobMessages, withProblem, withUnreportedRun } from './when-to-notify.ts';

export interface JobsInput extends JobPlanContext {
  readonly list: JobList;
}

export interface JobsPlan {
  readonly jobs: readonly JobRecord[];
  readonly messages: readonly JobMessage[];
  /** The commands for the machines. They may be sent only after `jobs` is stored. */
  readonly commands: readonly JobCommand[];
  /** True if a job is behind its schedule: another run is already due, and waits for the run that starts now. */
  readonly isBehind: boolean;
}

/**
 * A DynamoDB transaction has at most 100 items: one for the jobs' record, and two for each notification's event.
 * Further notifications wait for the next check.
 */
const MAX_MESSAGES = 49;

/**
 * Decides for all jobs what to record, whom to notify and which commands to send. The function is pure.
 * Why: docs/decisions/0025-a-run-is-claimed-for-one-manager.md
 */
export function planJobs(before: readonly JobRecord[], input: JobsInput): JobsPlan {
  const { list, now, mayAct } = input;
  const records = new Map(before.map((job) => [job.name, job]));
  const runs = Map.groupBy(list.runs, ({ job }) => job);
  // Jobs just beyond the cluster's limit still get a record, so that people are notified that they don't run.
  const templates = list.templates.slice(0, 2 * JOB_LIMITS.inCluster);
  const names = new Set([...templates.map(({ name }) => name), ...runs.keys(), ...records.keys()]);
  const plan = { jobs: [] as JobRecord[], messages: [] as JobMessage[], commands: [] as JobCommand[], isBehind: false };
  for (const name of [...names].sort(compareText)) {
    const rank = templates.findIndex((candidate) => candidate.name === name);
    const template = templates[rank];
    const listed = runs.get(name) ?? [];
    const { job, isBehind } = planJob({ name, before: records.get(name), template, rank, listed }, input);
    if (template === undefined && listed.length === 0 && !job.runs.some(isRunOpen)) continue;
    const news = dropMutedNotifications(job, records.get(name), template);
    const notified =
      plan.messages.length + 2 <= MAX_MESSAGES ? takeDueJobMessages(news, now) : { job: news, messages: [] };
    plan.jobs.push(notified.job);
    plan.messages.push(...notified.messages);
    plan.isBehind ||= isBehind;
    if (!mayAct) continue;
    const cleaning = [
      ...planRunEndings(job.runs, listed, now),
      ...planRunRemovals(job.runs, listed, template !== undefined),
    ];
    plan.commands.push(...planStarts(job, now), ...cleaning);
  }
  return plan;
}

/**
 * Drops a job's unreported failures and missed runs if its notifications are off, so that they don't delay a later
 * message.
 */
function dropMutedNotifications(
  { isQuiet, ...job }: JobRecord,
  before: JobRecord | undefined,
  template: JobTemplate | undefined,
): JobRecord {
  if (template?.notifies === true) return job;
  const silent = { ...job, failures: undefined, misses: undefined };
  if (template !== undefined) return { ...silent, isQuiet: true };
  // The cron job's service was removed. An unreported failure of its run is still reported, because the run may have
  // failed before the removal, while no manager answered.
  const mustReportFailure =
    before?.schedule !== undefined && isQuiet !== true && job.failures?.untold?.outcome === 'failed';
  return mustReportFailure ? { ...silent, failures: job.failures } : silent;
}

interface Job {
  readonly name: string;
  readonly before: JobRecord | undefined;
  readonly template: JobTemplate | undefined;
  /** How many jobs in the cluster are older than this job. */
  readonly rank: number;
  readonly listed: readonly ListedRun[];
}

function planJob(
  { name, before, template, rank, listed }: Job,
  context: JobPlanContext,
): { job: JobRecord; isBehind: boolean } {
  const { now } = context;
  const { schedule, problem } = template === undefined ? {} : readTemplate(template, rank);
  const runs = followRuns(name, before?.runs ?? [], listed, context);
  const beginning =
    template && schedule ? findUndecidedStart(before, template, schedule, now) : (before?.decidedUntil ?? 0);
  // A run that the Swarm lists must not start again, even if the job's record in DynamoDB is lost or outdated.
  const decidedUntil = Math.max(
    beginning,
    ...listed.map(({ due }) => due).filter((due) => due <= now + JOB_LIMITS.lateness),
  );
  // If a job was deployed long ago but has no record, the DynamoDB table may have been lost.
  const isForgotten = before === undefined && now - (template?.changedAt ?? now) > JOB_LIMITS.lateness;
  const forgottenAt = keepWhileUnknownRunIsPossible(isForgotten ? now : before?.forgottenAt, context);
  let job: JobRecord = { ...before, name, schedule, problem, decidedUntil, forgottenAt, runs };
  if (problem !== undefined && problem !== before?.problem) job = withProblem(job, problem);
  const wereOpen = new Set(before?.runs.filter(isRunOpen).map(({ due }) => due));
  job = runs.filter(({ due }) => wereOpen.has(due)).reduceRight(withUnreportedRun, job);
  if (schedule === undefined) return { job: trimHistory(job), isBehind: false };

  // On a machine that is cut off, a run continues beyond its time limit, until the node returns or its machine ends.
  const isBusy = listed.some(({ phase }) => phase !== 'over') || mayRunOutsideSwarm(runs, context);
  // Start no new run right after one was lost: its container may still be stopping, or the controller's last read of
  // the Swarm may still show its node.
  const isSettling = runs.some(({ due, outcome }) => wereOpen.has(due) && outcome === 'lost');
  const mayAct = context.mayAct && !isSettling && forgottenAt === undefined && !template?.isStopped;
  return planDueRuns(job, { schedule, isBusy, isForgotten }, { ...context, mayAct });
}

function planDueRuns(
  before: JobRecord,
  state: { readonly schedule: Schedule; readonly isBusy: boolean; readonly isForgotten: boolean },
  context: JobPlanContext,
): { job: JobRecord; isBehind: boolean } {
  const couldStart = context.mayAct && !state.isBusy && !state.isForgotten && !before.runs.some(isRunOpen);
  const deferral = couldStart ? deferRuns(before, state.schedule, context) : { job: before, mustWait: false };
  let { job } = deferral;
  const { entries, isBehind } = decideDueTimes(
    { ...state, after: job.decidedUntil, runs: job.runs, deferredDue: job.deferredDue },
    { ...context, mayAct: context.mayAct && !deferral.mustWait },
  );
  for (const entry of entries) {
    job = withUnreportedRun({ ...job, decidedUntil: entry.due, runs: withEntry(job.runs, entry) }, entry);
  }
  return { job: trimHistory(job), isBehind };
}

/**
 * Returns `forgottenAt`, the time at which a cron job's record in DynamoDB was found to be lost, as long as a machine
 * launched before then is not in the Swarm. The job starts no run meanwhile, because that machine may still execute a
 * run that neither DynamoDB nor the Swarm knows.
 */
function keepWhileUnknownRunIsPossible(forgottenAt: number | undefined, { oldestStray = Infinity }: JobPlanContext) {
  return forgottenAt !== undefined && oldestStray < forgottenAt ? forgottenAt : undefined;
}

function trimHistory(job: JobRecord): JobRecord {
  return { ...job, runs: job.runs.filter((run, at) => at < JOB_LIMITS.history || isRunOpen(run)) };
}

function readTemplate({ labels, isIdle }: JobTemplate, rank: number): Pick<JobRecord, 'schedule' | 'problem'> {
  if (rank >= JOB_LIMITS.inCluster) {
    return { problem: `the cluster has more than ${JOB_LIMITS.inCluster} jobs. Remove one.` };
  }
  const { schedule, problems } = readSchedule(labels);
  if (problems !== undefined) return { problem: describeScheduleProblem(problems[0]) };
  return isIdle
    ? { schedule }
    : { problem: 'its service has tasks of its own. Give it the mode replicated and 0 replicas.' };
}

/** Repeats a run's start until the Swarm lists the run. That is safe, because the chosen manager tries only once. */
function planStarts({ name: job, schedule, runs }: JobRecord, now: Timestamp): JobCommand[] {
  return runs.flatMap(({ due, claim }): JobCommand[] => {
    if (claim === undefined || schedule === undefined || now >= claim.at + JOB_LIMITS.start) return [];
    const timeoutSeconds = schedule.timeout / SECOND;
    const until = claim.at + JOB_LIMITS.start;
    return [{ step: 'start', run: runName(job, due), job, via: claim.via, timeoutSeconds, until }];
  });
}
