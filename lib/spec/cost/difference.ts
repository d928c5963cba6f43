import { isDeepStrictEqual } from 'node:util';
import { machineCount, maxMachineCount } from '../groups/groups.ts';
import { backupOf } from '../settings/backup.ts';
import type { ClusterSpec } from '../spec.ts';
import { estimateCost } from './estimate.ts';
import { rootVolumeOfImage } from './machine-items.ts';
import type { OwnPrices } from './prices.ts';

/** What a cluster costs before and after a change, in US dollars a month. */
export interface CostDifference {
  readonly before: number;
  readonly after: number;
  /**
   * The monthly cost after the change, if all groups grow to their maximum size. `undefined` if all groups have fixed
   * sizes.
   */
  readonly atMost: number | undefined;
}

/**
 * Compares what a cluster costs a month with two versions of `swarm.yaml`.
 * @returns `undefined` if both versions cost the same
 * @throws UnknownPriceError, but only if the change affects something that has a price
 */
export function costDifference(from: ClusterSpec, to: ClusterSpec, ownPrices: OwnPrices): CostDifference | undefined {
  if (isDeepStrictEqual(pickPricedSettings(from), pickPricedSettings(to))) return undefined;
  const [before, after] = [estimateCost(withComparableImages(from, to), ownPrices), estimateCost(to, ownPrices)];
  if (before.month === after.month && before.atMost === after.atMost) return undefined;
  return { before: before.month, after: after.month, atMost: after.atMost };
}

/**
 * Returns the old spec, in which a group has its new AMI if either of its AMIs is the user's own. The estimate can't
 * price the root volume of such an AMI, so only one of the two estimates would otherwise include that volume.
 */
function withComparableImages(from: ClusterSpec, to: ClusterSpec): ClusterSpec {
  const groups = Object.entries(from.groups).map(([name, group]) => {
    const next = to.groups[name] ?? group;
    const isComparable = [group, next].every((one) => rootVolumeOfImage(one) !== undefined);
    return [name, isComparable ? group : { ...group, ami: next.ami }] as const;
  });
  return { ...from, groups: Object.fromEntries(groups) };
}

/** Picks the settings of `swarm.yaml` that affect the cluster's cost, so that two versions can be compared. */
function pickPricedSettings({ groups, ingress, network }: ClusterSpec) {
  const machines = Object.values(groups).map((group) => {
    const { instanceType, volume, ami, allocation } = group;
    const backup = backupOf(group);
    return {
      instanceType,
      volume,
      ami,
      backup,
      kind: allocation.kind,
      count: machineCount(group),
      most: maxMachineCount(group),
    };
  });
  return { machines, balancerZones: ingress === undefined ? 0 : network.zones };
}
