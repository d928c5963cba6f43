/**
 * The states of the watchdog of a machine's SSM agent:
 * - `connected`: the watchdog has seen the agent hold a lasting connection.
 * - `starting`: the watchdog has not run for long enough to tell.
 * - `unconnected`, `no-agent`: the watchdog has never seen a connection, or not even the agent's process.
 * - `stopped`, `missing`: the watchdog didn't run, or could not be installed.
 */
export const WATCHDOG_STATES = ['connected', 'starting', 'unconnected', 'no-agent', 'stopped', 'missing'] as const;

export interface WatchdogReport {
  readonly state: (typeof WATCHDOG_STATES)[number];
  /** How often the watchdog has restarted the agent since the machine's boot. */
  readonly restarts: number;
}
