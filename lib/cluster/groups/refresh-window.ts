/** Says when the controller's own update to a newer AMI (a refresh) may begin, continue and wait (Safety 24). */

import { DAY, MINUTE, SECOND } from '../../base/time.ts';
import { machineCount } from '../../spec/groups/groups.ts';
import { refreshWindowOf } from '../../spec/settings/disks.ts';
import { minutesLeft } from '../../spec/settings/weekly-window.ts';
import type { Cluster } from '../cluster.ts';
import { machineNameOf } from '../machine.ts';
import type { InstanceSeen } from '../seen/observation.ts';
import type { Group } from './groups.ts';
import { isOutdated } from './groups.ts';
import { isReplacementUrgent } from './replacement.ts';

/** A generous estimate of how long replacing one machine takes, including the drain, the boot and `healthySeconds`. */
const MINUTES_PER_REPLACEMENT = 10;
/** A refresh that has launched no machine for this long, besides the group's own time limits, has come to a stop. */
const MAX_GAP = 30 * MINUTE;
/** The first window of a refresh is over after this long, and the second has not opened yet. */
const FIRST_WEEK = 6 * DAY;

/** True if the group's rollout is one that the controller has begun by itself, and that no person has changed since. */
export function isAutomaticRefresh(
  { records, committed }: Pick<Cluster, 'records' | 'committed'>,
  { name, hash, rollout }: Group,
): boolean {
  if (hash === undefined || rollout.good?.hash === hash) return false;
  return records.imageChecks?.get(name)?.refreshedTo === hash || committed.images[name]?.automaticFor === hash;
}

/** True if nothing but the controller's own refresh asks for this machine's replacement. */
export function isRefreshedAutomatically(cluster: Cluster, instance: InstanceSeen): boolean {
  const group = cluster.groups.find(({ name }) => name === instance.group);
  if (group === undefined || !isAutomaticRefresh(cluster, group) || !isOutdated({ group, instance })) return false;
  if (cluster.committed.confirmed?.instanceIds.includes(instance.id)) return false;
  return !isReplacementUrgent(cluster, instance) && cluster.machines.some((machine) => machine.instance === instance);
}

/** True if a refresh must not begin now. All machines must fit into the window, or its first half must not be over. */
export function awaitsWindow(cluster: Cluster, group: Group): boolean {
  return !hasTimeFor(cluster, Math.max(2, machineCount(group.spec)));
}

/** True if the rest of the window is long enough to replace this many machines. */
export function hasTimeFor({ committed, now }: Cluster, replacements: number): boolean {
  const window = refreshWindowOf(committed.spec);
  if (window === undefined) return true;
  return minutesLeft(window, now) >= Math.min(window.minutes / 2, MINUTES_PER_REPLACEMENT * replacements);
}

/** True if a refresh may begin to replace a machine whose services pause, because the pause ends inside the window. */
export function hasTimeForPause(cluster: Cluster): boolean {
  return hasTimeFor(cluster, 1);
}

/** True if the leader can hand over a little later, wait for `healthySeconds`, and still be replaced in this window. */
export function hasTimeBeforeHandOver(cluster: Cluster, leader: InstanceSeen): boolean {
  const healthySeconds = cluster.groups.find(({ name }) => name === leader.group)?.spec.update.healthySeconds ?? 0;
  return hasTimeFor(cluster, 1.5 + (healthySeconds * SECOND) / (MINUTES_PER_REPLACEMENT * MINUTE));
}

export function isWindowOpen({ committed, now }: Cluster, at = now): boolean {
  const window = refreshWindowOf(committed.spec);
  return window === undefined || minutesLeft(window, at) > 0;
}

/** True inside the window, and afterwards for as long as the group's refresh launches one machine after the other. */
export function mayRefreshContinue(cluster: Cluster, { name, hash, spec }: Group): boolean {
  if (isWindowOpen(cluster)) return true;
  const maxGap = MAX_GAP + (spec.update.timeout + spec.update.healthySeconds) * SECOND;
  const refreshed = cluster.instances.filter(({ group, configHash }) => group === name && configHash === hash);
  let later = cluster.now;
  for (const launchedAt of refreshed.map((instance) => instance.launchedAt).sort((a, b) => b - a)) {
    if (later - launchedAt > maxGap) return false;
    if (isWindowOpen(cluster, launchedAt)) return true;
    later = launchedAt;
  }
  return false;
}

/** True while the window leaves time to wait, and to replace all outdated machines afterwards. */
export function hasTimeToWait(cluster: Cluster): boolean {
  return hasTimeFor(cluster, cluster.machines.filter(isOutdated).length + 1);
}

/**
 * True if long work may still postpone this machine to the next window. The week counts from when the machine first
 * became outdated, because each newer AMI would otherwise postpone the machine again.
 */
export function mayPostponeRefresh({ committed, now }: Cluster, { group = '', launchedAt }: InstanceSeen): boolean {
  const { pinnedAt = 0, unfinishedPins = [] } = committed.images[group] ?? {};
  const outdatedSince = unfinishedPins.find((at) => at > launchedAt) ?? pinnedAt;
  return now - outdatedSince < FIRST_WEEK;
}

/** The holds under which a working machine stays until a person acts. */
export function isKeptForPerson({ rule }: { readonly rule: string }): boolean {
  return rule === 'impact' || rule === 'outage-checks';
}

/** True if this hold keeps a machine from getting its security update. The only manager's hold names its group. */
export function holdsRefresh(cluster: Cluster, hold: { readonly rule: string; readonly subject: string }): boolean {
  if (!isKeptForPerson(hold)) return false;
  const held = cluster.machines.filter((machine) =>
    [machineNameOf(machine), machine.group.name].includes(hold.subject),
  );
  return held.some((machine) => isOutdated(machine) && isAutomaticRefresh(cluster, machine.group));
}
