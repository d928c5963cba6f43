import { isFreeOfWorkloads, rangeOf } from '../../spec/groups/groups.ts';
import { refreshWindowOf } from '../../spec/settings/disks.ts';
import { minutesLeft } from '../../spec/settings/weekly-window.ts';
import type { Cluster } from '../cluster.ts';
import { type Group, isOutdated } from '../groups/groups.ts';
import { findOutageConsent, isOnlyManager } from '../groups/only-manager.ts';
import { keepsToWindow } from '../groups/refresh-delays.ts';
import { LIMITS } from '../limits.ts';
import type { Disruption, ImpactLoss } from './impact.ts';

/** Who wants to drain, restart or replace a machine. That decides which losses of data or service count as accepted. */
export type DisruptionCause =
  /** A person has requested the operation with `--force`. */
  | 'forced-order'
  | 'order'
  /** A person has requested the operation in the dashboard, whose button can't show what would be lost. */
  | 'unreviewed-order'
  /** The machine can't stay as it is, because EC2 retires it. */
  | 'unavoidable'
  /** The only manager gets its previous AMI back, because the new one has failed its test. */
  | 'failed-ami'
  /**
   * A person has changed the group's configuration or has updated the group to a newer AMI, or the controller had to
   * change the AMI because its publisher has withdrawn the old one.
   */
  | 'new-configuration'
  /**
   * A person has changed `swarm.yaml` so that it has fewer machines, or so that the managers run no services
   * (`workloads: false`).
   */
  | 'declared-removal'
  /** The controller updates the group to a newer AMI by itself. */
  | 'refresh'
  /** Any other decision of the controller: a repair, a drain that gives a new AMI tasks, or a group that shrinks. */
  | 'controller';

const ACCEPTED_BY_ORDER = ['local-data', 'no-place', 'last-target', 'last-proxy'] as const;

/**
 * For each reason to disrupt a machine, the kinds of losses that count as accepted. A command shows these losses in its
 * plan, and the person has confirmed the plan.
 */
const ACCEPTED_LOSSES: Readonly<Record<DisruptionCause, readonly ImpactLoss['kind'][]>> = {
  'forced-order': [...ACCEPTED_BY_ORDER, 'missing-image', 'launch-denied'],
  order: ACCEPTED_BY_ORDER,
  'unreviewed-order': [],
  unavoidable: [...ACCEPTED_BY_ORDER, 'missing-image', 'launch-denied'],
  'failed-ami': [...ACCEPTED_BY_ORDER, 'missing-image'],
  'new-configuration': ['local-data'],
  'declared-removal': ['local-data', 'no-place'],
  refresh: [],
  controller: [],
};

/** The author's name in the requests (orders) that the controller itself makes for machines. */
const CONTROLLER = 'the controller';

export function classifyDisruption(cluster: Cluster, disruption: Disruption): DisruptionCause {
  const { instance, kind } = disruption;
  const group = cluster.groups.find(({ name }) => name === instance.group);
  const requestedCause = findRequestedCause(cluster, disruption);
  if (requestedCause !== undefined) return requestedCause;
  const hasUndeclaredAddress = instance.logicalId !== undefined && cluster.formerIds.includes(instance.logicalId);
  if (group === undefined || hasUndeclaredAddress) return 'declared-removal';
  if (kind === 'restart') return 'controller';
  if (kind === 'drain')
    return isFreeOfWorkloads(cluster.committed.spec, group.spec) ? 'declared-removal' : 'controller';
  if (isOutdated({ group, instance })) return findRolloutCause(cluster, group);
  return isSurplus(cluster, instance.id) && !isShrinkingWithLoad(cluster, group) ? 'declared-removal' : 'controller';
}

/** Caches the IDs of the surplus machines, because a plan may ask about a thousand of them. */
const surplusIds = new WeakMap<Cluster, ReadonlySet<string>>();

function isSurplus(cluster: Cluster, instanceId: string): boolean {
  const ids = surplusIds.get(cluster) ?? new Set(cluster.surplus.map(({ instance }) => instance.id));
  surplusIds.set(cluster, ids);
  return ids.has(instanceId);
}

