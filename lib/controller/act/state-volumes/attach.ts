import { AttachVolumeCommand, DescribeVolumesCommand, type Volume } from '@aws-sdk/client-ec2';
import { IncompleteAnswerError } from '../../../aws/calls/incomplete-answer.ts';
import { errorCode } from '../../../aws/errors.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, succeededOutcome } from '../../plan/action-outcome.ts';
import type { ActContext } from '../context.ts';

/**
 * Attaches the EBS volume with Docker's data to a machine. A volume is attached to only one instance at a time, so two
 * machines can't use the same state. The errors `IncorrectState` (the instance is not running yet) and `VolumeInUse`
 * (the previous instance still has the volume) are transient.
 */
export async function attachVolume(
  action: Pick<ActionOf<'attachVolume'>, 'volumeId' | 'instanceId' | 'deviceName'>,
  context: ActContext,
): Promise<ActionOutcome> {
  const { volumeId, instanceId, deviceName } = action;
  try {
    await context.ec2.send(new AttachVolumeCommand({ VolumeId: volumeId, InstanceId: instanceId, Device: deviceName }));
    return succeededOutcome(`attached ${volumeId} to ${instanceId}`);
  } catch (error) {
    // If an earlier answer was lost, the volume is attached to this instance already.
    if (errorCode(error) === 'VolumeInUse' && (await isAttached(volumeId, instanceId, context))) {
      return succeededOutcome(`${volumeId} is attached to ${instanceId} already`);
    }
    throw error;
  }
}

async function isAttached(volumeId: string, instanceId: string, context: ActContext): Promise<boolean> {
  const answer = await readEbsVolumeById(volumeId, context);
  const attachments = answer.kind === 'absent' ? [] : (answer.volume.Attachments ?? []);
  return attachments.some(
    ({ InstanceId, State }) => InstanceId === instanceId && (State === 'attaching' || State === 'attached'),
  );
}

/**
 * Reads an EBS volume by its ID, regardless of its tags. The result is `absent` only if EC2 says that the volume
 * doesn't exist. A volume that is merely missing from the answer is an error.
 * @throws AWS's error, or IncompleteAnswerError
 */
export async function readEbsVolumeById(
  volumeId: string,
  { ec2 }: Pick<ActContext, 'ec2'>,
): Promise<{ readonly kind: 'found'; readonly volume: Volume } | { readonly kind: 'absent' }> {
  try {
    const { Volumes } = await ec2.send(new DescribeVolumesCommand({ VolumeIds: [volumeId] }));
    const [volume] = Volumes ?? [];
    if (volume === undefined) throw new IncompleteAnswerError('DescribeVolumes', volumeId);
    return { kind: 'found', volume };
  } catch (error) {
    if (errorCode(error) !== 'InvalidVolume.NotFound') throw error;
    return { kind: 'absent' };
  }
}
