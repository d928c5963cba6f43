import { counted } from '../../../base/text/words.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { type Group, slotOfZone } from '../../../cluster/groups/groups.ts';
import type { SizedGroup } from '../../../cluster/groups/sized-groups.ts';
import { findUnlistedMachines, judgeLaunchOutcome } from '../../../cluster/launches/launches.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { LaunchRecord } from '../../../cluster/records.ts';
import type { InstanceSeen } from '../../../cluster/seen/observation.ts';
import { until } from '../../../cluster/waits/wait-kinds.ts';
import type { Draft } from '../draft.ts';
import { keepsFailingOn } from '../failing-actions.ts';
import { formatIds } from '../named.ts';
import { judgeLaunchReadiness, mildestRule, type NextLaunch, type NotReady } from './backoff.ts';

/** Launches missing machines of groups declared by size, and terminates their stopped machines. */
export function fillSizedGroups(cluster: Cluster, draft: Draft): void {
  for (const sized of cluster.sizedGroups) {
    const { group, size, instances, live, leaving } = sized;
    const stopped = instances.filter((candidate) => candidate.state === 'stopped').map((candidate) => candidate.id);
    if (stopped.length > 0) {
      const reason = `${group.name} can't use stopped machines`;
      draft.act({ kind: 'terminate', instanceIds: stopped, reason });
    }
    for (const { id } of live.filter((candidate) => candidate.state === 'pending'))
      draft.wait(until('instanceStarted'), id);
    const expected = planLaunchesWithUnknownOutcome(cluster, draft, sized);
    const missing = size - live.length - expected;
    // Launch no machine while other machines of the group are being removed, unless their removal keeps failing (Safety
    // 37). Even then, a machine that fails to leave counts towards the group's size, so the group doesn't grow beyond
    // it (Safety 1).
    const isShrinking = leaving.some(({ instance }) => !keepsFailingOn(cluster, instance.id));
    if (isShrinking || missing <= 0) continue;
    spreadLaunches(cluster, draft, {
      group,
      beside: live,
      missing,
      why: `${group.name} lacks ${counted(missing, 'machine')}`,
    });
  }
}

/**
 * Repeats launches with an unknown outcome, unless the group would then have more machines than it may have.
 * @returns how many machines these launches may still add to the listed ones
 */
function planLaunchesWithUnknownOutcome(cluster: Cluster, draft: Draft, sized: SizedGroup): number {
  const { group } = sized;
  const vanished = findVanishedMachines(cluster, group);
  if (vanished.length > 0) draft.wait(until('instancesListedAgain', formatIds(vanished)), group.name);
  let expected = vanished.length;
  for (const subnet of cluster.committed.deployment.subnets) {
    const slot = slotOfZone(group.name, subnet.zone);
    const outcome = judgeLaunchOutcome(cluster, slot);
    if (outcome.kind !== 'unfinished' && outcome.kind !== 'unseen') continue;
    const launch = { sized, subnet, slot, record: outcome.record };
    if (outcome.kind === 'unfinished') {
      expected += settleUnfinishedLaunch(cluster, draft, launch, expected);
      continue;
    }
    expected += outcome.missing.length;
    if (outcome.replay) repeatLaunch(draft, launch);
    else draft.wait(until('launchListed', formatIds(outcome.missing)), group.name);
  }
  return expected;
}

/** The last launch of a group in one zone, whose machines EC2 may not all list yet. */
interface UnsettledLaunch {
  readonly sized: SizedGroup;
  readonly subnet: { readonly id: string; readonly zone: string };
  readonly slot: string;
  readonly record: LaunchRecord;
}

/**
 * Repeats a launch request to which EC2's answer was lost, or cancels the launch if its machines would make the group
 * too large.
 * @param expected how many machines of the group's other launches EC2 may still add to its list
 * @returns how many machines of this launch EC2 may still add to its list
 */
function settleUnfinishedLaunch(cluster: Cluster, draft: Draft, launch: UnsettledLaunch, expected: number): number {
  const { subnet, slot, record } = launch;
  const { group, live, ceiling } = launch.sized;
  // EC2 may have had capacity for only a part of the launch. Once it lists some machines, no others follow.
  const isListed = live.some(({ zone, generation }) => zone === subnet.zone && generation === record.generation);
  const outstanding = isListed ? 0 : record.count;
  if (outstanding === 0 || live.length + expected + outstanding <= ceiling) {
    repeatLaunch(draft, launch);
    return outstanding;
  }
  // EC2 lists new machines with a delay. So don't cancel a recent launch yet, and count its machines as if they exist.
  if (cluster.now - record.intendedAt < LIMITS.visibility) {
    draft.wait(until('launchOutcomeKnown'), group.name);
    return outstanding;
  }
  const name = `launch ${record.generation} in ${subnet.zone}`;
  const reason = `EC2 lists no machine of ${name}, and ${group.name} needs at most ${ceiling} now`;
  draft.act({ kind: 'abandonLaunch', slot, generation: record.generation, reason });
  return 0;
}

