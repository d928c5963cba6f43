import { isScratch } from '../../compose/mounts/evidence/signs.ts';
import { findMarkedPaths, isCopyAt } from '../../compose/mounts/labels.ts';
import { normalizeMountPath } from '../../compose/mounts/paths.ts';
import { mountsOf, type ServiceSpec } from '../../docker/service-spec.ts';

/** The paths at which everything that a task writes counts as data, and would be lost with the task. */
export interface GuardedPaths {
  /** The paths that the Compose file mounts writable, and that have no named volume. */
  readonly roots: readonly string[];
  /**
   * The paths whose data may be lost, as the Compose file says with lines such as `x-everswarm web:/app/media: skip`. A
   * machine reports the files at these paths separately, so that they can't hide other data in its report.
   */
  readonly skipped: readonly string[];
}

export const UNGUARDED: GuardedPaths = { roots: [], skipped: [] };

/**
 * Finds the paths at which a service's tasks may write data that no named volume keeps.
 * @param inFiles the paths that the Compose files add to those in the service's labels
 */
export function guardedIn(spec: ServiceSpec, inFiles: GuardedPaths = UNGUARDED): GuardedPaths {
  const mounts = mountsOf(spec).map((mount) => ({ ...mount, path: normalizeMountPath(mount.Target ?? '') }));
  const anonymousMounts = mounts.filter(
    ({ Type, Source, ReadOnly, path }) =>
      !Source && !ReadOnly && (isCopyAt(spec.Labels, path) || (Type === 'volume' && !isScratch(path))),
  );
  const unmountedRoots = [...findMarkedPaths(spec.Labels, 'image'), ...inFiles.roots].filter((root) =>
    mounts.every(({ path }) => path !== root),
  );
  return {
    roots: [...new Set([...anonymousMounts.map(({ path }) => path), ...unmountedRoots])],
    skipped: [...new Set([...inFiles.skipped, ...findMarkedPaths(spec.Labels, 'skip')])],
  };
}
