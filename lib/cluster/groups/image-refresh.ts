import type { Milliseconds, Timestamp } from '../../base/time.ts';
import { refreshTime } from '../../spec/groups/update-policy.ts';
import type { Cluster } from '../cluster.ts';
import { wasImageRefused } from '../launches/refused-image.ts';
import { LIMITS } from '../limits.ts';
import { type Group, ownEntry } from './groups.ts';

/** Returns when the group's AMI should be replaced by a newer AMI, or `undefined` if the group never refreshes. */
export function imageExpiry({ committed }: Cluster, { name, spec }: Group): Timestamp | undefined {
  const pinned = ownEntry(committed.images, name);
  const refreshInterval = refreshTime(spec.update);
  return pinned === undefined || refreshInterval === undefined ? undefined : pinned.pinnedAt + refreshInterval;
}

/** True if the controller should check now whether there is a newer AMI for the group. */
export function isRefreshDue(cluster: Cluster, group: Group): boolean {
  const expiry = imageExpiry(cluster, group);
  if (expiry === undefined || cluster.now < expiry) return false;
  return isCheckDue(cluster, group, LIMITS.imageCheck);
}

/** True if the group may refresh its AMI, EC2 has refused to launch that AMI, and the next check is due. */
export function isRefusedImageDue(cluster: Cluster, group: Group): boolean {
  const { records, committed } = cluster;
  if (imageExpiry(cluster, group) === undefined || group.pause !== undefined) return false;
  const imageId = ownEntry(committed.images, group.name)?.imageId ?? '';
  return wasImageRefused(records, group.name, imageId) && isCheckDue(cluster, group, LIMITS.goneImageCheck);
}

/** True if the group may get a newer AMI before its own has expired, in order to test that AMI for another group. */
export function mayRefreshEarly(cluster: Cluster, group: Group): boolean {
  return imageExpiry(cluster, group) !== undefined && isCheckDue(cluster, group, LIMITS.imageCheck);
}

function isCheckDue({ records, now }: Cluster, { name }: Group, interval: Milliseconds): boolean {
  const check = records.imageChecks?.get(name);
  return check === undefined || now - check.at >= interval;
}
