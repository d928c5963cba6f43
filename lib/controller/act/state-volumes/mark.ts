import { CreateTagsCommand, DeleteTagsCommand } from '@aws-sdk/client-ec2';
import { tagOf } from '../../../aws/calls/aws-fields.ts';
import { TAG } from '../../../base/names.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, failed, succeededOutcome } from '../../plan/action-outcome.ts';
import type { ActContext } from '../context.ts';
import { readEbsVolumeById } from './attach.ts';

/**
 * Tags an EBS volume as `retired` or `stale`. Reads its tags again first, and never changes a volume that does not
 * belong to this cluster and this machine's fixed IP address (Safety 6). Never replaces another value by `retired`: a
 * `stale` volume must stay stale.
 */
export async function markVolume(action: ActionOf<'markVolume'>, context: ActContext): Promise<ActionOutcome> {
  const { volumeId, mark } = action;
  const tagOrOutcome = await readMark(action, context);
  if ('ok' in tagOrOutcome) return tagOrOutcome;
  const { present } = tagOrOutcome;
  if (present !== undefined && (present === mark || mark === 'retired')) {
    return succeededOutcome(`${volumeId} is tagged ${present} already`);
  }
  await context.ec2.send(new CreateTagsCommand({ Resources: [volumeId], Tags: [{ Key: TAG.mark, Value: mark }] }));
  return succeededOutcome(`tagged ${volumeId} ${mark}`);
}

/**
 * Removes an EBS volume's status tag (`TAG.mark`) if it is `retired` or `restoring`. EC2 deletes the tag only if the
 * value still matches, and the controller's IAM role allows this only for volumes with these values.
 */
export async function unmarkVolume(action: ActionOf<'unmarkVolume'>, context: ActContext): Promise<ActionOutcome> {
  const { volumeId } = action;
  const tagOrOutcome = await readMark(action, context);
  if ('ok' in tagOrOutcome) return tagOrOutcome;
  const { present } = tagOrOutcome;
  if (present !== 'retired' && present !== 'restoring') {
    return succeededOutcome(`${volumeId} is ${present === undefined ? 'not tagged' : `tagged ${present}`}`);
  }
  const Tags = [{ Key: TAG.mark, Value: present }];
  await context.ec2.send(new DeleteTagsCommand({ Resources: [volumeId], Tags }));
  return succeededOutcome(`removed the tag ${present} from ${volumeId}`);
}

/**
 * Reads an EBS volume's status tag (`TAG.mark`). Returns the action's outcome instead if the volume is gone, or isn't
 * tagged with this cluster and this machine's fixed IP address (logical ID).
 */
async function readMark(
  { volumeId, logicalId }: { readonly volumeId: string; readonly logicalId: string },
  context: ActContext,
): Promise<{ readonly present: string | undefined } | ActionOutcome> {
  const { cluster } = context.committed.spec;
  const answer = await readEbsVolumeById(volumeId, context);
  if (answer.kind === 'absent') return succeededOutcome(`${volumeId} is gone`);
  const { Tags } = answer.volume;
  if (tagOf(Tags, TAG.cluster) === cluster && tagOf(Tags, TAG.logicalId) === logicalId) {
    return { present: tagOf(Tags, TAG.mark) };
  }
  const tags = `${TAG.cluster}=${cluster} and ${TAG.logicalId}=${logicalId}`;
  const message = `${volumeId} does not have the tags ${tags}, so its tag ${TAG.mark} was not changed`;
  return failed('ForeignVolume', message, 'backoff');
}
