import { errorMessage } from '../../../aws/errors.ts';
import { TAG } from '../../../base/names.ts';
import { OperateError } from '../../../operate/errors.ts';
import type { StackPlanInput } from '../../model/plan-input.ts';
import { listWrittenServiceChanges, type StackPlan } from '../../model/stack-plan.ts';
import type { ClusterAccess } from '../../model/tools.ts';
import { collectVolumesWithData, type VolumeFacts } from '../../model/volume-facts.ts';
import { outlineOf } from '../../swarm/specs/mounts.ts';

/** The volumes that a plan mounts, and that have neither a disk nor a backup in the cluster's own Region. */
export function listNewVolumes(plan: StackPlan, facts: VolumeFacts): readonly string[] {
  const withData = collectVolumesWithData(facts);
  const mounts = listWrittenServiceChanges(plan).flatMap(({ spec = {} }) => outlineOf(spec).mounts);
  return [
    ...new Set(
      mounts.filter(({ kind, volume }) => kind === 'disk' && !withData.has(volume)).map(({ volume }) => volume),
    ),
  ];
}

/**
 * Safety 21: refuses to give a volume an empty disk while the Region of `copyTo` has the only copy of its data.
 * @returns a warning if that Region doesn't answer. Its outage stops no deployment, because the copy stays there
 * @throws OperateError `OnlyCopyLeft`; AWS's errors
 */
export async function refuseCopiedVolumes(
  access: ClusterAccess,
  plan: StackPlan,
  { intent, lookups }: StackPlanInput,
): Promise<readonly string[]> {
  if (plan.inventory?.copies === undefined) return [];
  const { region, backups } = plan.inventory.copies;
  const empty = listNewVolumes(plan, await lookups.readVolumes()).filter((volume) => !intent.skip.includes(volume));
  if (backups instanceof Error) {
    const what = empty.join(', ') || `a kept folder of ${plan.stack}`;
    return [`can't tell whether ${region} has a backup of ${what}: ${errorMessage(backups)}`];
  }
  const copy = backups.find(({ volume }) => empty.includes(volume));
  if (copy !== undefined) throw createOnlyCopyLeftError(copy, region, access);
  return [];
}

function createOnlyCopyLeftError(
  { id, volume }: { id: string; volume: string },
  copyTo: string,
  { operator, region }: ClusterAccess,
): OperateError {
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
