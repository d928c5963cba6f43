import { fallbackTypesOf } from '../groups/fallback-types.ts';
import { rangeOf } from '../groups/groups.ts';
import { diskBackupOf, releaseSnapshotDays } from '../settings/disks.ts';
import type { ClusterSpec } from '../spec.ts';
import { listBackupCosts } from './backup-items.ts';
import { type ControllerItem, listControllerCosts } from './controller-items.ts';
import { type CpuCredits, cpuCredits } from './cpu-credits.ts';
import { listDiskCostItems, listReleaseSnapshotCosts } from './disk-items.ts';
import { type CostItem, costItem, sumCosts } from './item.ts';
import { listMachineCostItems, rootVolumeOfImage } from './machine-items.ts';
import { HOURS_A_MONTH, monthlyPrice, type OwnPrices, unitPrice } from './prices.ts';
import { STORAGE_PRICES } from './stored-items.ts';

/** What a cluster costs while all of its machines run. All amounts are US dollars a month. */
export interface CostEstimate {
  readonly groups: readonly GroupCost[];
  /** The cost of the load balancer without any requests. It has no items if `swarm.yaml` declares no `ingress`. */
  readonly balancer: Omit<GroupCost, 'name'>;
  /** The cost of the disks that hold the services' volumes; `undefined` if there are no disks. */
  readonly disks?: Omit<GroupCost, 'name'>;
  /** The cost of chat notifications; `undefined` if `swarm.yaml` declares no `notify.chat`. */
  readonly notify?: Omit<GroupCost, 'name'>;
  /**
   * The cost of the services' IAM roles, each of which needs a secret; `undefined` without roles. S3 buckets are left
   * out, because they cost only what they store and serve.
   */
  readonly roles?: Omit<GroupCost, 'name'>;
  readonly controller: {
    readonly items: readonly ControllerItem[];
    /** The controller's cost for the first cluster of an account, which can use AWS's free allowances. */
    readonly month: number;
    /** The controller's cost if other clusters or services have used up the account's free allowances. */
    readonly monthWithoutAllowances: number;
  };
  /** The total cost for the first cluster of an account, which can use AWS's free allowances. */
  readonly month: number;
  /**
   * The total cost if every autoscaling group grows to its maximum size. `undefined` if all groups have fixed sizes.
   */
  readonly atMost?: number;
  /** The cost of CPU credits for each burstable type. The totals leave it out, because it depends on the load. */
  readonly cpuCredits: readonly CpuCredits[];
  /** The groups whose root volumes the estimate leaves out, because only EC2 knows the size of their AMI. */
  readonly withoutRootVolume: readonly string[];
}

interface GroupCost {
  readonly name: string;
  readonly items: readonly CostItem[];
  readonly month: number;
  /** The group's cost with as many machines as `max` allows. `undefined` if the group has a fixed size. */
  readonly atMost?: { readonly machines: number; readonly month: number };
  /**
   * What one machine would cost with each instance type that is launched when EC2 lacks the usual type, if the price is
   * known. The totals leave these costs out.
   */
  readonly fallbackTypes?: readonly { readonly instanceType: string; readonly each: number | undefined }[];
}

/**
 * Estimates the monthly cost of a cluster.
 * @param diskSizes the sizes of the services' disks in GiB, which `swarm.yaml` doesn't contain
 * @throws UnknownPriceError
 */
export function estimateCost(
  spec: ClusterSpec,
  ownPrices: OwnPrices = new Map(),
  diskSizes: readonly number[] = [],
): CostEstimate {
  const groups = Object.entries(spec.groups).map(([name, group]): GroupCost => {
    const items = [...listMachineCostItems(group, ownPrices), ...listBackupCosts(group, ownPrices)];
    const fallbackTypes = fallbackTypesOf(group).map((type) => ({
      instanceType: type,
      each: monthlyPrice(type, ownPrices),
    }));
    const cost = { name, items, month: sumCosts(items), ...(fallbackTypes.length > 0 && { fallbackTypes }) };
    const range = rangeOf(group);
    if (range === undefined) return cost;
    const largest = { ...group, allocation: { kind: 'size', size: range.max } } as const;
    return { ...cost, atMost: { machines: range.max, month: sumCosts(listMachineCostItems(largest, ownPrices)) } };
  });
  const balancerCosts = listBalancerCosts(spec, ownPrices);
  const balancer = { items: balancerCosts, month: sumCosts(balancerCosts) };
  const backup = diskBackupOf(spec);
  const releases = { days: releaseSnapshotDays(spec), hasBackups: backup !== undefined };
  const diskCosts = diskSizes.flatMap((sizeGiB) => [
    ...listDiskCostItems({ sizeGiB }, backup, ownPrices),
    ...listReleaseSnapshotCosts({ sizeGiB }, releases, ownPrices),
  ]);
  const disks = { items: diskCosts, month: sumCosts(diskCosts) };
  const notifyCosts = listNotifyCosts(spec);
  const notify = { items: notifyCosts, month: sumCosts(notifyCosts) };
  const roleCosts = listRoleCosts(spec);
  const roles = { items: roleCosts, month: sumCosts(roleCosts) };
  const items = listControllerCosts(spec);
  const month = sumCosts(items.filter(({ free }) => !free));
  const largestGroupCosts = groups.map(({ atMost, ...group }) => atMost ?? group);
  const types = new Set(Object.values(spec.groups).map(({ instanceType }) => instanceType));
  return {
    groups,
    balancer,
    ...(diskCosts.length > 0 && { disks }),
    ...(notifyCosts.length > 0 && { notify }),
    ...(roleCosts.length > 0 && { roles }),
    controller: { items, month, monthWithoutAllowances: sumCosts(items) },
    month: sumCosts([...groups, balancer, disks, notify, roles, { month }]),
    ...(groups.some(({ atMost }) => atMost !== undefined) && {
      atMost: sumCosts([...largestGroupCosts, balancer, disks, notify, roles, { month }]),
    }),
    cpuCredits: [...types].flatMap((type) => cpuCredits(type) ?? []),
    withoutRootVolume: Object.entries(spec.groups)
      .filter(([, group]) => group.allocation.kind === 'logicalIds' && rootVolumeOfImage(group) === undefined)
      .map(([name]) => name),
  };
}

/** Lists what an idle load balancer costs: the balancer itself, and a public IP address in each zone. */
function listBalancerCosts({ ingress, network }: ClusterSpec, ownPrices: OwnPrices): readonly CostItem[] {
  if (ingress === undefined) return [];
  return [
    costItem('Application Load Balancer', 1, HOURS_A_MONTH * unitPrice('balancer', ownPrices)),
    costItem('public IPv4 address', network.zones, HOURS_A_MONTH * unitPrice('ipv4', ownPrices)),
  ];
}

function listRoleCosts({ roles }: ClusterSpec): readonly CostItem[] {
  return roles === undefined
    ? []
    : [costItem('secret with the token of a role', Object.keys(roles).length, STORAGE_PRICES.secret)];
}

/** Lists what chat notifications cost. Their function, rule and topics are free while there are no messages. */
function listNotifyCosts({ notify }: ClusterSpec): readonly CostItem[] {
  return notify?.chat === undefined ? [] : [costItem('secret of the chat', 1, STORAGE_PRICES.secret)];
}
