import type { SnapshotRelease } from '../../aws/ec2/disk-snapshots.ts';
import { takeDiskSnapshot } from '../../aws/ec2/take-disk-snapshot.ts';
import { errorMessage, isAwsError, isSnapshotTooSoon, isUnauthorized } from '../../aws/errors.ts';
import { askForPolicy, type PolicyPlace } from '../../base/team-policies.ts';
import { OperateError } from '../../operate/errors.ts';
import { loadSpecAndRecords } from '../../operate/situation.ts';
import { flushDisks } from '../disks/flush.ts';
import { findUsedDiskId } from '../model/plan-input.ts';
import type { PlannedSnapshots } from '../model/stack-plan.ts';
import type { DeployContext } from '../model/tools.ts';

/**
 * Takes the planned snapshots, and returns as soon as their point in time is fixed. If AWS refuses a snapshot that is
 * not required, the person only gets a warning.
 * @returns the ids of the snapshots, by volume
 * @throws OperateError `StackRefused` if a required snapshot is missing
 */
export async function takeSnapshots(
  { operator, person, region }: Pick<DeployContext, 'operator' | 'person' | 'region'>,
  { volumes, required = [] }: PlannedSnapshots,
  release: SnapshotRelease,
): Promise<ReadonlyMap<string, string>> {
  const { aws, cluster } = operator;
  const unflushed = await flushDisks(operator, volumes);
  // Reads the volumes' current disks from DynamoDB, because a restore may have given a volume another disk since the
  // plan was made.
  const stored = loadSpecAndRecords(operator);
  const taken = new Map<string, string>();
  const refused = new Map<string, string>();
  const take = async (volume: string): Promise<void> => {
    try {
      const id = findUsedDiskId((await stored).records.disks, volume);
      const snapshotId =
        id && (await takeDiskSnapshot(aws.ec2, { cluster, volume, id }, { kind: 'release', ...release }));
      if (snapshotId) taken.set(volume, snapshotId);
      else refused.set(volume, 'it has no disk now');
    } catch (error) {
      if (!isAwsError(error)) throw error;
      refused.set(volume, explainRefusal(error, { cluster, region }));
    }
  };
  await Promise.all(volumes.map(take));
  for (const volume of volumes.filter((one) => taken.has(one)))
    person.tell({ kind: 'progress', text: `${volume}: took the snapshot ${taken.get(volume)}` });
  for (const volume of required.filter((one) => refused.has(one))) {
    const problem = `${volume} needs a snapshot before files are deleted from it: ${refused.get(volume)}`;
    throw new OperateError('StackRefused', problem, '');
  }
  const warnings = [...Map.groupBy(volumes, (volume) => refused.get(volume))].flatMap(([why, some]) =>
    why === undefined ? [] : `the deployment continues without a snapshot of ${some.join(', ')}: ${why}`,
  );
  const flushWarnings = new Set([...taken.keys()].flatMap((volume) => unflushed.get(volume) ?? []));
  person.tell({ kind: 'warnings', warnings: [...warnings, ...flushWarnings] });
  return taken;
}

function explainRefusal(error: Error, place: PolicyPlace): string {
  if (isSnapshotTooSoon(error))
    return `EC2 allows a disk one snapshot in 15 s, and five unfinished ones (${error.name})`;
  if (!isUnauthorized(error)) return `${errorMessage(error)} (${error.name})`;
  return (
    `your role doesn't allow ec2:CreateSnapshot with tags. ${askForPolicy('deploy', place)} ` +
    'To deploy without snapshots, write `volumes: { beforeRelease: none }` in swarm.yaml'
  );
}
