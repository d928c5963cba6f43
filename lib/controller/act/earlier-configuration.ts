import { ownEntry } from '../../cluster/groups/groups.ts';
import type { LastGoodGroup } from '../../cluster/input.ts';
import { chooseFallbackInstanceTypes } from '../../spec/groups/fallback-types.ts';
import type { CommittedSpec, GroupSpec, PinnedImage } from '../../spec/spec.ts';
import { type ActionOutcome, failed } from '../plan/action-outcome.ts';
import type { ActContext } from './context.ts';

/**
 * Returns a machine group's declared settings if `fits` accepts them, or else its last working settings if those fit.
 */
export function findMatchingGroupSpec(
  name: string,
  { committed, lastGoodGroups }: Pick<ActContext, 'committed' | 'lastGoodGroups'>,
  fits: (group: GroupSpec) => boolean,
): GroupSpec | undefined {
  const candidates = [ownEntry(committed.spec.groups, name), lastGoodGroups.get(name)?.spec];
  return candidates.find((group) => group !== undefined && fits(group));
}

/**
 * Returns the cluster's stored settings, with one group of machines configured as in `version`. Fails unless that is
 * the newest version or the last version that worked for the group.
 */
export function committedAtVersion(
  version: number,
  group: string,
  { committed, lastGoodGroups }: Pick<ActContext, 'committed' | 'lastGoodGroups'>,
): CommittedSpec | ActionOutcome {
  if (version === committed.version) return committed;
  const lastGood = lastGoodGroups.get(group);
  const newest = ownEntry(committed.spec.groups, group);
  if (lastGood?.version === version && newest !== undefined) {
    const spec = { ...committed.spec, values: lastGood.values ?? committed.spec.values };
    return withConfiguration({ ...committed, spec }, group, newest, lastGood);
  }
  const message = `version ${version} of group "${group}" is not loaded; the next pass plans again`;
  return failed('NoSuchVersion', message, 'soon');
}

/**
 * Takes the machines' configuration from an earlier version of a group, but keeps the newest size and update policy,
 * because rolling back an AMI must not remove a manager that was added later.
 */
export function withConfiguration(
  committed: CommittedSpec,
  name: string,
  newest: GroupSpec,
  former: Pick<LastGoodGroup, 'spec'> & { readonly image: PinnedImage },
): CommittedSpec {
  const { allocation, update, ami } = newest;
  // Whether an AMI can be updated automatically depends on its source. So if the earlier AMI has another kind of
  // source, the setting `refresh` is taken from the earlier version as well.
  const { refresh } = former.spec.ami.source.kind === ami.source.kind ? update : former.spec.update;
  const { fallbackTypes: _, ...machine } = former.spec;
  const fallbackTypes = chooseFallbackInstanceTypes(former.spec, newest);
  const group = {
    ...machine,
    allocation,
    update: { ...update, refresh },
    ...(fallbackTypes.length > 0 && { fallbackTypes }),
  };
  return {
    ...committed,
    spec: { ...committed.spec, groups: { ...committed.spec.groups, [name]: group } },
    images: { ...committed.images, [name]: former.image },
  };
}
