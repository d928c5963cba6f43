import { machineCount } from '../groups/groups.ts';
import { backupOf } from '../settings/backup.ts';
import type { GroupSpec } from '../spec.ts';
import { type CostItem, costItem } from './item.ts';
import { type OwnPrices, unitPrice } from './prices.ts';
import { GIB } from './stored-items.ts';

/**
 * The assumed size of a manager's first backup, in GiB: the engine's images and logs, and the state of the Swarm. Only
 * the machine knows the real size, which `everswarm rescue backups` shows.
 */
const FIRST_GIB = 3;
/** The GiB that each later backup of a manager adds. A later backup stores only what has changed. */
const NEXT_GIB = 0.2;

/**
 * Estimates what the backups of a group's machines cost, from the assumed sizes of a first backup (`FIRST_GIB`) and of
 * each later backup (`NEXT_GIB`).
 */
export function listBackupCosts(group: GroupSpec, ownPrices: OwnPrices): readonly CostItem[] {
  const backup = backupOf(group);
  if (backup === undefined) return [];
  const size = FIRST_GIB + (backup.keep - 1) * NEXT_GIB;
  return [
    costItem(`backups, about ${size.toFixed(1)} GiB`, machineCount(group), size * unitPrice('snapshot', ownPrices)),
  ];
}

/** The least and the most that snapshots can cost, because AWS doesn't say how much they share. US dollars a month. */
export interface PriceRange {
  /** The cost if no data has changed since the first snapshot. */
  readonly least: number;
  /** The cost if the snapshots share no data at all. */
  readonly most: number;
}

/**
 * Estimates the monthly cost of existing snapshots.
 * @param sizes for each volume, the size in bytes of each of its snapshots as a full copy
 */
export function snapshotPrice(sizes: Iterable<readonly number[]>, ownPrices: OwnPrices): PriceRange {
  const pricePerByte = unitPrice('snapshot', ownPrices) / GIB;
  let [least, most] = [0, 0];
  for (const snapshotSizes of sizes) {
    least += Math.max(0, ...snapshotSizes) * pricePerByte;
    most += snapshotSizes.reduce((sum, bytes) => sum + bytes, 0) * pricePerByte;
  }
  return { least, most };
}
