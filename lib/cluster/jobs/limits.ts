const MINUTE = 60_000;

/** Limits of jobs. Times are milliseconds. `docs/reference/limits.md` states them. */
export const JOB_LIMITS = {
  inCluster: 50,
  /** Entries of one job in the record. */
  history: 10,
  /** Ended runs of one job that keep their service, and so their output. The newest failed one stays, too. */
  kept: 3,
  /** Up to this delay, each due time gets its run. The controller wakes at any second of each minute. */
  lateness: 2.5 * MINUTE,
  /** After a longer delay, only the newest due time is made up, and only within this time. */
  makeUp: 60 * MINUTE,
  /** How long the controller repeats the start of a run. It covers a crash, the end of its lease and the next wake-up. */
  start: 5 * MINUTE,
  /** How long a run's machine gets to stop it, besides the run's `stop_grace_period`. Then the Swarm removes its task. */
  stop: 2 * MINUTE,
  /** How long a voluntary drain waits for the runs on its machine. */
  drain: 5 * MINUTE,
  /** The least time between two events of one type about one job. */
  quiet: 360 * MINUTE,
  /** The least time between two events about one job if a run has succeeded in between. */
  quietAfterSuccess: 60 * MINUTE,
} as const;
