import type { SnapshotRelease } from '../../../aws/ec2/disk-snapshots.ts';
import { takeDiskSnapshot } from '../../../aws/ec2/take-disk-snapshot.ts';
import {
  errorMessage,
  isAwsError,
  isSnapshotRateExceeded,
  isSnapshotTooSoon,
  isThrottle,
  isTransient,
  isUnauthorized,
} from '../../../aws/errors.ts';
import { askForPolicy, type PolicyPlace } from '../../../base/team-policies.ts';
import { formatAge } from '../../../base/text/words.ts';
import { type Milliseconds, SECOND } from '../../../base/time.ts';
import { OperateError } from '../../../operate/errors.ts';
import { loadSpecAndRecords } from '../../../operate/situation.ts';
import { flushDisks } from '../../disks/flush.ts';
import { findUsedDiskId } from '../../model/plan-input.ts';
import type { DeployContext } from '../../model/tools.ts';
import { createLockKeepingWatcher } from '../restore/restore-data.ts';

/** The time that EBS wants between two snapshots of a disk. */
const SNAPSHOT_INTERVAL = 15 * SECOND;

/** The name with which `--skip` lets a migration run without its snapshot. A volume's name would give up its data. */
export const SNAPSHOT_SKIP = 'snapshot';

interface NeededSnapshots {
  readonly volumes: readonly string[];
  readonly release: SnapshotRelease;
  /** Whether the release stops if a snapshot is missing. */
  readonly isRequired: boolean;
  /** How long to wait for required snapshots. */
  readonly timeout: Milliseconds;
  /** Begins to listen for Ctrl-C. */
  interruption(): AbortSignal;
}

/**
 * Takes the snapshots before a known risk, such as a migration, and returns as soon as their point in time is fixed.
 * If AWS refuses a snapshot that is not required, the person only gets a warning.
 * @returns the ids of the snapshots, by volume
 * @throws OperateError `StackRefused` if a required snapshot is missing; `Interrupted`; AWS's error for a missing
 * permission
 */
export async function takeNeededSnapshots(
  deployment: DeployContext,
  needed: NeededSnapshots,
): Promise<ReadonlyMap<string, string>> {
  const { volumes, isRequired } = needed;
  const results: SnapshotResults = { taken: new Map(), refused: new Map(), flushWarnings: new Set() };
  const postponed = await flushAndTake(deployment, needed, results);
  if (postponed.length > 0) await retrySnapshots(deployment, { ...needed, volumes: postponed }, results);

  const { person } = deployment;
  const { taken, refused, flushWarnings } = results;
  for (const volume of volumes.filter((one) => taken.has(one)))
    person.tell({ kind: 'progress', text: `${volume}: took the snapshot ${taken.get(volume)}` });
  const refusals = [...Map.groupBy(volumes, (volume) => refused.get(volume))].flatMap(([why, some]) =>
    why === undefined ? [] : `a snapshot of ${some.join(', ')}: ${why}`,
  );
  const skip = `To deploy without the snapshot, add \`--skip ${SNAPSHOT_SKIP}\` to the command`;
  if (isRequired && results.denial !== undefined) {
    person.tell({ kind: 'warnings', warnings: [`this release changes data, and needs a snapshot first. ${skip}`] });
    throw results.denial;
  }
  if (isRequired && refusals.length > 0) {
    throw new OperateError(
      'StackRefused',
      `this release changes data, and could not be undone without ${refusals.join('; nor without ')}`,
      `Repeat the command once EC2 allows the snapshot. ${skip}.`,
    );
  }
  const warnings = refusals.map((refusal) => `the deployment continues without ${refusal}`);
  person.tell({ kind: 'warnings', warnings: [...warnings, ...flushWarnings] });
  return taken;
}

/** Tries required snapshots again until the timeout, and other snapshots once. */
async function retrySnapshots(deployment: DeployContext, needed: NeededSnapshots, results: SnapshotResults) {
  const { release, isRequired, interruption } = needed;
  const signal = interruption();
  // Even a short timeout allows one more try.
  const timeout = Math.max(needed.timeout, 2 * SNAPSHOT_INTERVAL);
  const watcher = createLockKeepingWatcher(deployment, { stack: release.stack, timeout, signal });
  const limit = isRequired ? `up to ${formatAge(timeout)}` : formatAge(SNAPSHOT_INTERVAL);
  let { volumes } = needed;
  watcher.tell(`${volumes.join(', ')}: waiting ${limit}, until EC2 allows another snapshot`);
  while (volumes.length > 0 && (await watcher.pause(SNAPSHOT_INTERVAL))) {
    volumes = await flushAndTake(deployment, { ...needed, volumes }, results);
    if (!isRequired) break;
  }
  if (signal.aborted) throw new OperateError('Interrupted', 'you interrupted the deployment before its snapshots', '');
}

/** The keys are the names of volumes. */
interface SnapshotResults {
  readonly taken: Map<string, string>;
  readonly refused: Map<string, string>;
  readonly flushWarnings: Set<string>;
  /** The error of a missing permission, which ends a command with the exit code and the advice for permissions. */
  denial?: Error;
}

/** @returns the volumes whose snapshot is worth another try */
async function flushAndTake(
  { operator, region }: DeployContext,
  { volumes, release, isRequired }: NeededSnapshots,
  results: SnapshotResults,
): Promise<readonly string[]> {
  const { taken, refused, flushWarnings } = results;
  const { aws, cluster } = operator;
  const unflushed = await flushDisks(operator, volumes);
  // Reads the volumes' current disks from DynamoDB, because a restore may have given a volume another disk since the
  // plan was made. `flushDisks` has read the same records, but the snapshots must not depend on a flush that may fail.
  const stored = loadSpecAndRecords(operator);
  const postponed: string[] = [];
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
      if (isUnauthorized(error)) results.denial = error;
      const mayPassLater = isSnapshotTooSoon(error) || isThrottle(error) || isTransient(error);
      if (isRequired ? mayPassLater : isSnapshotRateExceeded(error)) postponed.push(volume);
      refused.set(volume, explainSnapshotRefusal(error, { cluster, region }));
    }
  };
  await Promise.all(volumes.map(take));
  for (const [volume, warning] of unflushed) if (taken.has(volume)) flushWarnings.add(warning);
  return postponed;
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
