import { machineCount } from '../../spec/groups/groups.ts';
import { refreshTime } from '../../spec/groups/update-policy.ts';
import type { Cluster } from '../cluster.ts';
import { wasImageRefused } from '../launches/refused-image.ts';
import { LIMITS } from '../limits.ts';
import { type Group, ownEntry } from './groups.ts';

/** When the group's image should be replaced by a newer one, in milliseconds since the epoch; `undefined`: never. */
export function imageExpiry({ committed }: Cluster, { name, spec }: Group): number | undefined {
  const pinned = ownEntry(committed.images, name);
  const lasts = refreshTime(spec.update);
  return pinned === undefined || lasts === undefined ? undefined : pinned.pinnedAt + lasts;
}

/** True if the controller should look for a newer image now. */
export function isRefreshDue(cluster: Cluster, group: Group): boolean {
  const expiry = imageExpiry(cluster, group);
  if (expiry === undefined || cluster.now < expiry) return false;
  return isCheckDue(cluster, group, LIMITS.imageCheck);
}

/** True if the group's image may be replaced, and EC2 has refused to launch it since the last check. */
export function isRefusedImageDue(cluster: Cluster, group: Group): boolean {
  const { records, committed } = cluster;
  if (imageExpiry(cluster, group) === undefined || group.pause !== undefined) return false;
  const imageId = ownEntry(committed.images, group.name)?.imageId ?? '';
  return wasImageRefused(records, group.name, imageId) && isCheckDue(cluster, group, LIMITS.goneImageCheck);
}

/** The group that gets a new AMI first: workers before managers. An empty group can't try it, so it is last. */
export function firstToRefresh(groups: readonly Group[]): Group | undefined {
  const filled = groups.filter(({ spec }) => machineCount(spec) > 0);
  return filled.find(({ spec }) => spec.flavor !== 'swarm-manager') ?? filled[0] ?? groups[0];
}

function isCheckDue({ records, now }: Cluster, { name }: Group, pause: number): boolean {
  const check = records.imageChecks?.get(name);
  return check === undefined || now - check.at >= pause;
}
