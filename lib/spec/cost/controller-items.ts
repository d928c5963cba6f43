import { countBilledAlarms } from '../settings/alarms.ts';
import type { ClusterSpec } from '../spec.ts';
import { type CostItem, costItem } from './item.ts';
import { HOURS_A_MONTH, CONTROLLER_PRICES as PRICE } from './prices.ts';

/**
 * What the controller of an idle cluster uses. A test compares the metrics and the memory with the code. The rest was
 * measured in the lab in December 2026, with the `swarm.yaml` of this repository (`GET /_lab/calls`).
 */
export const IDLE = {
  /** The number of CloudWatch metrics that the controller sends each time it checks the cluster. */
  metrics: 6,
  /** How often the controller's Lambda function runs in a month: once a minute. */
  runs: HOURS_A_MONTH * 60,
  /** The memory of the controller's Lambda function, in GiB. */
  memory: 0.5,
  /**
   * The assumed seconds that one run of the controller's Lambda function takes. The lab needs up to 1 s. AWS probably
   * answers more slowly, which is not measured.
   */
  seconds: 5,
  /**
   * How many DynamoDB write requests (`writes`) and read requests (`reads`) one run of the controller makes. Most reads
   * fetch the stored `RunInstances` requests of the machines, which have 24 KB each.
   */
  writes: 4,
  reads: 35,
  /** How many GB the controller logs in a month. */
  logs: 0.1,
} as const;

/** The number of CloudWatch alarms that are free in each AWS account. */
const FREE_ALARMS = 10;

/**
 * One item of the controller's cost. `free` is true if AWS's free allowance for each account covers the item, so that
 * it costs nothing for the account's first cluster.
 */
export interface ControllerItem extends CostItem {
  readonly free: boolean;
}

/**
 * What the controller costs while nothing needs a repair.
 *
 * An account's free allowances: 10 metrics, 10 alarms, 3 dashboards and 5 GB of logs (https://aws.amazon.com/cloudwatch/pricing);
 * a million runs and 400,000 GiB-seconds of functions (https://aws.amazon.com/lambda/pricing). Requests to a table are
 * never free.
 */
export function listControllerCosts(spec: ClusterSpec): readonly ControllerItem[] {
  const run = PRICE.run + IDLE.seconds * IDLE.memory * PRICE.gibSecond;
  const alarms = countBilledAlarms(spec);
  const requests = IDLE.writes * PRICE.write + IDLE.reads * PRICE.read;
  return [
    { ...costItem('custom metric', IDLE.metrics, PRICE.metric), free: true },
    { ...costItem('alarm', Math.min(FREE_ALARMS, alarms), PRICE.alarm), free: true },
    ...(alarms > FREE_ALARMS ? [{ ...costItem('another alarm', alarms - FREE_ALARMS, PRICE.alarm), free: false }] : []),
    { ...costItem('dashboard', 1, PRICE.dashboard), free: true },
    { ...costItem('Lambda function', 1, IDLE.runs * run), free: true },
    { ...costItem(`logs, ${IDLE.logs} GB`, 1, IDLE.logs * PRICE.logs), free: true },
    { ...costItem('DynamoDB table', 1, IDLE.runs * requests), free: false },
  ];
}
