import { type BootVolume, findBootProblem, listLaunchingGroups } from '../../../aws/boot/boot-problems.ts';
import { textHash } from '../../../base/text/text-hash.ts';
import { namesToTakeOver } from '../../../cluster/disks/reserved-names.ts';
import { ownEntry, slotOfLogicalId, sortedLogicalIdsOf } from '../../../cluster/groups/groups.ts';
import type { Records } from '../../../cluster/records.ts';
import type { CommittedSpec } from '../../../spec/spec.ts';
import { LaunchRequestError } from './launch-request.ts';

/**
 * Caches why boot scripts can't be rendered, because the controller asks in every round, and rendering takes
 * milliseconds.
 */
const cachedProblems = new Map<string, string | undefined>();
const MAX_CACHED_PROBLEMS = 200;

/** Finds the groups whose next launch request can't be built, and returns the reason by the group's name. */
export function findUnbuildableGroups(committed: CommittedSpec, records: Records): ReadonlyMap<string, string> {
  return new Map(
    listLaunchingGroups(committed.spec).flatMap((group) => {
      const problem = findLaunchRequestProblem(committed, group, records);
      return problem === undefined ? [] : [[group, problem]];
    }),
  );
}

/** Returns the message that `buildLaunchRequest` would throw for one of the group's machines, if there is one. */
export function findLaunchRequestProblem(committed: CommittedSpec, name: string, records: Records): string | undefined {
  const { spec, deployment, images } = committed;
  const group = ownEntry(spec.groups, name);
  const lacks = (what: string) => new LaunchRequestError(name, what).message;
  if (group === undefined) return lacks('declaration');
  if (ownEntry(images, name) === undefined) return lacks('pinned image');
  if (ownEntry(deployment.launchTemplates, name) === undefined) return lacks('launch template');
  const volumeOf = (logicalId: string) => predictNextVolume(records, logicalId);
  const key = textHash(JSON.stringify([spec, deployment, name, sortedLogicalIdsOf(group).map(volumeOf)]));
  if (!cachedProblems.has(key)) {
    if (cachedProblems.size >= MAX_CACHED_PROBLEMS) cachedProblems.clear();
    cachedProblems.set(key, findBootProblem(committed, name, volumeOf));
  }
  return cachedProblems.get(key);
}

/**
 * Predicts the EBS volume of the next machine at a fixed IP address (logical ID), to check its boot script's size. The
 * script for a volume from a snapshot is longer, because it contains the names of all disks.
 */
function predictNextVolume(records: Records, logicalId: string): BootVolume {
  const placement = records.launches.get(slotOfLogicalId(logicalId))?.request.placement;
  const last = placement?.kind === 'interface' ? placement : undefined;
  const isRestored = last?.volumeHistory === 'snapshot' || records.recovery?.snapshots?.[logicalId] !== undefined;
  return {
    ...(last?.volumeId !== undefined && { volumeId: last.volumeId }),
    ...(isRestored && { volumeHistory: 'snapshot', reserved: namesToTakeOver(records) }),
  };
}
