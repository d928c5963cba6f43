import { releaseSnapshotDays } from '../../spec/settings/disks.ts';
import type { ServiceSpec } from '../docker/service-spec.ts';
import type { ClusterFacts } from '../model/plan-input.ts';
import { findUsedDiskId } from '../model/plan-input.ts';
import {
  listWrittenServiceChanges,
  type PlannedSnapshots,
  type StackChange,
  type StackPlan,
} from '../model/stack-plan.ts';
import { isCopyStep, listDeletedFiles } from '../rules/disks/copy-steps.ts';
import { outlineOf, volumesOf } from '../swarm/specs/mounts.ts';
import { releaseStepOf } from './release-steps.ts';

/**
 * Plans snapshots of all the stack's disks if a migration, a release step, a deletion of files or a new image may
 * change the data on any disk.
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
  const describeReason = (change: StackChange): readonly string[] => {
    const { name, verb, spec, differences } = change;
    if (isCopyStep(change)) return listDeletedFiles(spec).length > 0 ? [`${name} deletes files`] : [];
    if (migrations.has(name)) return [`${name} runs`];
    if (releaseStepOf(change) !== undefined) return [`${name} runs its release step`];
    const isNew = verb === 'add' || differences.some(({ kind }) => kind === 'image');
    return isNew && listUsedDisks([spec]).length > 0 ? [`${name} starts its new image`] : [];
  };
  const [before] = written.flatMap(describeReason);
  const volumes = listUsedDisks([...plan.before.services.map(({ Spec }) => Spec), ...written.map(({ spec }) => spec)]);
  if (days === undefined || before === undefined || volumes.length === 0) return undefined;
  const required = listUsedDisks(written.map(({ spec }) => spec).filter((spec) => listDeletedFiles(spec).length > 0));
  return { volumes: volumes.toSorted(), before, days, ...(required.length > 0 && { required }) };
}
