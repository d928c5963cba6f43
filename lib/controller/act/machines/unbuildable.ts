import { type BootVolume, bootProblem, launchingGroups } from '../../../aws/boot/boot-problems.ts';
import { textHash } from '../../../base/text/text-hash.ts';
import { namesToTakeOver } from '../../../cluster/disks/reserved-names.ts';
import { logicalIdsOf, ownEntry, slotOfLogicalId } from '../../../cluster/groups/groups.ts';
import type { Records } from '../../../cluster/records.ts';
import type { CommittedSpec } from '../../../spec/spec.ts';
import { LaunchRequestError } from './launch-request.ts';

/** Each pass asks again, and it takes milliseconds to render and compress a script. */
const rendered = new Map<string, string | undefined>();
const MOST_RENDERED = 200;

/** Why the launch request for the next machine can't be built, by group. Other groups are missing. */
export function unbuildableGroups(committed: CommittedSpec, records: Records): ReadonlyMap<string, string> {
  return new Map(
    launchingGroups(committed.spec).flatMap((group) => {
      const problem = requestProblem(committed, group, records);
      return problem === undefined ? [] : [[group, problem]];
    }),
  );
}

/** What `launchRequest` would throw for one of the group's machines; `undefined`: nothing. */
export function requestProblem(committed: CommittedSpec, name: string, records: Records): string | undefined {
  const { spec, deployment, images } = committed;
  const group = ownEntry(spec.groups, name);
  const lacks = (what: string) => new LaunchRequestError(name, what).message;
  if (group === undefined) return lacks('declaration');
  if (ownEntry(images, name) === undefined) return lacks('pinned image');
  if (ownEntry(deployment.launchTemplates, name) === undefined) return lacks('launch template');
  const volumeOf = (logicalId: string) => nextVolume(records, logicalId);
  const key = textHash(JSON.stringify([spec, deployment, name, logicalIdsOf(group).map(volumeOf)]));
  if (!rendered.has(key)) {
    if (rendered.size >= MOST_RENDERED) rendered.clear();
    rendered.set(key, bootProblem(committed, name, volumeOf));
  }
  return rendered.get(key);
}

/** The script for a volume from a snapshot is longer, because it has the names of all disks. */
function nextVolume(records: Records, logicalId: string): BootVolume {
  const placement = records.launches.get(slotOfLogicalId(logicalId))?.request.placement;
  const last = placement?.kind === 'interface' ? placement : undefined;
  const isRestored = last?.volumeHistory === 'snapshot' || records.recovery?.snapshots?.[logicalId] !== undefined;
  return {
    ...(last?.volumeId !== undefined && { volumeId: last.volumeId }),
    ...(isRestored && { volumeHistory: 'snapshot', reserved: namesToTakeOver(records) }),
  };
}