function findRequestedCause(
  { records, observation }: Cluster,
  { instance, kind }: Disruption,
): DisruptionCause | undefined {
  const order = records.orders?.get(instance.id);
  if (order === undefined || (order.what === 'drain' && kind !== 'drain')) return undefined;
  if (order.isForced === true) return 'forced-order';
  // True if EC2 has scheduled the machine's retirement or another interruption. A request to replace such a machine
  // counts as unavoidable, whoever made it, because the controller would have had to make the same request.
  const isRetired = observation.statusChecks?.get(instance.id)?.scheduledEvent !== undefined;
  if (isRetired && order.what === 'replace') return 'unavoidable';
  if (order.by !== CONTROLLER) return order.isUnreviewed === true ? 'unreviewed-order' : 'order';
  if (order.outageFor !== undefined) return 'failed-ami';
  const isRemedy = records.startRepairs?.get(instance.id)?.tried?.at === order.at;
  return isRemedy ? 'controller' : 'unavoidable';
}

function findRolloutCause({ records }: Cluster, { name, hash }: Group): DisruptionCause {
  const check = records.imageChecks?.get(name);
  return hash !== undefined && check?.refreshedTo === hash ? 'refresh' : 'new-configuration';
}

/** True if the group shrinks because of its load, and not because a person has lowered its maximum size. */
function isShrinkingWithLoad({ sizedGroups }: Cluster, group: Group): boolean {
  const machines = sizedGroups.find((sizedGroup) => sizedGroup.group === group)?.live.length ?? 0;
  return machines <= (rangeOf(group.spec)?.max ?? -1);
}

/** The losses that no person has accepted. */
export function findUnacceptedLosses(
  cluster: Cluster,
  disruption: Disruption,
  losses: readonly ImpactLoss[],
): readonly ImpactLoss[] {
  const cause = classifyDisruption(cluster, disruption);
  const isAccepted = (loss: ImpactLoss) => {
    if (isAcceptedBy(cause, loss.kind)) return true;
    if (loss.kind !== 'last-target' && loss.kind !== 'last-proxy') return false;
    const movesWithTask = loss.kind === 'last-proxy' || loss.movesWithTask;
    return hasOutageConsent(cluster, disruption) || (movesWithTask && acceptsPause(cluster, disruption, cause));
  };
  return losses.filter((loss) => !isAccepted(loss));
}

export function isAcceptedBy(cause: DisruptionCause, kind: ImpactLoss['kind']): boolean {
  return ACCEPTED_LOSSES[cause].includes(kind);
}

/** True if a person has accepted the outage of this only manager (Safety 2). */
function hasOutageConsent(cluster: Cluster, { instance, kind }: Disruption): boolean {
  const group = cluster.groups.find(({ name }) => name === instance.group);
  if (kind !== 'replace' || group === undefined || !isOnlyManager(group.spec)) return false;
  return findOutageConsent(cluster, { group, instance }) !== undefined;
}

function acceptsPause(cluster: Cluster, { instance }: Disruption, cause: DisruptionCause): boolean {
  if (cause !== 'refresh') return cause === 'new-configuration' || cause === 'declared-removal';
  const group = cluster.groups.find(({ name }) => name === instance.group);
  return group !== undefined && isRefreshInWindow(cluster, group);
}

/**
 * True if a group's update to a newer AMI may pause services now, because the weekly maintenance window is open. An
 * update that had to begin in the window may also run to its end after the window.
 */
export function isRefreshInWindow(cluster: Cluster, group: Group): boolean {
  const pinnedAt = cluster.committed.images[group.name]?.pinnedAt ?? cluster.now;
  const hasJustBegun = keepsToWindow(cluster, group) && cluster.now - pinnedAt < LIMITS.refreshAfterWindow;
  return hasJustBegun || isInWindow(cluster);
}

function isInWindow({ committed, now }: Cluster): boolean {
  const window = refreshWindowOf(committed.spec);
  return window === undefined || minutesLeft(window, now) > 0;
}
