import type { Leftover, LeftoverKind } from '../../aws/leftovers/leftover.ts';
import { compareText } from '../../base/text/text-order.ts';
import { counted, momentInWords } from '../../base/text/words.ts';
import type { ClusterLeftovers } from '../../operate/leftovers.ts';
import { formatDollars } from '../../spec/cost/dollars.ts';
import { costItem, sumCosts } from '../../spec/cost/item.ts';
import { type OwnPrices, PRICE_LIST } from '../../spec/cost/prices.ts';
import { sumStorageCosts } from '../../spec/cost/stored-items.ts';
import { table, wrapAfterLead } from '../terminal/layout.ts';

/** The order in which the AWS resources that a deleted cluster has left are listed. Those with data come first. */
const RANK: Readonly<Record<LeftoverKind, number>> = {
  disk: 0,
  volume: 1,
  snapshot: 2,
  bucket: 3,
  secret: 4,
  repository: 5,
  address: 6,
  table: 7,
  'table backup': 8,
  'DNS record': 9,
  'log group': 10,
};

export type LeftoverList = ReturnType<typeof leftoverList>;

/**
 * The AWS resources that a deleted cluster has left, as `-o json` prints them. `month` is the monthly cost in US
 * dollars.
 */
export function leftoverList(
  {
    cluster,
    region,
    found,
    unread,
    copiedTo,
  }: ClusterLeftovers & { readonly cluster: string; readonly region: string },
  customPrices: OwnPrices,
) {
  const leftovers = found
    .map(({ kind, id, what, bytes, billed, stays, lockedUntil, copiedFrom }) => {
      const { month } = costItem(what, 1, sumStorageCosts(billed, customPrices));
      return { kind, id, what, bytes, month, stays, lockedUntil, copiedFrom };
    })
    .sort((a, b) => RANK[a.kind] - RANK[b.kind] || compareText(a.what, b.what) || compareText(a.id, b.id));
  return { cluster, region, leftovers, month: sumCosts(leftovers), prices: PRICE_LIST, unread, copiedTo };
}

export function leftoverLines(list: LeftoverList, found: readonly Leftover[], columns: number | undefined): string[] {
  const { cluster, region, leftovers, month, copiedTo } = list;
  const wrapText = (text: string, lead = '') => wrapAfterLead(lead, text, columns);
  const elsewhere = copiedTo.map(
    (other) => `To list its copies in ${other}: everswarm cluster leftovers --cluster ${cluster} --region ${other}`,
  );
  if (leftovers.length === 0)
    return [...wrapText(`Found nothing of a cluster "${cluster}" in ${region}.`), ...elsewhere];
  const folded = foldHourly(leftovers, found);
  // The name goes into the last column, where the long names of log groups push no other column away.
  const rows = folded.map(({ kind, id, what, bytes, month }) => [
    kind,
    formatDollars(month),
    bytes === undefined ? '' : size(bytes),
    what === '' ? id : `${id}  ${what}`,
  ]);
  const staying = folded.flatMap(({ kind, id, stays }) => (stays ? wrapText(`${kind} ${id}: ${stays}`, '  ') : []));
  const lastLock = Math.max(0, ...leftovers.map(({ lockedUntil = 0 }) => lockedUntil));
  const source = region === PRICE_LIST.region ? '' : ` at the prices of ${PRICE_LIST.region}`;
  const price = `about ${formatDollars(month)} a month${source}`;
  return [
    ...table(['KIND', 'A MONTH', 'SIZE', 'WHAT'], rows),
    '',
    ...wrapText(`The cluster "${cluster}" has left ${counted(leftovers.length, 'thing')} in ${region}, for ${price}.`),
    ...(staying.length === 0 ? [] : ["This command doesn't delete these:", ...staying]),
    ...(lastLock === 0
      ? []
      : wrapText(`The last lock ends at ${momentInWords(lastLock)}. Locked backups cost money at least until then.`)),
    ...elsewhere,
  ];
}

/** Folds the hourly backups of one volume and one day into a single row. */
function foldHourly(leftovers: LeftoverList['leftovers'], found: readonly Leftover[]): LeftoverList['leftovers'] {
  const hourlyIds = new Set(found.filter(({ isHourlyBackup }) => isHourlyBackup).map(({ id }) => id));
  const groups = Map.groupBy(leftovers, (leftover) =>
    hourlyIds.has(leftover.id) ? `${leftover.what} ${leftover.stays}` : leftover,
  );
  return [...groups.values()].flatMap((alike) => {
    const [first, ...others] = alike;
    if (first === undefined || others.length === 0) return alike;
    return { ...first, id: `${first.id} and ${others.length} more`, month: sumCosts(alike) };
  });
}

export function size(bytes: number): string {
  const power = Math.min(3, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${['B', 'KiB', 'MiB', 'GiB'][power]}`;
}
