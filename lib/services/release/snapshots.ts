import { type SnapshotRelease, takeDiskSnapshot } from '../../aws/ec2/disk-snapshots.ts';
import { errorMessage, isAwsError, isSnapshotTooSoon, isUnauthorized } from '../../aws/errors.ts';
import type { DiskRecord } from '../../cluster/disks/records.ts';
import { loadMemory } from '../../operate/situation.ts';
import { releaseSnapshotDays } from '../../spec/settings/disks.ts';
import { isCopyStep } from '../rules/disks/copy-steps.ts';
import { outlineOf, volumesOf } from '../swarm/specs/mounts.ts';
import type { PlannedSnapshots, PlanOptions, StackChange, StackPlan } from '../model/stack-plan.ts';
import type { ServiceSpec } from '../docker/service-spec.ts';
import type { Deployment } from '../model/tools.ts';
import { releaseStepOf } from '../plan/release-steps.ts';
import { writtenServices } from './next-services.ts';

/**
 * The snapshots that a plan needs: of all the stack's disks, if a migration, a release step or a new image may change
 * the data on one.
 * @param migrations the names of the services that others wait for
 */
export function planSnapshots(
  plan: StackPlan,
  migrations: ReadonlySet<string>,
  { cluster, records }: Pick<PlanOptions, 'cluster'> & { readonly records: DiskRecords },
): PlannedSnapshots | undefined {
  const days = cluster && releaseSnapshotDays(cluster);
  const written = writtenServices(plan);
  const disksOf = (specs: readonly (ServiceSpec | undefined)[]) =>
    volumesOf(specs.flatMap((spec) => (spec === undefined ? [] : outlineOf(spec)))).filter(
      (volume) => usedDisk(records, volume) !== undefined,
    );
  const reasonOf = (change: StackChange): readonly string[] => {
    const { name, verb, spec, differences } = change;
    if (isCopyStep(change)) return [];
    if (migrations.has(name)) return [`${name} runs`];
    if (releaseStepOf(change) !== undefined) return [`${name} runs its release step`];
    const isNew = verb === 'add' || differences.some(({ what }) => what === 'image');
    return isNew && disksOf([spec]).length > 0 ? [`${name} starts its new image`] : [];
  };
  const [before] = written.flatMap(reasonOf);
  const volumes = disksOf([...plan.before.services.map(({ Spec }) => Spec), ...written.map(({ spec }) => spec)]);
  if (days === undefined || before === undefined || volumes.length === 0) return undefined;
  return { volumes: volumes.toSorted(), before, days };
}

export type DiskRecords = ReadonlyMap<string, DiskRecord> | undefined;

/** A disk that was never used has no data. */
function usedDisk(records: DiskRecords, volume: string): string | undefined {
  const record = records?.get(volume);
  return record?.state === 'used' ? record.diskId : undefined;
}

/**
 * Takes the planned snapshots. It returns when their moment is fixed, and only warns if AWS refuses one.
 * @returns their ids, by volume
 */
export async function takeSnapshots(
  { operator, person }: Pick<Deployment, 'operator' | 'person'>,
  { volumes }: PlannedSnapshots,
  release: SnapshotRelease,
): Promise<ReadonlyMap<string, string>> {
  const { aws, cluster } = operator;
  // A restore may have given a volume another disk since the plan.
  const memory = loadMemory(operator);
  const taken = new Map<string, string>();
  const refused = new Map<string, string>();
  const take = async (volume: string): Promise<void> => {
    try {
      const id = usedDisk((await memory).records.disks, volume);
      const made = id && (await takeDiskSnapshot(aws.ec2, { cluster, volume, id }, { kind: 'release', ...release }));
      if (made) taken.set(volume, made);
      else refused.set(volume, 'it has no disk now');
    } catch (error) {
      if (!isAwsError(error)) throw error;
      refused.set(volume, whyRefused(error));
    }
  };
  await Promise.all(volumes.map(take));
  for (const volume of volumes) if (taken.has(volume)) person.tell(`${volume}: took the snapshot ${taken.get(volume)}`);
  const warnings = [...Map.groupBy(volumes, (volume) => refused.get(volume))].flatMap(([why, some]) =>
    why === undefined ? [] : `the deployment continues without a snapshot of ${some.join(', ')}: ${why}`,
  );
  person.tell({ kind: 'warnings', warnings });
  return taken;
}

function whyRefused(error: Error): string {
  if (isSnapshotTooSoon(error))
    return `EC2 allows a disk one snapshot in 15 s, and five unfinished ones (${error.name})`;
  if (!isUnauthorized(error)) return `${errorMessage(error)} (${error.name})`;
  return (
    "your role doesn't allow ec2:CreateSnapshot with tags. `grantDeploy` allows it after the next `cdk deploy`. " +
    'To do without, write `volumes: { beforeRelease: none }` in swarm.yaml'
  );
}
