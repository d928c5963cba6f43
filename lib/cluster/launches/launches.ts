import { isLive } from '../groups/groups.ts';
import { LIMITS } from '../limits.ts';
import type { LaunchRecord, Records } from '../records.ts';
import type { InstanceSeen } from '../seen/observation.ts';
import { mayOtherTypeHelp, recordRefusal } from './fallback.ts';
import { countLaunchFailure, isTransientLaunchError } from './launch-remedies.ts';

interface Facts {
  readonly records: Records;
  readonly instancesById: ReadonlyMap<string, InstanceSeen>;
  readonly now: number;
}

/** The outcome of a launch: its record compared with the instances that EC2 lists. */
export type LaunchOutcome =
  | { readonly kind: 'never' }
  /** EC2's answer was never recorded. The controller sends the same request again to learn the outcome. */
  | { readonly kind: 'unfinished'; readonly record: LaunchRecord }
  /** The launch has succeeded, but EC2 does not list all of its instances yet. */
  | {
      readonly kind: 'unseen';
      readonly record: LaunchRecord;
      readonly missing: readonly string[];
      readonly replay: boolean;
    }
  /**
   * The outcome is known, so the next launch may follow: EC2 refused the launch, lists its instances, or has dropped
   * them for good. The record's `lastError` also says why EC2 terminated an instance.
   */
  | { readonly kind: 'settled'; readonly record: LaunchRecord; readonly alive: number; readonly failures: number };

export function judgeLaunchOutcome({ records, instancesById: listed, now }: Facts, slot: string): LaunchOutcome {
  const record = records.launches.get(slot);
  if (record === undefined) return { kind: 'never' };
  if (record.state === 'intended') return { kind: 'unfinished', record };
  if (record.state === 'failed') return { kind: 'settled', record, alive: 0, failures: record.failures };
  const missing = record.instanceIds.filter((id) => !listed.has(id));
  const age = now - (record.launchedAt ?? record.intendedAt);
  if (missing.length > 0 && age < LIMITS.replay) {
    return { kind: 'unseen', record, missing, replay: age >= LIMITS.visibility };
  }
  const alive = record.instanceIds.filter((id) => {
    const instance = listed.get(id);
    return instance !== undefined && isLive(instance);
  }).length;
  const lastError = findLaunchError(record, listed);
  // EC2 may accept a launch, and only then find that it has no capacity.
  if (alive === 0 && record.confirmedAt === undefined && lastError !== undefined && mayOtherTypeHelp(lastError)) {
    const refused = recordRefusal(record, lastError);
    return { kind: 'settled', record: refused, alive, failures: refused.failures };
  }
  const lost = alive < record.instanceIds.length;
  const isTransient = record.instanceIds.every((id) => isTransientLaunchError(listed.get(id)?.ended));
  const counted = lost ? countLaunchFailure(record.failures, isTransient) : record.failures;
  const failures = record.confirmedAt === undefined ? counted : 0;
  return { kind: 'settled', record: { ...record, lastError, search: undefined }, alive, failures };
}

/** Why EC2 refused a launch or ended its machine, e.g. `Client.InternalError: Client error on launch`. */
export function findLaunchError(
  { instanceIds, lastError }: LaunchRecord,
  listed: ReadonlyMap<string, InstanceSeen>,
): string | undefined {
  return lastError ?? instanceIds.map((id) => listed.get(id)?.ended).find((reason) => reason !== undefined);
}

/** Recently launched machines that EC2 omits. They still count, because EC2's answers may be incomplete. */
export function findUnlistedMachines(
  { earlier }: LaunchRecord,
  listed: { has(instanceId: string): boolean },
  now: number,
): readonly string[] {
  return earlier
    .filter(({ launchedAt }) => now - launchedAt < LIMITS.unlisted)
    .flatMap(({ instanceIds }) => instanceIds.filter((id) => !listed.has(id)));
}
