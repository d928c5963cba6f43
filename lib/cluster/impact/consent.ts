import { isFreeOfWorkloads, rangeOf } from '../../spec/groups/groups.ts';
import type { Cluster } from '../cluster.ts';
import { isOutdated } from '../groups/groups.ts';
import { findOutageConsent, isOnlyManager } from '../groups/only-manager.ts';
import { hasMachineOrder } from '../groups/replacement.ts';
import { hasFailedAmi } from '../trials/failed-amis.ts';
import type { Disruption, ImpactLoss } from './impact.ts';

/** On whose word a machine is drained, restarted or replaced. That decides which losses count as accepted. */
export type DisruptionCause =
  /** No order has accepted the losses. That includes `cdk deploy` and the dashboard's button, which show none. */
  | 'automatic'
  /** A person has ordered it with a command that shows the losses, or the machine has an AMI that failed its test. */
  | 'confirmed'
  /** A person has added `--force`, EC2 retires the machine, or the only manager returns from a failed AMI. */
  | 'forced';

/** Only `--force` accepts these losses, because `--yes` in an older script must not end the last copy of an image. */
export function needsForce({ kind }: ImpactLoss): boolean {
  return kind === 'missing-image' || kind === 'launch-denied';
}

/** The author's name in the requests (orders) that the controller itself makes for machines. */
const CONTROLLER = 'the controller';

export function classifyDisruption(cluster: Cluster, { instance, kind }: Disruption): DisruptionCause {
  const { records, observation } = cluster;
  const order = records.orders?.get(instance.id);
  if (order === undefined || (order.what === 'drain' && kind !== 'drain')) {
    return hasFailedAmi(cluster, instance) ? 'confirmed' : 'automatic';
  }
  // Whoever has asked to replace a machine that EC2 retires, the controller would have had to make the same request.
  const isRetired = observation.statusChecks?.get(instance.id)?.scheduledEvent !== undefined;
  if (order.isForced === true || (isRetired && order.what === 'replace')) return 'forced';
  if (order.by !== CONTROLLER) return order.isUnreviewed === true ? 'automatic' : 'confirmed';
  const isRemedy = records.startRepairs?.get(instance.id)?.tried?.at === order.at;
  return isRemedy ? 'automatic' : 'forced';
}

/** The losses that no person has accepted. */
export function findUnacceptedLosses(
  cluster: Cluster,
  disruption: Disruption,
  losses: readonly ImpactLoss[],
): readonly ImpactLoss[] {
  switch (classifyDisruption(cluster, disruption)) {
    case 'forced':
      return [];
    case 'confirmed':
      return losses.filter(needsForce);
    case 'automatic':
      return losses.filter(
        (loss) => !wasShown(cluster, disruption, loss) && !isPlannedPause(cluster, disruption, loss),
      );
  }
}

/** True if the command that has changed the cluster's configuration has named this loss before it asked. */
function wasShown({ committed: { confirmed } }: Cluster, { instance }: Disruption, loss: ImpactLoss): boolean {
  if (confirmed?.instanceIds.includes(instance.id) !== true) return false;
  if (loss.kind === 'local-data') return confirmed.volumes.includes(loss.volume);
  return loss.kind === 'no-place' && confirmed.services.includes(loss.service);
}

/** True if visitors only lose their way in until a task runs again, and the configuration asks for this disruption. */
function isPlannedPause(cluster: Cluster, disruption: Disruption, loss: ImpactLoss): boolean {
  if (loss.kind !== 'last-target' && loss.kind !== 'last-proxy') return false;
  const movesWithTask = loss.kind === 'last-proxy' || loss.movesWithTask;
  return hasOutageConsent(cluster, disruption) || (movesWithTask && isDeclaredChange(cluster, disruption));
}

/** True if a person has accepted the outage of this only manager (Safety 2). */
function hasOutageConsent(cluster: Cluster, { instance, kind }: Disruption): boolean {
  const group = cluster.groups.find(({ name }) => name === instance.group);
  if (kind !== 'replace' || group === undefined || !isOnlyManager(group.spec)) return false;
  return findOutageConsent(cluster, { group, instance }) !== undefined;
}

/** False for a repair, for the drain that gives a new AMI tasks, and for a group that shrinks with its load. */
function isDeclaredChange(cluster: Cluster, { instance, kind }: Disruption): boolean {
  if (kind === 'restart' || hasMachineOrder(cluster, instance.id, 'replace')) return false;
  const group = cluster.groups.find(({ name }) => name === instance.group);
  if (group === undefined || cluster.formerIds.includes(instance.logicalId ?? '')) return true;
  if (kind === 'drain') return isFreeOfWorkloads(cluster.committed.spec, group.spec);
  if (isOutdated({ group, instance })) return true;
  const machines = cluster.sizedGroups.find((sized) => sized.group === group)?.live.length ?? 0;
  const isSurplus = cluster.surplus.some((surplus) => surplus.instance.id === instance.id);
  return isSurplus && machines > (rangeOf(group.spec)?.max ?? -1);
}
