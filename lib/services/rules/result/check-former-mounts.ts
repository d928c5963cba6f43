import { findRefusedTargets } from '../../docker/mount-targets.ts';
import { mountsOf, type ServiceSpec } from '../../docker/service-spec.ts';
import type { PlanFindings } from '../findings.ts';
import type { PlannedService } from '../rule.ts';

/**
 * Keeps a rollback from bringing back a mount that Docker refuses. `deploy` refuses such a mount in the Compose files,
 * but a release that an earlier version of Everswarm has stored can have one.
 */
export function checkFormerMounts({ spec, current }: PlannedService): PlanFindings {
  const [refused] = findRefusedMounts(spec);
  // If Docker refuses a mount of the current version too, the rollback stops no working task, so it is allowed.
  if (refused === undefined || findRefusedMounts(current).length > 0) return [];
  const { index, target } = refused;
  const found = 'is a path at which Docker refuses the mount';
  return [
    { kind: 'cannotStart', problem: { path: ['volumes', index], value: target, found, remedy: 'a later release' } },
  ];
}

function findRefusedMounts(spec: ServiceSpec | undefined) {
  return findRefusedTargets(mountsOf(spec).map(({ Target }) => Target ?? ''));
}
