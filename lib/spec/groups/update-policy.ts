import { DAY, HOUR, type Milliseconds } from '../../base/time.ts';
import type { Allocation, AmiChoice, Amount, UpdatePolicy } from '../spec.ts';

/**
 * The default update policy for a group that declares only a number of machines: launch each new machine before the old
 * one is removed, so that no capacity is missing.
 */
const SIZED_GROUP_DEFAULTS: Omit<UpdatePolicy, 'refresh'> = {
  maxUnavailable: { kind: 'count', count: 0 },
  maxSurge: { kind: 'count', count: 1 },
  healthySeconds: 15,
  timeout: 600,
  onFailure: 'pause',
};

/**
 * The default update policy for a group with fixed IP addresses (logical IDs), each of which can have only one machine
 * at a time. `healthySeconds: 30` lets a new manager catch up with the Raft log.
 */
const FIXED_ADDRESS_DEFAULTS: Omit<UpdatePolicy, 'refresh'> = {
  ...SIZED_GROUP_DEFAULTS,
  maxUnavailable: { kind: 'count', count: 1 },
  maxSurge: { kind: 'count', count: 0 },
  healthySeconds: 30,
};

/**
 * Returns the update policy of a group that declares no `update`. It also applies to configurations that a cluster
 * stored before that field existed.
 */
export function defaultUpdate(kind: Allocation['kind'], image: AmiChoice['source']['kind']): UpdatePolicy {
  // Only an SSM parameter can point to a newer AMI, so only then are the machines regularly updated to the newest AMI
  // (`refresh`). A fixed AMI ID never changes.
  return {
    ...(kind === 'logicalIds' ? FIXED_ADDRESS_DEFAULTS : SIZED_GROUP_DEFAULTS),
    refresh: image === 'parameter' ? '30d' : 'never',
  };
}

/**
 * Converts `refresh`, the time after which machines get the newest AMI, from a text such as `30d` to milliseconds.
 * Returns `undefined` for `never`.
 */
export function refreshTime({ refresh }: Pick<UpdatePolicy, 'refresh'>): Milliseconds | undefined {
  if (refresh === 'never') return undefined;
  return Number.parseInt(refresh, 10) * (refresh.endsWith('d') ? DAY : HOUR);
}

/**
 * How many machines of a group may be missing at a time while its machines are replaced, and how many extra machines it
 * may have meanwhile.
 */
export interface RolloutAllowance {
  /** The number of machines that may be missing, from 0 to the group's size. */
  readonly unavailable: number;
  readonly surge: number;
}

/**
 * Converts a policy to numbers of machines for a group of this size. Rounds a percentage of `maxSurge` up and of
 * `maxUnavailable` down. If both are 0 then, it allows one missing machine, because the rollout could never progress
 * otherwise: 25 % of three machines without surge replaces one at a time. An empty group has no machine to miss.
 * Source of the rule: `ResolveFenceposts` in pkg/controller/deployment/util of Kubernetes.
 */
export function computeRolloutAllowance(
  policy: Pick<UpdatePolicy, 'maxUnavailable' | 'maxSurge'>,
  size: number,
): RolloutAllowance {
  const surge = toMachineCount(policy.maxSurge, size, Math.ceil);
  const unavailable = toMachineCount(policy.maxUnavailable, size, Math.floor);
  return { unavailable: Math.min(size, surge === 0 ? Math.max(1, unavailable) : unavailable), surge };
}

function toMachineCount(amount: Amount, size: number, round: (exact: number) => number): number {
  return amount.kind === 'count' ? amount.count : round((amount.percent * size) / 100);
}
