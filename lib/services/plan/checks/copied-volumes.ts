import { type DiskSnapshot, isCurrentBackup, readDiskSnapshots } from '../../../aws/ec2/disk-snapshots.ts';
import { errorMessage } from '../../../aws/errors.ts';
import { TAG } from '../../../base/names.ts';
import { runAfter } from '../../../cluster/disks/backups.ts';
import { OperateError } from '../../../operate/errors.ts';
import { copyRegionOf } from '../../../spec/settings/disk-backup.ts';
import { diskBackupOf } from '../../../spec/settings/disks.ts';
import type { BackupSpec } from '../../../spec/spec.ts';
import type { StackPlanInput } from '../../model/plan-input.ts';
import { attempt, SIDE_WORK_MS } from '../../model/side-work.ts';
import { type StackPlan, writtenServices } from '../../model/stack-plan.ts';
import type { ClusterAccess } from '../../model/tools.ts';
import { volumesWithData } from '../../model/volume-facts.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';

/**
 * Safety 21: a volume gets no empty disk while the Region of `copyTo` has all that is left of its data.
 * @returns a warning if that Region doesn't answer. Its outage stops no deployment, and the copy stays
 * @throws OperateError `OnlyCopyLeft`; AWS's errors
 */
export async function refuseCopiedVolumes(
  access: ClusterAccess,
  plan: StackPlan,
  { cluster, intent, lookups }: StackPlanInput,
): Promise<readonly string[]> {
  const { aws, clock, cluster: name } = access.operator;
  const declared = diskBackupOf(cluster.spec);
  const copyTo = copyRegionOf(declared, access.region);
  if (declared === undefined || copyTo === undefined) return [];
  const disks = writtenServices(plan).flatMap(({ spec = {} }) =>
    outlineOf(spec).mounts.filter(({ kind }) => kind === 'disk'),
  );
  if (disks.length === 0) return [];
  const withData = volumesWithData(await lookups.readVolumes());
  const beginsEmpty = (volume: string): boolean => !withData.has(volume) && !intent.skip.includes(volume);
  const empty = new Set(disks.map(({ volume }) => volume).filter(beginsEmpty));
  if (empty.size === 0) return [];

  const there = await attempt(clock, () => readDiskSnapshots(aws.ec2In(copyTo), name), SIDE_WORK_MS);
  if (there instanceof Error) {
    return [`can't tell whether ${copyTo} has a backup of ${[...empty].join(', ')}: ${errorMessage(there)}`];
  }
  const copies = there.filter((one) => empty.has(one.volume) && isCurrentBackup(one) && one.state === 'completed');
  if (copies.length === 0) return [];
  const here = await readDiskSnapshots(aws.ec2, name);
  const copy = copies.find((one) => !isGivenUp(one, here, declared));
  if (copy !== undefined) throw onlyCopyLeft(copy, copyTo, access);
  return [];
}

/**
 * `volumes delete` marks only the backups in this Region, so the copy's source or a later daily backup must have the mark.
 * The snapshots of a deleted spare disk and of an earlier volume with the name have it, too.
 */
function isGivenUp(copy: DiskSnapshot, here: readonly DiskSnapshot[], declared: BackupSpec): boolean {
  const dailies = here.filter(({ volume, takenIn }) => volume === copy.volume && takenIn !== undefined);
  return dailies.some(({ isRetired, takenAt }) => isRetired && runAfter(takenAt, declared) > copy.takenAt);
}

function onlyCopyLeft({ id, volume }: DiskSnapshot, copyTo: string, { operator, region }: ClusterAccess): OperateError {
  const tags = `{Key=${TAG.cluster},Value=${operator.cluster}},{Key=${TAG.volume},Value=${volume}}`;
  const fetch =
    `aws ec2 copy-snapshot --region ${region} --source-region ${copyTo} --source-snapshot-id ${id} ` +
    `--tag-specifications 'ResourceType=snapshot,Tags=[${tags}]'`;
  const remedy =
    `Fetch the backup with \`${fetch}\`. When it is complete, run \`everswarm volumes restore ${volume}\`. ` +
    `To begin without data, add --skip ${volume}.`;
  return new OperateError(
    'OnlyCopyLeft',
    `${volume} would start empty, but ${copyTo} has a copy of its backup`,
    remedy,
  );
}
