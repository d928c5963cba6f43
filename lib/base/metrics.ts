/**
 * The names of the cluster's metrics, in one file for the code that sends them and the code that reads them. Each metric
 * has one dimension, `Cluster`.
 *
 * CloudWatch charges for each hour in which a metric is sent. So an idle cluster sends only the first six, and the others
 * only while they have something to report. To an alarm, their silence means that nothing is wrong.
 */

export const METRIC_NAMESPACE = 'Everswarm';

/** The name of the only dimension of all metrics. Its value is the cluster's name. */
export const METRIC_DIMENSION = 'Cluster';

export const METRIC = {
  /**
   * How many declared managers `everswarm status` calls ready: they answered, and the other managers reach them. 0
   * without a quorum. Sent whenever the controller has asked the machines, except while a new leader has not heard from
   * every node yet, and while `silentManagers` is sent.
   */
  healthyManagers: 'HealthyManagers',
  /** How many managers `swarm.yaml` declares. Sent after each check of the cluster. */
  declaredManagers: 'DeclaredManagers',
  /**
   * How many more managers can fail before the quorum is lost: 1 of three. At 0 the quorum is at risk, and below 0
   * lost. Sent whenever the controller has asked the machines, or too few run for a majority. Not sent with
   * `silentManagers`, nor during a planned outage of the only manager.
   */
  quorumMargin: 'QuorumMargin',
  /**
   * How many machines other than managers `everswarm status` calls ready. Sent after each check that saw a quorum,
   * except while a new leader has not heard from every node yet.
   */
  healthyWorkers: 'HealthyWorkers',
  /** How many machines other than managers `swarm.yaml` declares. Sent after each check of the cluster. */
  declaredWorkers: 'DeclaredWorkers',
  /**
   * For how many seconds the cluster has differed from `swarm.yaml`, or 0. Time with `silentManagers` doesn't count.
   * The count starts again whenever planned maintenance is on track.
   * Sent after each completed check of the cluster, so the sample count shows whether the controller runs at all.
   */
  secondsNotWhole: 'SecondsNotWhole',
  /** Seconds from the first sign of a problem until all machines are healthy again. Sent once for each incident. */
  secondsToWhole: 'SecondsToWhole',
  /** How many managers run but don't answer. Sent after each check in which that alone leaves the quorum unknown. */
  silentManagers: 'SilentManagers',
  /** For how many seconds the managers have not answered. Sent from the second check in a row with `silentManagers`. */
  secondsSilent: 'SecondsSilent',
  /**
   * 1 if one more failure ends the quorum of a cluster that has had three managers, else 0. Sent with `quorumMargin`
   * while the value is 1, or while a machine is missing or unhealthy.
   */
  quorumAtRisk: 'QuorumAtRisk',
  /** How many of the controller's checks of the cluster (passes) ended with an error before they changed anything. */
  failedPasses: 'FailedPasses',
  /** How many actions the controller has started, including failed ones. */
  actions: 'Actions',
  /** How many of the controller's actions have failed. */
  failedActions: 'FailedActions',
  /** How many launches EC2 has refused, plus how many machines have terminated before they were ready. */
  failedLaunches: 'FailedLaunches',
  /**
   * For how many places (a fixed IP address, or a group in one zone) launches have failed so often that the controller
   * retries only after hours. Sent after each check of the cluster.
   */
  parkedSlots: 'ParkedSlots',
  /**
   * How many rollouts the controller has paused or just rolled back, because new machines failed. Sent after each
   * check.
   */
  failedRollouts: 'FailedRollouts',
  /** How many calls AWS has throttled, including those that the SDK retried by itself. */
  throttles: 'Throttles',
  /** How often a deployment refused a new `swarm.yaml`. */
  refusedSpecs: 'RefusedSpecs',
  /** 1 for old join tokens, plus 1 for certificates that expire soon (`countOldCredentials`). Sent after each check. */
  oldCredentials: 'OldCredentials',
  /** How many volumes have no recent enough backup. Sent after each check of the cluster. */
  overdueBackups: 'OverdueBackups',
  /** How many Swarm nodes have belonged to none of the cluster's machines for a minute. Sent after each check. */
  strangers: 'Strangers',
  /** How many disks of managers and of services' volumes are almost full. Sent after each check of the cluster. */
  fullDisks: 'FullDisks',
  /** How many workers have an almost full disk. Sent whenever the controller checks the network. */
  fullWorkers: 'FullWorkers',
  /** How many volumes have services that wait for the volume's disk. Sent after each check of the cluster. */
  waitingVolumes: 'WaitingVolumes',
  /**
   * How many machines don't get a newer AMI, because something on them could not come back. Sent after each
   * check.
   */
  heldRefreshes: 'HeldRefreshes',
} as const;

export type MetricName = (typeof METRIC)[keyof typeof METRIC];

/** One value of a metric, ready to be sent. */
export interface Measurement {
  readonly metric: MetricName;
  readonly value: number;
}

const SECONDS: ReadonlySet<MetricName> = new Set([METRIC.secondsNotWhole, METRIC.secondsToWhole, METRIC.secondsSilent]);

/**
 * The unit of a metric. Source: https://docs.aws.amazon.com/AmazonCloudWatch/latest/APIReference/API_MetricDatum.html
 */
export function unitOf(metric: MetricName): 'Count' | 'Seconds' {
  return SECONDS.has(metric) ? 'Seconds' : 'Count';
}
