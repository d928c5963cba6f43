import type { SnapshotRelease } from '../../../aws/ec2/disk-snapshots.ts';
import { takeDiskSnapshot } from '../../../aws/ec2/take-disk-snapshot.ts';
import {
  errorMessage,
  isAwsError,
  isSnapshotRateExceeded,
  isSnapshotTooSoon,
  isUnauthorized,
} from '../../../aws/errors.ts';
import { sleepUntilAborted } from '../../../base/clock.ts';
import { askForPolicy, type PolicyPlace } from '../../../base/team-policies.ts';
import { SECOND } from '../../../base/time.ts';
import { OperateError } from '../../../operate/errors.ts';
import { loadSpecAndRecords } from '../../../operate/situation.ts';
import { flushDisks } from '../../disks/flush.ts';
import { findUsedDiskId } from '../../model/plan-input.ts';
import type { PlannedSnapshots } from '../../model/stack-plan.ts';
import type { DeployContext } from '../../model/tools.ts';

/** The time that EBS wants between two snapshots of a disk. */
const SNAPSHOT_INTERVAL = 15 * SECOND;

interface SnapshotContext extends Pick<DeployContext, 'clock' | 'operator' | 'person' | 'region'> {
  /** Begins to listen for Ctrl-C. */
  interruption(): AbortSignal;
}

/**
 * Takes the snapshots before a known risk, such as a migration, and returns as soon as their point in time is fixed.
 * If AWS refuses a snapshot that is not required, the person only gets a warning.
 * @returns the ids of the snapshots, by volume
 * @throws OperateError `StackRefused` if a required snapshot is missing; `Interrupted`
 */
export async function takeNeededSnapshots(
  context: SnapshotContext,
  { volumes, required = [] }: PlannedSnapshots,
  release: SnapshotRelease,
): Promise<ReadonlyMap<string, string>> {
  const results: SnapshotResults = { taken: new Map(), refused: new Map(), flushWarnings: new Set() };
  const tooSoon = await flushAndTake(context, { volumes, release }, results);
  if (tooSoon.length > 0) {
    await awaitSnapshotInterval(context, tooSoon);
    await flushAndTake(context, { volumes: tooSoon, release }, results);
  }

  const { person } = context;
  const { taken, refused, flushWarnings } = results;
  for (const volume of volumes.filter((one) => taken.has(one)))
    person.tell({ kind: 'progress', text: `${volume}: took the snapshot ${taken.get(volume)}` });
  for (const volume of required.filter((one) => refused.has(one))) {
    const problem = `${volume} needs a snapshot before files are deleted from it: ${refused.get(volume)}`;
    throw new OperateError('StackRefused', problem, '');
  }
  const warnings = [...Map.groupBy(volumes, (volume) => refused.get(volume))].flatMap(([why, some]) =>
    why === undefined ? [] : `the deployment continues without a snapshot of ${some.join(', ')}: ${why}`,
  );
  person.tell({ kind: 'warnings', warnings: [...warnings, ...flushWarnings] });
  return taken;
}

/** The keys are the names of volumes. */
interface SnapshotResults {
  readonly taken: Map<string, string>;
  readonly refused: Map<string, string>;
  readonly flushWarnings: Set<string>;
}

/** @returns the volumes whose previous snapshot is too recent for another one */
async function flushAndTake(
  { operator, region }: SnapshotContext,
  { volumes, release }: { readonly volumes: readonly string[]; readonly release: SnapshotRelease },
  { taken, refused, flushWarnings }: SnapshotResults,
): Promise<readonly string[]> {
  const { aws, cluster } = operator;
  const unflushed = await flushDisks(operator, volumes);
  // Reads the volumes' current disks from DynamoDB, because a restore may have given a volume another disk since the
  // plan was made. `flushDisks` has read the same records, but the snapshots must not depend on a flush that may fail.
  const stored = loadSpecAndRecords(operator);
  const tooSoon: string[] = [];
  const take = async (volume: string): Promise<void> => {
    refused.delete(volume);
    try {
      const id = findUsedDiskId((await stored).records.disks, volume);
      const snapshotId =
        id && (await takeDiskSnapshot(aws.ec2, { cluster, volume, id }, { kind: 'release', ...release }));
      if (snapshotId) taken.set(volume, snapshotId);
      else refused.set(volume, 'it has no disk now');
    } catch (error) {
      if (!isAwsError(error)) throw error;
      if (isSnapshotRateExceeded(error)) tooSoon.push(volume);
      refused.set(volume, explainSnapshotRefusal(error, { cluster, region }));
    }
  };
  await Promise.all(volumes.map(take));
  for (const [volume, warning] of unflushed) if (taken.has(volume)) flushWarnings.add(warning);
  return tooSoon;
}

async function awaitSnapshotInterval({ clock, person, interruption }: SnapshotContext, volumes: readonly string[]) {
  person.tell({ kind: 'progress', text: `${volumes.join(', ')}: waiting 15 s, until EC2 allows another snapshot` });
  const signal = interruption();
  await sleepUntilAborted(clock, SNAPSHOT_INTERVAL, signal);
  if (signal.aborted) throw new OperateError('Interrupted', 'you interrupted the deployment before its snapshots', '');
}

export function explainSnapshotRefusal(error: Error, place: PolicyPlace): string {
  if (isSnapshotTooSoon(error))
    return `EC2 allows a disk one snapshot in 15 s, and five unfinished ones (${error.name})`;
  if (!isUnauthorized(error)) return `${errorMessage(error)} (${error.name})`;
  return (
    `your role doesn't allow ec2:CreateSnapshot with tags. ${askForPolicy('deploy', place)} ` +
    'To deploy without snapshots, write `volumes: { beforeRelease: none }` in swarm.yaml'
  );
}
