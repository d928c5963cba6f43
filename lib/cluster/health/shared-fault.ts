import type { Timestamp } from '../../base/time.ts';
import type { Cluster } from '../cluster.ts';
import { type Group, isLive, isOutdated } from '../groups/groups.ts';
import { LIMITS } from '../limits.ts';
import type { InstanceSeen } from '../seen/observation.ts';
import { SERVICES_UNHEALTHY } from './health.ts';

/**
 * A fault that replacing machines doesn't fix: a new machine's system services are as unhealthy as those of the others.
 */
export interface SharedFault {
  readonly instanceId: string;
  /** When the controller may replace the group's next machine. */
  readonly until: Timestamp;
}

/**
 * Finds a machine with unhealthy services that was launched after the services of another machine in its group had
 * failed. Then something that all these machines need is probably gone, and further replacements won't help.
 */
export function findSharedFault({ records, instancesById }: Cluster, group: Group): SharedFault | undefined {
  let firstFault = Number.POSITIVE_INFINITY;
  let newest: InstanceSeen | undefined;
  for (const { instanceId, symptom, since } of records.suspicions.values()) {
    const instance = instancesById.get(instanceId);
    if (!SERVICES_UNHEALTHY.has(symptom) || instance?.group !== group.name || !isLive(instance)) continue;
    firstFault = Math.min(firstFault, since);
    const isNewer = newest === undefined || instance.launchedAt > newest.launchedAt;
    if (isNewer && !isOutdated({ group, instance })) newest = instance;
  }
  if (newest === undefined || newest.launchedAt <= firstFault) return undefined;
  return { instanceId: newest.id, until: newest.launchedAt + LIMITS.sharedFault };
}

/**
 * Finds the reason not to replace this machine yet: a new machine of its group is just as unhealthy, so another
 * replacement probably won't help. In a group with fixed IP addresses, that new machine is not replaced again until the
 * others have been, because the cause may be its own damaged EBS volume.
 */
export function findFaultKeepingMachine(
  cluster: Cluster,
  { group, instance }: { readonly group: Group; readonly instance: InstanceSeen },
): SharedFault | undefined {
  const fault = findSharedFault(cluster, group);
  if (fault === undefined) return undefined;
  const hadItsTurn = group.spec.allocation.kind !== 'size' && fault.instanceId === instance.id;
  return cluster.now < fault.until || hadItsTurn ? fault : undefined;
}

/** Says why the controller doesn't replace the unhealthy machines, as a clause that fits after "because". */
export function describeSharedFault({ instanceId }: SharedFault): string {
  return `the services of ${instanceId} are unhealthy too, although it is new; something that they need may be gone`;
}
