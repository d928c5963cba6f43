import type { Cluster } from '../../../cluster/cluster.ts';
import { type Group, isLive, slotOfLogicalId, sortedLogicalIdsOf } from '../../../cluster/groups/groups.ts';
import { waitsForOtherVolume } from '../../../cluster/groups/logical-ids.ts';
import { findAnswer } from '../../../cluster/health/health.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { SwarmNode } from '../../../cluster/seen/observation.ts';
import { findAttachment, keepNewestVolumes } from '../../../cluster/state-volumes/attachment.ts';
import { isMemberOf } from '../../../cluster/swarm/node-owner.ts';
import { isHealthyVoter } from '../../../cluster/swarm/swarm-view.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { Draft } from '../draft.ts';
import { formatIds, formatIdsWithVerb } from '../named.ts';
import type { LogicalIdOfGroup } from './logical-ids.ts';

interface WithoutStateVolume extends LogicalIdOfGroup {
  readonly zone: string;
  /** True if the machine's EBS volume exists, but holds Swarm state that must never come back. */
  readonly stale: boolean;
}

/**
 * Creates a new EBS volume for Docker's data of the machine at a fixed IP address (logical ID), if its volume is lost
 * or tagged as stale. The machine then joins the Swarm as a new member. These checks come first:
 * - The volume must stay missing for a while, because EC2 may omit a volume from one answer.
 * - No other volume may be missing, unless a rebuild of the Swarm has discarded it, because several missing volumes
 * suggest an error of ours.
 * - For a manager, the Swarm needs a quorum and healthy other managers, which have its state. Without a quorum, a
 * person must decide.
 * Safety 14: a blank volume never takes the place of state that the other managers lack.
 */
export function planLostStateVolume(cluster: Cluster, draft: Draft, target: WithoutStateVolume): void {
  const { logicalId, zone, stale, group } = target;
  const record = cluster.records.launches.get(slotOfLogicalId(logicalId));
  if (record === undefined && !stale) {
    const reason =
      'EC2 lists no volume with its tags. Restore the tags; if the volume was deleted, declare another address instead';
    draft.hold('attachment', logicalId, reason);
    return;
  }
  const lostVolumeId = record?.request.placement.kind === 'interface' ? record.request.placement.volumeId : undefined;
  const name = lostVolumeId ?? 'the volume';
  const isGivenUp = stale || cluster.records.missingVolumes.get(logicalId)?.givenUp === true;
  if (!isGivenUp && !isLostForSure(cluster, draft, { logicalId, name })) return;
  if (group.spec.flavor === 'vanilla' && !haveAnswered(cluster, draft, target)) return;
  const refusal = whyNotReplaced(cluster, target);
  if (refusal !== undefined) {
    draft.hold('volume-lost', logicalId, `${name} is ${stale ? 'tagged as stale' : 'lost'}, and ${refusal}`);
    return;
  }
  const cause = isGivenUp
    ? { lostVolumeId: undefined, reason: `a recovery has given up the former state of ${logicalId}` }
    : { lostVolumeId, reason: `${name} of ${logicalId} is lost` };
  const token = buildClientToken(cluster, logicalId, lostVolumeId);
  draft.act({ kind: 'createVolume', logicalId, group: group.name, zone, token, ...cause });
}

/**
 * Builds EC2's client token for a new volume. It differs only from loss to loss, so EC2 creates one volume for each.
 */
function buildClientToken({ records, volumes }: Cluster, logicalId: string, lostVolumeId = ''): string {
  const generation = records.launches.get(slotOfLogicalId(logicalId))?.generation;
  const [former] = keepNewestVolumes(volumes.filter((volume) => volume.logicalId === logicalId));
  return `${logicalId}/${lostVolumeId}/${generation ?? former?.id ?? ''}`;
}

function isLostForSure(
  cluster: Cluster,
  draft: Draft,
  { logicalId, name }: { readonly logicalId: string; readonly name: string },
): boolean {
  const missing = cluster.records.missingVolumes.get(logicalId);
  if (missing === undefined) {
    const reason = `EC2 does not list ${name} of ${logicalId}`;
    draft.act({ kind: 'recordMissingVolume', missing: { logicalId, since: cluster.now }, reason });
    return false;
  }
  if (hasLostStateVolume(cluster, logicalId)) return true;
  const due = missing.since + LIMITS.volumeLost;
  const reason = `EC2 does not list ${name}; checking again before it counts as lost`;
  draft.hold('volume-lost', logicalId, reason, due);
  return false;
}

/** True if EC2 has not listed the volume for so long that it counts as lost. */
function hasLostStateVolume({ records, now }: Cluster, logicalId: string): boolean {
  const missing = records.missingVolumes.get(logicalId);
  return missing !== undefined && now >= missing.since + LIMITS.volumeLost;
}

