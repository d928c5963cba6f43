import { replicasOf } from '../../docker/spec-parts.ts';
import { staysUp } from '../../swarm/specs/check-settings.ts';
import { isScheduled } from '../../swarm/specs/job-template.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';
import { runsSameProgram } from '../../swarm/specs/same-program.ts';
import type { PlanFindings } from '../findings.ts';
import { hasLeftFiles } from '../inventory/owned-disks.ts';
import type { PlannedService } from '../rule.ts';
import { listServicesAfterPlan, type PlannedState } from './planned-state.ts';

/** Objects to a renamed service that would run beside its old self, so that a scheduler would start each job twice. */
export function checkRenamedService({ spec, current }: PlannedService, state: PlannedState): PlanFindings {
  if (current !== undefined) return [];
  const former = listServicesAfterPlan(state).find(
    (one) => hasLeftFiles(one.name, state) && keepsWorking(one, state) && runsSameProgram(one.spec, spec),
  );
  // The checks of the data decide about a service with a disk of its own (Safety 28, 29).
  if (former === undefined || hasOwnDisk(former)) return [];
  const found = `runs the same program as ${former.name}, which is not in the files, so both would do the same work`;
  const remedy = `\`--prune\`, which removes ${former.name} and each other service that is not in the files`;
  return [
    { kind: 'runsTwice', problem: { path: [], found, remedy }, consent: { volume: former.name, when: 'To run both' } },
  ];
}

function keepsWorking({ name, spec }: PlannedService, { before }: PlannedState): boolean {
  return isScheduled(spec) || (staysUp(spec) && replicasOf(spec) !== 0 && before.conditions.get(name) !== 'finished');
}

function hasOwnDisk({ spec }: PlannedService): boolean {
  return outlineOf(spec).mounts.some(({ kind, isShared, isReadOnly }) => kind === 'disk' && !isShared && !isReadOnly);
}
