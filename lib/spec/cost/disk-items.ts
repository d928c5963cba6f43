import { hoursOf } from '../settings/backup.ts';
import { copyDaysOf } from '../settings/disk-backup.ts';
import type { DiskBackupSpec } from '../spec.ts';
import { type CostItem, costItem, sumOf } from './item.ts';
import { HOURS_A_MONTH, type OwnPrices, unitPrice } from './prices.ts';

/** The disk of a service's volume. */
export interface PricedDisk {
  readonly sizeGiB: number;
  /** Backups store only the data. @default half of the size */
  readonly usedGiB?: number | undefined;
}

/** US dollars a month, in whole cents. */
export interface DiskPrice {
  readonly disk: number;
  /** An estimate. */
  readonly backups: number;
  /** The sum of both. */
  readonly month: number;
}

/** The part of the data that changes between two backups. An assumption, as AWS doesn't say what snapshots share. */
export const CHANGING = 0.05;
/** The same within an hour. It is more than a 24th, because a database writes the same blocks again and again. */
export const CHANGING_HOURLY = 0.01;
/** For prices that are shown before a disk is known. */
export const SAMPLE_DISK: PricedDisk = { sizeGiB: 10 };

/** @param backup from `diskBackupOf` */
export function diskPrice(disk: PricedDisk, backup: DiskBackupSpec | undefined, own: OwnPrices): DiskPrice {
  const items = diskItems(disk, backup, own);
  return { disk: items[0].month, backups: sumOf(items.slice(1)), month: sumOf(items) };
}

/** What a disk and its backups cost. A lock has no price of its own. */
export function diskItems(
  { sizeGiB, usedGiB = sizeGiB / 2 }: PricedDisk,
  backup: DiskBackupSpec | undefined,
  own: OwnPrices,
): readonly [CostItem, ...CostItem[]] {
  const disk = costItem(`disk, ${sizeGiB} GiB gp3`, 1, sizeGiB * unitPrice('gp3', own));
  if (backup === undefined) return [disk];
  const { keep, hourly, copyTo } = backup;
  return [
    disk,
    storedItem('backups', usedGiB * (1 + (keep - 1) * CHANGING), own),
    ...(hourly === undefined ? [] : [storedItem('hourly backups', usedGiB * hourly * CHANGING_HOURLY, own)]),
    ...(copyTo === undefined ? [] : copyItems(usedGiB, backup, own)),
  ];
}

/**
 * After the first copy, AWS sends and stores only what has changed.
 * Source: https://docs.aws.amazon.com/ebs/latest/userguide/ebs-copy-snapshot.html
 */
function copyItems(usedGiB: number, backup: DiskBackupSpec, own: OwnPrices): readonly CostItem[] {
  const kept = (copyDaysOf(backup) * 24) / hoursOf(backup);
  const sent = (usedGiB * CHANGING * HOURS_A_MONTH) / hoursOf(backup);
  return [
    storedItem(`copies in ${backup.copyTo}`, usedGiB * (1 + (kept - 1) * CHANGING), own),
    costItem(`transfer of copies, about ${sent.toFixed(1)} GiB`, 1, sent * unitPrice('transfer', own)),
  ];
}

function storedItem(what: string, sizeGiB: number, own: OwnPrices): CostItem {
  return costItem(`${what}, about ${sizeGiB.toFixed(1)} GiB`, 1, sizeGiB * unitPrice('snapshot', own));
}

/**
 * What the snapshots of releases add, with one release a day. Without backups, the first one stores all data.
 * @param days from `releaseSnapshotDays`
 */
export function releaseItems(
  { sizeGiB, usedGiB = sizeGiB / 2 }: PricedDisk,
  { days, hasBackups }: { readonly days: number | undefined; readonly hasBackups: boolean },
  own: OwnPrices,
): readonly CostItem[] {
  if (days === undefined) return [];
  const stored = usedGiB * (hasBackups ? days * CHANGING : 1 + (days - 1) * CHANGING);
  return [storedItem('snapshots of releases', stored, own)];
}
