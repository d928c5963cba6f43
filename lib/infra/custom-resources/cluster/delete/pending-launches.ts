import type { Timestamp } from '../../../../base/time.ts';
import { findUnlistedMachines } from '../../../../cluster/launches/launches.ts';
import { LIMITS } from '../../../../cluster/limits.ts';
import type { LaunchRecord, Records } from '../../../../cluster/records.ts';
import { filterUnreadable } from '../../../../cluster/unreadable.ts';

/**
 * What is needed to tell whether a launched machine may still appear in EC2: the instances that EC2 has listed so far,
 * and when the controller stopped launching.
 */
export interface LaunchContext {
  /** Ids of instances that EC2 has listed, in any state. */
  readonly listed: { has(instanceId: string): boolean };
  /**
   * The last moment at which the controller may have sent a launch request to EC2. It matters for launches whose result
   * was never recorded.
   */
  readonly sentUntil: Timestamp;
  readonly now: Timestamp;
}

/**
 * The places (slots: a fixed IP address, or a group in one zone) for which a launched machine may still appear. EC2
 * lists a machine only some time after its launch, so an empty list doesn't prove that there is none. A machine that is
 * not listed after `LIMITS.unlisted` is gone.
 */
export function pendingLaunches(records: Records, context: LaunchContext): readonly string[] {
  // A launch record that can't be parsed counts as pending, because its launch may have been sent at the last possible
  // moment.
  const unknown = context.now - context.sentUntil < LIMITS.unlisted ? filterUnreadable(records, 'launches') : [];
  const known = [...records.launches.values()].filter((record) => mayShowLate(record, context));
  return [...known.map(({ slot }) => slot), ...unknown.flatMap(({ id }) => id ?? [])];
}

function mayShowLate(record: LaunchRecord, { listed, sentUntil, now }: LaunchContext): boolean {
  if (findUnlistedMachines(record, listed, now).length > 0) return true;
  if (record.state === 'intended') return now - Math.max(record.intendedAt, sentUntil) < LIMITS.unlisted;
  const isYoung = now - (record.launchedAt ?? record.intendedAt) < LIMITS.unlisted;
  return isYoung && record.instanceIds.some((id) => !listed.has(id));
}
