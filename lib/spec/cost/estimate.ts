import { fallbackTypesOf } from '../groups/fallback-types.ts';
import { rangeOf } from '../groups/groups.ts';
import { diskBackupOf, releaseSnapshotDays } from '../settings/disks.ts';
import type { ClusterSpec } from '../spec.ts';
import { backupItems } from './backup-items.ts';
import { type ControllerItem, controllerItems } from './controller-items.ts';
import { type CpuCredits, cpuCredits } from './cpu-credits.ts';
import { diskItems, releaseItems } from './disk-items.ts';
import { type CostItem, costItem, sumOf } from './item.ts';
import { machineItems, rootVolumeOfImage } from './machine-items.ts';
import { HOURS_A_MONTH, monthlyPrice, type OwnPrices, unitPrice } from './prices.ts';
import { STORAGE_PRICES } from './stored-items.ts';

/** What a cluster costs while all of its machines run. All amounts are US dollars a month. */
export interface CostEstimate {
  readonly groups: readonly GroupCost[];
  /** While it has no requests; without items if the spec declares none. */
  readonly balancer: Omit<GroupCost, 'name'>;
  /** The disks of the services' volumes; `undefined` if there are none. */
  readonly disks?: Omit<GroupCost, 'name'>;
  /** `undefined` if the spec declares no chat. */
  readonly notify?: Omit<GroupCost, 'name'>;
  /** `undefined` if the spec declares no role. Buckets cost only what they store and serve. */
  readonly roles?: Omit<GroupCost, 'name'>;
  readonly controller: {
    readonly items: readonly ControllerItem[];
    /** For the first cluster of an account. */
    readonly month: number;
    /** If other clusters or services have used up the account's free allowances. */
    readonly monthWithoutAllowances: number;
  };
  /** For the first cluster of an account. */
  readonly month: number;
  /** With as many machines as the spec allows. `undefined` if it declares how many there are. */
  readonly atMost?: number;
  /** For each burstable instance type. The sums leave them out, because they depend on the load. */
  readonly cpuCredits: readonly CpuCredits[];
  /** Groups whose root volumes are missing, because only EC2 knows the size of their image. */
  readonly withoutRootVolume: readonly string[];
}

interface GroupCost {
  readonly name: string;
  readonly items: readonly CostItem[];
  readonly month: number;
  /** With as many machines as `max` allows. `undefined` if the spec declares the number. */
  readonly atMost?: { readonly machines: number; readonly month: number };
  /** What one instance of each fallback type costs instead, if that is known. The sums leave them out. */
  readonly fallbackTypes?: readonly { readonly instanceType: string; readonly each: number | undefined }[];
}

/** @param diskSizes in GiB. The spec doesn't have them. @throws UnknownPriceError */
export function estimateCost(
  spec: ClusterSpec,
  own: OwnPrices = new Map(),
  diskSizes: readonly number[] = [],
): CostEstimate {
  const groups = Object.entries(spec.groups).map(([name, group]): GroupCost => {
    const items = [...machineItems(group, own), ...backupItems(group, own)];
    const fallbackTypes = fallbackTypesOf(group).map((type) => ({ instanceType: type, each: monthlyPrice(type, own) }));
    const cost = { name, items, month: sumOf(items), ...(fallbackTypes.length > 0 && { fallbackTypes }) };
    const range = rangeOf(group);
    if (range === undefined) return cost;
    const largest = { ...group, allocation: { kind: 'size', size: range.max } } as const;
    return { ...cost, atMost: { machines: range.max, month: sumOf(machineItems(largest, own)) } };
  });
  const balancing = balancerItems(spec, own);
  const balancer = { items: balancing, month: sumOf(balancing) };
  const backup = diskBackupOf(spec);
  const releases = { days: releaseSnapshotDays(spec), hasBackups: backup !== undefined };
  const stored = diskSizes.flatMap((sizeGiB) => [
    ...diskItems({ sizeGiB }, backup, own),
    ...releaseItems({ sizeGiB }, releases, own),
  ]);
  const disks = { items: stored, month: sumOf(stored) };
  const telling = notifyItems(spec);
  const notify = { items: telling, month: sumOf(telling) };
  const tokens = roleItems(spec);
  const roles = { items: tokens, month: sumOf(tokens) };
  const items = controllerItems(spec);
  const month = sumOf(items.filter(({ free }) => !free));
  const most = groups.map(({ atMost, ...group }) => atMost ?? group);
  const types = new Set(Object.values(spec.groups).map(({ instanceType }) => instanceType));
  return {
    groups,
    balancer,
    ...(stored.length > 0 && { disks }),
    ...(telling.length > 0 && { notify }),
    ...(tokens.length > 0 && { roles }),
    controller: { items, month, monthWithoutAllowances: sumOf(items) },
    month: sumOf([...groups, balancer, disks, notify, roles, { month }]),
    ...(groups.some(({ atMost }) => atMost !== undefined) && {
      atMost: sumOf([...most, balancer, disks, notify, roles, { month }]),
    }),
    cpuCredits: [...types].flatMap((type) => cpuCredits(type) ?? []),
    withoutRootVolume: Object.entries(spec.groups)
      .filter(([, group]) => group.allocation.kind === 'logicalIds' && rootVolumeOfImage(group) === undefined)
      .map(([name]) => name),
  };
}

/**
 * What the load balancer costs while it has no requests: itself, and an address in each zone. Nothing if the spec declares
 * none.
 */
function balancerItems({ ingress, network }: ClusterSpec, own: OwnPrices): readonly CostItem[] {
  if (ingress === undefined) return [];
  return [
    costItem('Application Load Balancer', 1, HOURS_A_MONTH * unitPrice('balancer', own)),
    costItem('public IPv4 address', network.zones, HOURS_A_MONTH * unitPrice('ipv4', own)),
  ];
}

function roleItems({ roles }: ClusterSpec): readonly CostItem[] {
  return roles === undefined
    ? []
    : [costItem('secret with the token of a role', Object.keys(roles).length, STORAGE_PRICES.secret)];
}

/** The function, its rule and the topics cost nothing while there are no messages. */
function notifyItems({ notify }: ClusterSpec): readonly CostItem[] {
  return notify?.chat === undefined ? [] : [costItem('secret of the chat', 1, STORAGE_PRICES.secret)];
}
