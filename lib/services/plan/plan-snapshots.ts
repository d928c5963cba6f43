import { releaseSnapshotDays } from '../../spec/settings/disks.ts';
import type { ServiceSpec } from '../docker/service-spec.ts';
import type { ClusterFacts } from '../model/plan-input.ts';
import { findUsedDiskId } from '../model/plan-input.ts';
import {
  listWrittenServiceChanges,
  type PlannedSnapshots,
  type StackChange,
  type StackPlan,
  type StartRisk,
} from '../model/stack-plan.ts';
import { isCopyStep, listDeletedFiles } from '../rules/disks/copy-steps.ts';
import { outlineOf, volumesOf } from '../swarm/specs/mounts.ts';
import { releaseStepOf } from './release-steps.ts';

/**
 * Plans snapshots of all the stack's disks if a migration, a release step, a deletion of files or a new image may
 * change the data on any disk. Every new image counts, because many apps migrate their database while they start.
 * @param migrations the names of the services whose completion other services wait for
 */
export function planSnapshots(
  plan: StackPlan,
  migrations: ReadonlySet<string>,
  { spec: clusterSpec, diskRecords }: Pick<ClusterFacts, 'spec' | 'diskRecords'>,
): PlannedSnapshots | undefined {
  const days = releaseSnapshotDays(clusterSpec);
  const written = listWrittenServiceChanges(plan);
  const listUsedDisks = (specs: readonly (ServiceSpec | undefined)[]) =>
    volumesOf(specs.flatMap((spec) => (spec === undefined ? [] : outlineOf(spec)))).filter(
      (volume) => findUsedDiskId(diskRecords, volume) !== undefined,
    );
  const findRisk = (change: StackChange): StartRisk | undefined => {
    const { name, verb, spec, differences } = change;
    if (isCopyStep(change)) return listDeletedFiles(spec).length > 0 ? 'migration' : undefined;
    if (migrations.has(name)) return 'migration';
    if (verb !== 'add' && !differences.some(({ kind }) => kind === 'image')) return undefined;
    return listUsedDisks([spec]).length > 0 ? 'imageWithDisk' : 'image';
  };
  const risks = new Map<string, StartRisk>();
  for (const change of written) {
    const risk = findRisk(change);
    if (risk !== undefined) risks.set(change.name, risk);
  }
  const causes = written.filter((change) => risks.has(change.name) || runsStep(change));
  const migration = causes.find((change) => risks.get(change.name) === 'migration' || runsStep(change));
  const knownCause = migration ?? causes.find((change) => risks.get(change.name) !== 'image');
  const cause = knownCause ?? causes[0];
  const volumes = listUsedDisks([...plan.before.services.map(({ Spec }) => Spec), ...written.map(({ spec }) => spec)]);
  if (days === undefined || cause === undefined || volumes.length === 0) return undefined;
  return {
    volumes: volumes.toSorted(),
    before: describeCause(cause, migrations),
    isRoutine: knownCause === undefined,
    risks,
    days,
    isRequired: migration !== undefined,
  };
}

const runsStep = (change: StackChange): boolean => !isCopyStep(change) && releaseStepOf(change) !== undefined;

function describeCause(change: StackChange, migrations: ReadonlySet<string>): string {
  const { name } = change;
  if (isCopyStep(change)) return `${name} deletes files`;
  if (migrations.has(name)) return `${name} runs`;
  return runsStep(change) ? `${name} runs its release step` : `${name} starts its new image`;
}
