import { machineCount } from '../groups/groups.ts';
import { backupOf } from '../settings/backup.ts';
import type { GroupSpec } from '../spec.ts';
import { type CostItem, costItem } from './item.ts';
import { type OwnPrices, unitPrice } from './prices.ts';
import { GIB } from './stored-items.ts';

/**
 * What a backup of a manager stores, in GiB: the engine's images and logs, and the state of the Swarm. An assumption, as
 * only the machine knows. `everswarm backups` shows the real sizes.
 */
const FIRST_GIB = 3;
/** What each later backup adds, because it stores only what has changed. */
const NEXT_GIB = 0.2;

/** What the backups of a group cost, if they are as large as assumed above. */
export function backupItems(group: GroupSpec, own: OwnPrices): readonly CostItem[] {
  const backup = backupOf(group);
  if (backup === undefined) return [];
  const size = FIRST_GIB + (backup.keep - 1) * NEXT_GIB;
  return [costItem(`backups, about ${size.toFixed(1)} GiB`, machineCount(group), size * unitPrice('snapshot', own))];
}

/** The least and the most that snapshots can cost, because AWS doesn't say how much they share. US dollars a month. */
export interface PriceRange {
  /** If nothing has changed since the first one. */
  readonly least: number;
  /** If each one has only new data. */
  readonly most: number;
}

/**
 * @param sizes bytes of each snapshot as a full copy, by volume
 */
export function snapshotPrice(sizes: Iterable<readonly number[]>, own: OwnPrices): PriceRange {
  const each = unitPrice('snapshot', own) / GIB;
  let [least, most] = [0, 0];
  for (const ofVolume of sizes) {
    least += Math.max(0, ...ofVolume) * each;
    most += ofVolume.reduce((sum, bytes) => sum + bytes, 0) * each;
  }
  return { least, most };
}
