import * as z from 'zod';
import { count, type Stored, time } from '../stored.ts';
import { JOB_TROUBLES } from '../swarm-events.ts';

/**
 * The states of a job's run. Four of them need an explanation:
 * - `starting`: the run is claimed, or its task waits for a machine or an image.
 * - `lost`: the run's machine or service has disappeared.
 * - `skipped`: the previous run lasted too long, or one run made up for several after a machine's replacement.
 * - `missed`: the controller could not start the run in time.
 */
export const RUN_OUTCOMES = [
  'starting',
  'running',
  'succeeded',
  'failed',
  'timed-out',
  'lost',
  'skipped',
  'missed',
] as const;

export type RunOutcome = (typeof RUN_OUTCOMES)[number];

/** The run of a job for one due time. Each run is a Swarm service of its own. */
export type RunRecord = Stored<typeof RUN>;
const RUN = z.object({
  due: time,
  outcome: z.enum(RUN_OUTCOMES),
  /** The reason for the outcome, such as `it exited with 3`. It never contains text from containers or workers. */
  why: z.string().optional(),
  /**
   * How many scheduled runs of the cron job this entry stands for. Consecutive runs that were skipped or missed share
   * one entry, whose `due` is the scheduled time of the newest. @default 1
   */
  count: count.optional(),
  /**
   * Which manager (`via`) may start this run of the cron job, and since when. Only that manager may create the run's
   * Swarm service, and only once, so that the run never starts twice. The field is removed once the controller has seen
   * that service.
   */
  claim: z.object({ via: z.string(), at: time }).optional(),
  /** When the run's service was created. */
  startedAt: time.optional(),
  /** When the run ended. `undefined` while it runs, and if its end is unknown. */
  endedAt: time.optional(),
  exitCode: count.optional(),
  /** While the run lasts: the node that it is on, and the end of its time limit. */
  place: z.object({ nodeId: z.string(), until: time }).optional(),
  /** When the controller began to stop the run for exceeding its time limit. */
  stoppedAt: time.optional(),
});

/** Failed or missed runs that no event has reported yet. The fields describe the newest of `count` runs. */
export type UnreportedJobRuns = Stored<typeof UNREPORTED_RUNS>;
const UNREPORTED_RUNS = z.object({
  outcome: z.enum(JOB_TROUBLES),
  why: z.string(),
  count,
  /** When the run was due. The outcome `invalid` has no due time. */
  due: time.optional(),
  exitCode: count.optional(),
});

export type JobNewsRecord = Stored<typeof JOB_NOTIFICATIONS>;
const JOB_NOTIFICATIONS = z.object({
  /** When the controller last logged this type of event (`Job Failed` or `Job Missed`) for the job. */
  toldAt: time.optional(),
  /**
   * The failed or missed runs that no event has reported yet. The job's next `Job Failed` or `Job Missed` event reports
   * them.
   */
  untold: UNREPORTED_RUNS.optional(),
});

export type JobRecord = Stored<typeof JOB>;
const JOB = z.object({
  /** The name of the service with the schedule, which is the template of the runs. */
  name: z.string(),
  /** The job's schedule. `undefined` if the job has a `problem`, or if its service is gone and only runs are left. */
  schedule: z.object({ expression: z.string(), timezone: z.string(), timeout: count }).optional(),
  /** Why the job doesn't run, and what to do. */
  problem: z.string().optional(),
  /** True if the job's label turned messages off when a check last found the job's service. */
  isQuiet: z.boolean().optional(),
  /**
   * The controller has dealt with all scheduled runs up to this time, and never starts those again. It never decreases.
   */
  decidedUntil: time,
  /**
   * When the controller noticed that this cron job's record was lost. While the field is set, the job starts no run,
   * because a machine outside the Swarm may still execute a run that nobody knows of. The field is cleared once no
   * machine that was launched before this time is outside the Swarm.
   */
  forgottenAt: time.optional(),
  /** When the job began to wait for a planned drain or replacement. @default the job is not waiting */
  deferredSince: time.optional(),
  /** The due time of the last run that has started late because of such a wait. @default none */
  deferredDue: time.optional(),
  /** The job's runs, the newest first. */
  runs: z.array(RUN),
  /** When the last `Job Failed` event was sent for this job, and which failed runs the next one will report. */
  failures: JOB_NOTIFICATIONS.optional(),
  /**
   * When the last `Job Missed` event was sent for this job, and which runs that did not start the next one will report.
   */
  misses: JOB_NOTIFICATIONS.optional(),
});

/** What the controller remembers about jobs. */
export type JobsRecord = Stored<typeof JOBS>;
export const JOBS = z.object({
  /** The record's version, from 1. Writes check it, so that two controllers can't both start the same scheduled run. */
  revision: count,
  /** The jobs, sorted by name. */
  jobs: z.array(JOB),
});

/** True if the run may still start, or has not ended yet. */
export function isRunOpen({ outcome }: RunRecord): boolean {
  return outcome === 'starting' || outcome === 'running';
}
