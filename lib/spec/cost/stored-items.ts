import { type OwnPrices, UNIT_PRICES } from './prices.ts';

export const GIB = 2 ** 30;

/** What AWS charges a month for a GiB that it stores, or for one secret. Sources: the services' pricing pages. */
export const STORAGE_PRICES = {
  bucket: 0.023,
  images: 0.1,
  storedLogs: 0.03,
  /** The price of a GiB in a DynamoDB table, including point-in-time recovery. */
  table: 0.45,
  tableBackup: 0.1,
  secret: 0.4,
} as const;

const PRICES = { ...UNIT_PRICES, ...STORAGE_PRICES };

/** The name of a price, and how many units of that price a resource uses in a month. */
export type BilledUnits = readonly [unit: keyof typeof PRICES, amount: number];

/** Adds up the cost of stored resources, in US dollars a month. */
export function sumStorageCosts(billed: readonly BilledUnits[], ownPrices: OwnPrices): number {
  return billed.reduce((sum, [unit, amount]) => sum + amount * (ownPrices.get(unit) ?? PRICES[unit]), 0);
}

/**
 * Lists what AWS bills for an EBS volume. A volume type that `swarm.yaml` doesn't offer, such as st1, is priced as gp3.
 */
export function listBilledVolumeUnits(type: string, sizeGiB: number, iops: number): readonly BilledUnits[] {
  if (type !== 'io1' && type !== 'io2') return [[type === 'gp2' ? type : 'gp3', sizeGiB]];
  return [
    [type, sizeGiB],
    ['iops', iops],
  ];
}
