import { checkEngineSettings } from '../engine/check-engines.ts';
import { SpecError } from '../error.ts';
import { withSoftware } from '../flavors/check-flavors.ts';
import type { LoadedFlavor } from '../flavors/located-template.ts';
import { checkSpecSize } from '../serialize.ts';
import { checkDiskSettings } from '../settings/disks.ts';
import { hasRoles } from '../settings/roles.ts';
import type { ClusterSpec, GroupSpec } from '../spec.ts';
import { checkDraft } from './checks.ts';
import { type DraftSpec, readDraft } from './draft.ts';
import type { SpecProblems } from './problems.ts';

/**
 * Validates the parsed content of `swarm.yaml`, and turns it into a `ClusterSpec` with all defaults. An invalid file is
 * refused with all its errors at once (Safety 10), including those that are in `problems` already.
 * @param loaded the user's software folders (flavors) of each group, as they were just read. It is `undefined` for a
 * configuration that the cluster has stored, which must load even if a newer check would refuse it in a file.
 * @throws SpecError
 */
export function validateSpec(
  value: unknown,
  problems: SpecProblems,
  source: string,
  loaded?: ReadonlyMap<string, readonly LoadedFlavor[]>,
): ClusterSpec {
  const draft = readDraft(value, problems);
  checkDraft(draft, problems);
  checkDiskSettings(draft, problems);
  if (loaded !== undefined) checkEngineSettings(draft, problems);
  if (problems.all.length > 0 || draft.cluster === undefined || draft.network === undefined) {
    throw new SpecError(problems.all, source);
  }
  const { cluster, network, registries, values, ingress, volumes, notify, roles, buckets, github } = draft;
  const all = {
    cluster,
    network,
    registries,
    values,
    groups: completeGroups(draft),
    // The optional sections are stored only if declared, so that the stored JSON of clusters without them stays the
    // same.
    ...(ingress && { ingress }),
    ...(volumes && { volumes }),
    ...(notify && { notify }),
    ...(roles && { roles }),
    ...(buckets && { buckets }),
    ...(github && { github }),
  };
  const spec = withSoftware(all, problems, loaded);
  if (loaded !== undefined) checkSpecSize(spec, problems);
  if (problems.all.length > 0) throw new SpecError(problems.all, source);
  return spec;
}

/**
 * Collects the groups that were read without problems, and marks the groups whose machines give the credentials of IAM
 * roles to containers (`servesRoles`).
 */
function completeGroups(draft: DraftSpec): Record<string, GroupSpec> {
  const groups: [string, GroupSpec][] = [];
  for (const group of draft.groups ?? []) {
    if (group.whole === undefined) continue;
    const servesRoles = hasRoles(draft) && group.whole.flavor !== 'vanilla';
    groups.push([group.name, { ...group.whole, ...(servesRoles && { servesRoles }) }]);
  }
  return Object.fromEntries(groups);
}
