import { STACK_LABEL, VOLUME_LABELS } from '../../../base/names.ts';
import { labelsIn } from '../../compose/labels.ts';
import { isCopyAt } from '../../compose/mounts/labels.ts';
import { normalizeMountPath } from '../../compose/mounts/paths.ts';
import { recoverPathFromVolumeKey, unnamedKey } from '../../compose/mounts/unnamed/names.ts';
import { fieldAt, textOf } from '../../compose/values/tree.ts';
import { MOUNTS, type Mount, mountsOf, type ServiceSpec, shortName, withValue } from '../../docker/service-spec.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';
import type { PlannedService, RuleContext } from '../rule.ts';

/** Returns the name in Docker that a service's anonymous volume gets together with its disk. */
export function nameAnonymousVolume(stack: string, service: string, target: string): string {
  return `${stack}_${unnamedKey(service, target)}`;
}

/** Lists the paths at which a running service's anonymous volumes have got disks. The volumes' names show that. */
export function listAnonymousDiskPaths(
  stack: string,
  { name, current }: Pick<PlannedService, 'name' | 'current'>,
): string[] {
  return outlineOf(current ?? {})
    .mounts.filter(({ kind, volume, target }) => kind === 'disk' && volume === nameAnonymousVolume(stack, name, target))
    .map(({ target }) => target);
}

/** Lists the folders whose kept disks a running service now mounts at other paths. */
export function listOriginalPathsOfMovedDisks(
  stack: string,
  { name, current = {} }: PlannedService,
): readonly string[] {
  return outlineOf(current).mounts.flatMap(({ kind, volume, target }) => {
    const path = kind === 'disk' ? recoverPathFromVolumeKey(name, shortName(volume, stack), [target]) : undefined;
    return path === undefined || path === target ? [] : [path];
  });
}

function isAt(mount: Mount, target: string): boolean {
  return normalizeMountPath(mount.Target ?? '') === target;
}

/**
 * Returns what a service mounts at a path, except for mounts that a disk can replace: an anonymous volume, or a copied
 * folder.
 */
export function findFixedMountAt(
  { name, spec }: PlannedService,
  target: string,
  { results }: RuleContext,
): Mount | undefined {
  const found = mountsOf(spec).find((mount) => isAt(mount, target));
  if (!found?.Source && isCopyAt(spec.Labels, target)) return found?.ReadOnly ? found : undefined;
  // A `tmpfs` with the option `exec` reaches Swarm as an anonymous volume. It is treated as a real mount, because it
  // must not be replaced by a disk.
  const isTmpfsStandIn = results.additions?.some(
    (one) => one.service === name && one.kind === 'mount' && one.target === target,
  );
  return found?.Type === 'volume' && !found.Source && !isTmpfsStandIn ? undefined : found;
}

/**
 * Sorts the mounts as in the running spec, because Swarm replaces a task if only their order changes. The orders can
 * differ, since `volumes keep` adds each mount at the end.
 */
export function sortMountsAsRunning(spec: ServiceSpec, current: ServiceSpec | undefined): ServiceSpec {
  const mounts = mountsOf(spec);
  const ordered = mountsOf(current).flatMap((former) => mounts.filter((one) => one.Target === former.Target));
  return ordered.length === mounts.length ? withValue(spec, MOUNTS, ordered) : spec;
}

/** Mounts named volumes at these paths, in the way that Docker would if the Compose files named them. */
export function withVolumes(
  { name, spec }: Pick<PlannedService, 'name' | 'spec'>,
  targets: readonly string[],
  { stack, tree }: Pick<RuleContext, 'stack' | 'tree'>,
): ServiceSpec {
  return targets.toSorted().reduce((result, target) => {
    const mounts = mountsOf(result);
    const options = mounts.find((one) => isAt(one, target))?.VolumeOptions;
    const declared = labelsIn(fieldAt(tree, 'volumes', unnamedKey(name, target), 'labels'));
    const size = textOf(declared.get(VOLUME_LABELS.size));
    const { key, value } = VOLUME_LABELS.shared;
    const shared = textOf(declared.get(key)) === value && { [key]: value };
    const Labels = { [STACK_LABEL]: stack, ...(size && { [VOLUME_LABELS.size]: size }), ...shared };
    const mount = {
      Type: 'volume',
      Source: nameAnonymousVolume(stack, name, target),
      Target: target,
      VolumeOptions: { ...options, ...(isCopyAt(spec.Labels, target) && { NoCopy: true }), Labels },
    };
    return withValue(result, MOUNTS, [...mounts.filter((one) => !isAt(one, target)), mount]);
  }, spec);
}
