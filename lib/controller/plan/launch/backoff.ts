import type { Timestamp } from '../../../base/time.ts';
import type { Cluster } from '../../../cluster/cluster.ts';
import { type Group, ownEntry } from '../../../cluster/groups/groups.ts';
import type { HeldRule } from '../../../cluster/held-rules.ts';
import { chooseNextFallback } from '../../../cluster/launches/fallback.ts';
import {
  addLaunchRemedy,
  doesLaunchNeedPerson,
  isTransientLaunchError,
} from '../../../cluster/launches/launch-remedies.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { LaunchRecord } from '../../../cluster/records.ts';
import type { LaunchAction } from '../action.ts';

/**
 * The reasons to postpone a launch after failures, from the mildest to the most severe: a short pause (`backoff`), an
 * error that only a person can fix (`refused`), and a long pause after many failures in a row (`parked`).
 */
const RULES = ['backoff', 'refused', 'parked'] as const satisfies readonly HeldRule[];
type LaunchRule = (typeof RULES)[number];

export interface NotReady {
  readonly ready: false;
  readonly rule: LaunchRule;
  readonly until: Timestamp;
  readonly reason: string;
}

export type NextLaunch = Pick<LaunchAction, 'generation' | 'failures' | 'failedMachines' | 'fallback'>;

export type LaunchReadiness = { readonly ready: true; readonly next: NextLaunch } | NotReady;

/**
 * Says whether a launch for an IP address or zone may be retried after `failures` failures in a row (Safety 9). There
 * is no pause if a person has asked for an attempt, if the AMI that EC2 refused has been replaced since, or if another
 * of the group's `fallbackTypes` is left to try.
 */
export function judgeLaunchReadiness(
  cluster: Cluster,
  group: Group,
  { record, failures }: { readonly record: LaunchRecord; readonly failures: number },
): LaunchReadiness {
  const { records, committed, now } = cluster;
  const fallback = chooseNextFallback(cluster, group, record);
  if (fallback !== undefined)
    return { ready: true, next: { ...buildNextLaunch(record, fallback.search.failures), fallback } };
  const ready = { ready: true, next: buildNextLaunch(record, failures) } as const;
  if (failures === 0 || records.retry?.generations[record.slot] === record.generation) return ready;
  const image = ownEntry(committed.images, record.group);
  if (record.refusedImage === true && record.request.imageId !== image?.imageId) return ready;
  const parked = failures >= LIMITS.failuresToPark;
  const delay = parked ? LIMITS.parked : LIMITS.backoffBase * 2 ** (failures - 1);
  const until = record.intendedAt + delay;
  if (now >= until) return ready;
  const { lastError } = record;
  if (!parked && doesLaunchNeedPerson(lastError))
    return { ready: false, rule: 'refused', until, reason: addLaunchRemedy(lastError) };
  const cause = lastError === undefined ? 'no machine became healthy' : `last error: ${addLaunchRemedy(lastError)}`;
  const least = failures === LIMITS.passingFailures && isTransientLaunchError(lastError) ? 'at least ' : '';
  const failed = `${least}${failures} ${failures === 1 ? 'launch' : 'launches in a row'} failed (${cause})`;
  const remedy = parked ? '; fix the cause, then run "everswarm cluster reconcile" to try again at once' : '';
  const reason = `${failed}; next attempt at ${new Date(until).toISOString()}${remedy}`;
  return { ready: false, rule: parked ? 'parked' : 'backoff', until, reason };
}

/**
 * Chooses which reason to report if a group of machines must postpone its launches in every zone. It takes the least
 * severe of the zones' reasons, because the group can launch again as soon as one zone recovers.
 */
export function mildestRule(zones: readonly NotReady[]): LaunchRule {
  return RULES.find((rule) => zones.some((zone) => zone.rule === rule)) ?? 'parked';
}

function buildNextLaunch(record: LaunchRecord, failures: number): NextLaunch {
  const hadMachine = record.state === 'launched' && record.lastError === undefined;
  const failedMachines = (record.failedMachines ?? 0) + Number(hadMachine);
  return { generation: record.generation + 1, failures, ...(failures > 0 && { failedMachines }) };
}