/** Says why a machine gets no new EBS volume now, as a clause that fits after "its volume is lost, and". */
function whyNotReplaced(cluster: Cluster, { group, logicalId, stale }: WithoutStateVolume): string | undefined {
  const { groups, swarm, records } = cluster;
  const isGivenUp = (id: string) => records.missingVolumes.get(id)?.givenUp === true;
  const addressesWithoutVolume = groups
    .flatMap(({ spec }) => sortedLogicalIdsOf(spec))
    .filter((id) => {
      const attachment = findAttachment(cluster, id);
      return typeof attachment !== 'string' && attachment.volume === undefined && !attachment.stale && !isGivenUp(id);
    });
  if (!stale && !isGivenUp(logicalId) && addressesWithoutVolume.length > 1) {
    const others = addressesWithoutVolume.filter((id) => id !== logicalId);
    const otherVolumes =
      others.length === 1 ? `the volume of ${formatIds(others)} is` : `the volumes of ${formatIds(others)} are`;
    return `${otherVolumes} missing too; check that the volumes exist and have their tags, or run "npx cdk deploy"`;
  }
  if (group.spec.flavor === 'vanilla') return describeUnhealthyMembers(cluster, group, logicalId);
  if (group.spec.flavor !== 'swarm-manager') return undefined;
  if (cluster.quorum.kind === 'unknown') return 'the quorum is unknown until the other managers answer';
  if (swarm.kind !== 'quorum') {
    return 'the Swarm has no quorum; bring another manager back, or run "everswarm rescue recover" to keep the newest state';
  }
  // True for the old node of a manager whose EBS volume a rebuild of the Swarm has discarded. Such a node doesn't count
  // as an unhealthy manager, or two such managers would wait for each other before either gets a new volume.
  const isLeftOver = (node: SwarmNode) =>
    sortedLogicalIdsOf(group.spec).some((id) => isMemberOf(node, id) && hasGivenUpState(cluster, id));
  const unhealthy = swarm.voters.filter(
    (node) => !isMemberOf(node, logicalId) && !isHealthyVoter(node) && !isLeftOver(node),
  );
  if (unhealthy.length === 0) return undefined;
  return `${formatIdsWithVerb(unhealthy.map(({ id }) => id))} unhealthy; the controller repairs other managers first`;
}

/** True if the Swarm state of the machine at this fixed IP address was given up, and it has no new EBS volume yet. */
function hasGivenUpState(cluster: Cluster, logicalId: string): boolean {
  const attachment = findAttachment(cluster, logicalId);
  if (typeof attachment === 'string' || attachment.volume !== undefined) return false;
  return attachment.stale || cluster.records.missingVolumes.get(logicalId)?.givenUp === true;
}

/**
 * Asks the group's other machines for their state, because their known health may be minutes old, and a new volume
 * can't be taken back.
 * @returns true once the controller has asked all of them
 */
function haveAnswered(cluster: Cluster, draft: Draft, { group, logicalId }: WithoutStateVolume): boolean {
  const others = cluster.machines.filter((candidate) => candidate.group === group && candidate.logicalId !== logicalId);
  const unasked = others.filter(({ instance }) => findAnswer(cluster, instance) === undefined);
  for (const { instance } of unasked) draft.ask(instance.id);
  if (unasked.length > 0) draft.wait(until('membersAnswered'), logicalId);
  return unasked.length === 0;
}

/**
 * Says why a machine outside the Swarm gets no new, empty EBS volume yet: other machines of its group are unhealthy.
 * Software such as etcd keeps copies of its data on them, and an empty member could outvote those copies if another
 * member is missing too. Returns `undefined` if all others are healthy.
 */
function describeUnhealthyMembers(cluster: Cluster, group: Group, logicalId: string): string | undefined {
  const healthy = new Set(
    cluster.machines.flatMap((candidate) =>
      cluster.healthy.has(candidate.instance.id) ? (candidate.logicalId ?? []) : [],
    ),
  );
  const unhealthy = sortedLogicalIdsOf(group.spec).filter((id) => id !== logicalId && !healthy.has(id));
  if (unhealthy.length === 0) return undefined;
  return `${formatIdsWithVerb(unhealthy)} unhealthy too; a new volume is safe only beside healthy members`;
}

/**
 * True if the EBS volume for this fixed IP address is lost and no machine there uses one. Such a manager can't vote.
 */
export function isWithoutStateVolume(cluster: Cluster, logicalId: string): boolean {
  if (hasLostStateVolume(cluster, logicalId)) return true;
  const attachment = findAttachment(cluster, logicalId);
  if (typeof attachment === 'string' || attachment.volume === undefined) return false;
  const { volume } = attachment;
  const machines = cluster.observation.instances.filter(
    (candidate) => candidate.logicalId === logicalId && isLive(candidate),
  );
  return machines.length > 0 && machines.every((machine) => waitsForOtherVolume(cluster, machine, volume));
}
