import type { Timestamp } from '../../../base/time.ts';

/** A command for a job's run, which a machine executes (SSM document `job-runs`). Each is safe to repeat or delay. */
export type JobCommand =
  /**
   * Starts one run of a cron job by creating a Swarm service for it. Only the manager with the instance id `via` may
   * execute this command, and only until the time `until`.
   */
  | {
      readonly step: 'start';
      readonly run: string;
      readonly job: string;
      readonly via: string;
      readonly timeoutSeconds: number;
      readonly until: Timestamp;
    }
  /** Stops the run's container on its machine, which keeps the container's output. */
  | { readonly step: 'stop'; readonly run: string; readonly nodeId: string; readonly graceSeconds: number }
  /** Scales the run's service to 0. Swarm then removes the run's task, and its output is lost. */
  | { readonly step: 'cancel'; readonly run: string }
  /** Removes the run's service. */
  | { readonly step: 'remove'; readonly run: string };