function repeatLaunch(draft: Draft, { sized: { group }, subnet, slot, record }: UnsettledLaunch): void {
  draft.act({
    kind: 'launch',
    slot,
    group: group.name,
    generation: record.generation,
    replay: true,
    version: group.version,
    failures: record.failures,
    order: { kind: 'subnet', zone: subnet.zone, subnetId: subnet.id, count: record.count },
    reason: `a launch for ${group.name} in ${subnet.zone} has begun, and EC2's answer is not stored yet`,
  });
}

/** True if EC2 may still list more machines of the group's launches. */
export function isUnsettled(cluster: Cluster, group: Group): boolean {
  if (findVanishedMachines(cluster, group).length > 0) return true;
  return cluster.committed.deployment.subnets.some(({ zone }) => {
    const { kind } = judgeLaunchOutcome(cluster, slotOfZone(group.name, zone));
    return kind === 'unfinished' || kind === 'unseen';
  });
}

/** Machines of earlier launches that EC2 listed before but omits now. */
function findVanishedMachines({ committed, records, instancesById, now }: Cluster, { name }: Group): readonly string[] {
  return committed.deployment.subnets.flatMap(({ zone }) => {
    const record = records.launches.get(slotOfZone(name, zone));
    return record === undefined ? [] : findUnlistedMachines(record, instancesById, now);
  });
}

interface MissingMachines {
  readonly group: Group;
  readonly missing: number;
  /**
   * The group's existing machines that will stay. Each new machine is launched in the zone that has the fewest of these
   * machines.
   */
  readonly beside: readonly InstanceSeen[];
  readonly why: string;
}

interface ZonePlan {
  readonly zone: string;
  readonly subnetId: string;
  readonly next: NextLaunch;
  /** How many of the group's existing machines are in this zone and will stay. */
  readonly have: number;
  /** How many machines the plan launches in the zone. */
  launch: number;
}

/** Spreads the missing machines over the zones that can launch now, the emptiest zone first. */
export function spreadLaunches(cluster: Cluster, draft: Draft, missingMachines: MissingMachines): void {
  const { group, missing, why } = missingMachines;
  const { zones, refused } = classifyZonesForLaunch(cluster, draft, missingMachines);
  if (zones.length === 0) {
    holdForRefusedZones(draft, missingMachines, refused);
    return;
  }
  for (let left = missing; left > 0; left -= 1) {
    const open = zones.filter((zone) => zone.launch < LIMITS.batch);
    if (open.length === 0) break;
    const emptiest = open.reduce((best, zone) => (zone.have + zone.launch < best.have + best.launch ? zone : best));
    emptiest.launch += 1;
  }
  for (const zone of zones.filter((candidate) => candidate.launch > 0)) {
    draft.act({
      kind: 'launch',
      slot: slotOfZone(group.name, zone.zone),
      group: group.name,
      ...zone.next,
      replay: false,
      version: group.version,
      order: { kind: 'subnet', zone: zone.zone, subnetId: zone.subnetId, count: zone.launch },
      reason: why,
    });
  }
}

type RefusedZone = NotReady & { readonly zone: string };

/** Finds the zones that can launch now, and those that must wait after failed launches. Other zones are left out. */
function classifyZonesForLaunch(cluster: Cluster, draft: Draft, { group, beside }: MissingMachines) {
  const zones: ZonePlan[] = [];
  const refused: RefusedZone[] = [];
  const outages = new Set(cluster.observation.outages?.map(({ zone }) => zone));
  for (const subnet of cluster.committed.deployment.subnets) {
    const slot = slotOfZone(group.name, subnet.zone);
    if (draft.scope.untouched.has(slot)) continue;
    const outcome = judgeLaunchOutcome(cluster, slot);
    if (outcome.kind === 'unfinished' || outcome.kind === 'unseen' || outages.has(subnet.zone)) continue;
    const have = beside.filter((candidate) => candidate.zone === subnet.zone).length;
    const base = { zone: subnet.zone, subnetId: subnet.id, have, launch: 0 };
    if (outcome.kind === 'never') {
      zones.push({ ...base, next: { generation: 1, failures: 0 } });
      continue;
    }
    const readiness = judgeLaunchReadiness(cluster, group, outcome);
    if (readiness.ready) zones.push({ ...base, next: readiness.next });
    else refused.push({ ...readiness, zone: subnet.zone });
  }
  return { zones, refused };
}

function holdForRefusedZones(draft: Draft, { group, missing }: MissingMachines, refused: readonly RefusedZone[]): void {
  if (refused.length === 0) return;
  const nextAttemptAt = Math.min(...refused.map((zone) => zone.until));
  const reasons = [...Map.groupBy(refused, ({ reason }) => reason)]
    .map(([reason, alike]) => `${alike.map(({ zone }) => zone).join(', ')}: ${reason}`)
    .join('; ');
  draft.hold(mildestRule(refused), group.name, `${counted(missing, 'machine')} missing; ${reasons}`, nextAttemptAt);
}
