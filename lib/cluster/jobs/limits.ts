import { MINUTE } from '../../base/time.ts';

/** Limits of jobs. Times are milliseconds. `docs/reference/limits.md` states them. */
export const JOB_LIMITS = {
  inCluster: 50,
  /** How many past runs of one job are stored. */
  history: 10,
  /** How many ended runs of one job keep their service, and so their output. The newest failed run stays too. */
  kept: 3,
  /**
   * How long after its scheduled time a cron job's run may start and still count as on time. Some delay is normal,
   * because the controller wakes at an unknown second of each minute.
   */
  lateness: 2.5 * MINUTE,
  /** If several runs of a cron job were missed, only the newest is made up, and only if it is at most this late. */
  makeUp: 60 * MINUTE,
  /**
   * How long the controller retries to start a job's run: enough for a crash, its lock's expiry and the next wake-up.
   */
  start: 5 * MINUTE,
  /** How long a machine gets to stop a run, in addition to `stop_grace_period`. Then Swarm removes the run's task. */
  stop: 2 * MINUTE,
  /** How long a run may wait for a planned drain or replacement, so that one that hangs doesn't stop the jobs. */
  deferral: 45 * MINUTE,
  /** The minimum time between two events of the same type about one job. */
  quiet: 360 * MINUTE,
  /** The minimum time between two events about one job if a run has succeeded in between. */
  quietAfterSuccess: 60 * MINUTE,
} as const;
