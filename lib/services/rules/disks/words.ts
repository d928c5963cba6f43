import { VOLUME_LABELS } from '../../../base/names.ts';
import { diskPrice } from '../../../spec/cost/disk-items.ts';
import { formatDollars } from '../../../spec/cost/dollars.ts';
import type { VolumeFacts } from '../../model/volume-facts.ts';

type Prices = Pick<VolumeFacts, 'backup' | 'prices'>;

/** Formats the price of a disk without its backups, as in `$0.80 a month`. */
export function formatDiskCost(sizeGiB: number, { backup, prices }: Prices): string {
  return `${formatDollars(diskPrice({ sizeGiB }, backup, prices).disk)} a month`;
}

/** Describes a disk's backups, as in `backups every 24h, 7 kept, about $0.33 a month`. */
export function describeBackupCost(sizeGiB: number, { backup, prices }: Prices): string {
  if (backup === undefined) return 'no backups, because swarm.yaml turns them off';
  const { backups } = diskPrice({ sizeGiB }, backup, prices);
  const locked = backup.lock === undefined ? '' : `, locked for ${backup.lock}`;
  const hourly = backup.hourly === undefined ? '' : `, and ${backup.hourly} hourly`;
  return `backups every ${backup.every}, ${backup.keep} kept${locked}${hourly}, about ${formatDollars(backups)} a month`;
}

/** One sentence about the price of several new disks. */
export function describeTotalDiskCost(sizesGiB: readonly number[], { backup, prices }: Prices): string {
  const month = sizesGiB.reduce((sum, sizeGiB) => sum + diskPrice({ sizeGiB }, backup, prices).month, 0);
  const { size, disposable } = VOLUME_LABELS;
  return (
    `the ${sizesGiB.length} new disks cost about ${formatDollars(month)} a month; ` +
    'to save, give small volumes the label ' +
    `${size}, and logs or caches \`${disposable.key}: ${disposable.value}\``
  );
}

/** One sentence about a disk that loses its last service. */
export function describeStayingDisk(volume: string, sizeGiB: number, facts: Prices): string {
  return `${describeKeptDisk(volume, sizeGiB, facts)}; to delete it: \`everswarm volumes delete ${volume}\``;
}

/** One sentence about a disk whose service gets another volume. It offers no deletion, because the data has not moved. */
export function describeReplacedDisk(volume: string, sizeGiB: number, facts: Prices): string {
  return `${describeKeptDisk(volume, sizeGiB, facts)}; keep it until the other volume has all the data that you need`;
}

export function describeKeptDisk(volume: string, sizeGiB: number, facts: Prices): string {
  const { month } = diskPrice({ sizeGiB }, facts.backup, facts.prices);
  const price =
    facts.backup === undefined
      ? `${formatDollars(month)} a month`
      : `about ${formatDollars(month)} a month with backups`;
  return `${volume} keeps its disk of ${sizeGiB} GiB, for ${price}`;
}
