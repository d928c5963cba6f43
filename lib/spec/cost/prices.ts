import { EverswarmError } from '../../base/errors.ts';
import { listedInstancePrice } from './instance-prices.ts';

/**
 * The prices in this folder are AWS's list prices in one Region, in US dollars without tax, on demand and for Linux.
 *
 * Sources: for machines AWS's price list of that day, as Karpenter publishes it (github.com/aws/karpenter-provider-aws,
 * `zz_generated.pricing_aws.go`). For the rest the pricing pages of EBS, VPC, Elastic Load Balancing,
 * CloudWatch, Lambda and DynamoDB (https://aws.amazon.com/pricing).
 */
export const PRICE_LIST = { region: 'us-east-1', date: '2026-07-20' } as const;

/** AWS's own calculator counts a month as 730 hours. */
export const HOURS_A_MONTH = 730;

/** The prices of addresses, storage, data transfer and the load balancer. */
export const UNIT_PRICES = {
  /** The price of a public IPv4 address for an hour. An Elastic IP costs the same. */
  ipv4: 0.005,
  /** The price of a GiB of an EBS volume for a month, by volume type. */
  gp2: 0.1,
  gp3: 0.08,
  io1: 0.125,
  io2: 0.125,
  /** The price of one provisioned IOPS of an io1 or io2 volume for a month. */
  iops: 0.065,
  /** The price of an Application Load Balancer for an hour. */
  balancer: 0.0225,
  /** The price of a GiB of data in snapshots for a month. */
  snapshot: 0.05,
  /** The price of sending a GiB to another Region (half of it to us-east-2). Source: EC2's pricing page. */
  transfer: 0.02,
} as const;
export type UnitName = keyof typeof UNIT_PRICES;

/**
 * A capacity unit of a load balancer (LCU), for an hour. Its requests use one for each GB in the hour, or for 25 new
 * connections a second if that is more. Source: https://aws.amazon.com/elasticloadbalancing/pricing/
 */
export const CAPACITY_UNIT = 0.008;

/** The prices of the AWS services that the controller uses. */
export const CONTROLLER_PRICES = {
  /** The price of a custom metric for a month. */
  metric: 0.3,
  /** The price of an alarm on one metric for a month. */
  alarm: 0.1,
  /** The price of a CloudWatch dashboard for a month. */
  dashboard: 3,
  /** The price of a GB of logs that CloudWatch receives. */
  logs: 0.5,
  /** The price of one invocation of a Lambda function. */
  run: 0.2 / 1_000_000,
  /** The price of a second of run time for a Lambda function on arm64 that has 1 GiB of memory. */
  gibSecond: 0.0000133334,
  /** The price of a DynamoDB write of up to 1 KB. */
  write: 0.625 / 1_000_000,
  /** The price of a consistent DynamoDB read of up to 4 KB. */
  read: 0.125 / 1_000_000,
} as const;

/** The user's own prices, which replace those of the list. By instance type or `UnitName`, in the same units. */
export type OwnPrices = ReadonlyMap<string, number>;

export class UnknownPriceError extends EverswarmError {
  readonly code = 'UnknownPrice';
  readonly instanceType: string;
  constructor(instanceType: string) {
    super(`the price list of ${PRICE_LIST.date} doesn't have the instance type ${instanceType}`);
    this.name = 'UnknownPriceError';
    this.instanceType = instanceType;
  }
}

/** The price of an instance type for an hour, in dollars. @throws UnknownPriceError */
export function instancePrice(instanceType: string, ownPrices: OwnPrices): number {
  const price = ownPrices.get(instanceType) ?? listedInstancePrice(instanceType);
  if (price === undefined) throw new UnknownPriceError(instanceType);
  return price;
}

export function unitPrice(name: UnitName, ownPrices: OwnPrices): number {
  return ownPrices.get(name) ?? UNIT_PRICES[name];
}

/** The price of an instance for a month, in dollars; `undefined` if it is unknown. */
export function monthlyPrice(instanceType: string, ownPrices?: OwnPrices): number | undefined {
  const price = ownPrices?.get(instanceType) ?? listedInstancePrice(instanceType);
  return price === undefined ? undefined : Math.round(100 * HOURS_A_MONTH * price) / 100;
}
