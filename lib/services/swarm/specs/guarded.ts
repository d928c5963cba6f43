import { isScratch } from '../../compose/mounts/evidence/signs.ts';
import { isCopyAt, markedIn } from '../../compose/mounts/labels.ts';
import { normal } from '../../compose/mounts/paths.ts';
import { mountsOf, type ServiceSpec } from '../../docker/service-spec.ts';

/** Where all that a task writes is data, and ends with it. */
export interface GuardedPaths {
  /** The paths that the Compose file mounts writable, and that have no named volume. */
  readonly roots: readonly string[];
  /** What lines give up. A machine reports it apart, so that it hides nothing beside it. */
  readonly skipped: readonly string[];
}

export const UNGUARDED: GuardedPaths = { roots: [], skipped: [] };

/** @param inFiles what the Compose files add to the labels of the running service */
export function guardedIn(spec: ServiceSpec, inFiles: GuardedPaths = UNGUARDED): GuardedPaths {
  const mounts = mountsOf(spec).map((mount) => ({ ...mount, path: normal(mount.Target ?? '') }));
  const nameless = mounts.filter(
    ({ Type, Source, ReadOnly, path }) =>
      !Source && !ReadOnly && (isCopyAt(spec.Labels, path) || (Type === 'volume' && !isScratch(path))),
  );
  const leftOut = [...markedIn(spec.Labels, 'image'), ...inFiles.roots].filter((root) =>
    mounts.every(({ path }) => path !== root),
  );
  return {
    roots: [...new Set([...nameless.map(({ path }) => path), ...leftOut])],
    skipped: [...new Set([...inFiles.skipped, ...markedIn(spec.Labels, 'skip')])],
  };
}
