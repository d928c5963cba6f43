import type { Timestamp } from '../../base/time.ts';

/** The Swarm's cron jobs and their runs, as one manager reports them through the SSM document `jobs`. */
export interface JobList {
  /**
   * The services with a cron schedule, the oldest first. A report that is too long drops the newest, which happens only
   * far beyond the allowed number of jobs.
   */
  readonly templates: readonly JobTemplate[];
  /** All runs of all jobs. This list is never cut. */
  readonly runs: readonly ListedRun[];
}

/** A service with a schedule, from which the controller copies a new service for each run. */
export interface JobTemplate {
  readonly name: string;
  /** The service's labels from `JOB_LABELS`, as the user typed them. */
  readonly labels: Readonly<Record<string, string>>;
  readonly createdAt: Timestamp;
  readonly changedAt: Timestamp;
  /** True if the service is replicated with zero replicas, so that it runs nothing itself. */
  readonly isIdle: boolean;
  /** False if the service has the label `everswarm.notify=false`. */
  readonly notifies: boolean;
  /** True while `rollback --restore` keeps the job's newer code off the older data (Safety 35). @default false */
  readonly isStopped?: boolean;
}

/**
 * The phases of a job's run. While `waiting`, its task has no container yet. While `cut-off`, its node is down, but the
 * task may still run there. When `over`, its task has ended or is gone.
 */
export const RUN_PHASES = ['waiting', 'running', 'cut-off', 'over'] as const;

/** How a job's run can end. `lost`: Swarm has ended or removed its task. `rejected`: its container could not start. */
export const RUN_ENDS = ['complete', 'failed', 'rejected', 'lost'] as const;

/** The Swarm service that carries out one run of a job. */
export interface ListedRun {
  readonly name: string;
  readonly job: string;
  readonly due: Timestamp;
  readonly createdAt: Timestamp;
  /** When the run's time limit ends. */
  readonly limitAt: Timestamp;
  /** The run's `stop_grace_period`, in seconds. */
  readonly graceSeconds: number;
  /** True if the service was scaled to 0. */
  readonly isCancelled: boolean;
  readonly phase: (typeof RUN_PHASES)[number];
  readonly nodeId?: string | undefined;
  /** How the run ended. Like `endedAt` and `exitCode`, this is only set when the run is over and the value is known. */
  readonly end?: (typeof RUN_ENDS)[number] | undefined;
  readonly endedAt?: Timestamp | undefined;
  readonly exitCode?: number | undefined;
  /** True if the Swarm still lists the run as `cut-off`, but the controller knows that its machine has ended. */
  readonly hasMachineEnded?: true;
}
