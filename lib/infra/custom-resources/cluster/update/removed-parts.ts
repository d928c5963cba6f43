import { slotOfLogicalId } from '../../../../cluster/groups/groups.ts';
import { declaredLogicalIds, declaredSizes } from '../../../../spec/groups/groups.ts';
import type { ClusterSpec } from '../../../../spec/spec.ts';
import type { LaunchedSlots } from '../stored.ts';

/**
 * What a new `swarm.yaml` no longer declares: the load balancer, and the groups and fixed IP addresses (logical IDs)
 * for which machines were ever launched.
 */
export interface RemovedParts {
  readonly logicalIds: ReadonlySet<string>;
  /** The names of the removed groups that declared a `size`, and no fixed IP addresses. */
  readonly groups: ReadonlySet<string>;
  /** Whether the new `swarm.yaml` removes the load balancer (`ingress`). */
  readonly ingress: boolean;
}

/**
 * Finds the groups, fixed IP addresses (logical IDs) and load balancer that a new `swarm.yaml` no longer declares.
 * @param before the versions that it may replace: the one in CloudFormation's previous template, and the one stored in
 * DynamoDB. They differ if somebody else stored a version in between, or if a request arrives twice.
 */
export function findRemovedClusterParts(
  before: readonly ClusterSpec[],
  after: ClusterSpec,
  launches: LaunchedSlots,
): RemovedParts {
  const declared = new Set(declaredLogicalIds(after).map(({ logicalId }) => logicalId));
  const launched = new Set([...launches.values()].map(({ group }) => group));
  const logicalIds = before
    .flatMap(declaredLogicalIds)
    .map(({ logicalId }) => logicalId)
    .filter((logicalId) => !declared.has(logicalId) && launches.has(slotOfLogicalId(logicalId)));
  const groups = before
    .flatMap(declaredSizes)
    .map(({ group }) => group)
    .filter((group) => !Object.hasOwn(after.groups, group) && launched.has(group));
  const ingress = after.ingress === undefined && before.some((spec) => spec.ingress !== undefined);
  return { logicalIds: new Set(logicalIds), groups: new Set(groups), ingress };
}

/**
 * Finds what `swarm.yaml` has removed if there is no earlier version to compare with: every group or fixed IP address
 * that ever had a machine, and is no longer declared.
 */
export function undeclaredParts(after: ClusterSpec, launches: LaunchedSlots, hadIngress: boolean): RemovedParts {
  const declared = new Set(declaredLogicalIds(after).map(({ logicalId }) => logicalId));
  const groups = [...launches.values()].flatMap(({ group }) => group ?? []);
  return {
    logicalIds: new Set([...launches.keys()].filter((slot) => !slot.includes('/') && !declared.has(slot))),
    groups: new Set(groups.filter((group) => !Object.hasOwn(after.groups, group))),
    ingress: hadIngress && after.ingress === undefined,
  };
}

export function nothingRemoved({ logicalIds, groups, ingress }: RemovedParts): boolean {
  return logicalIds.size + groups.size === 0 && !ingress;
}
