import { createHash } from 'node:crypto';
import {
  CreateVolumeCommand,
  type CreateVolumeCommandInput,
  DescribeVolumesCommand,
  type Volume,
} from '@aws-sdk/client-ec2';
import { tagOf } from '../../../aws/calls/aws-fields.ts';
import { isTokenMismatch } from '../../../aws/errors.ts';
import { TAG } from '../../../base/names.ts';
import { MINUTE } from '../../../base/time.ts';
import { type FailedOutcome, failed } from '../../plan/action-outcome.ts';
import type { ActContext } from '../context.ts';

/** States of a volume that is lost for good. */
export const LOST_VOLUME_STATES: ReadonlySet<string> = new Set(['deleted', 'deleting', 'error']);

/** After this many new EBS volumes were lost, the controller creates only one more in each `RETRY_PERIOD`. */
const ATTEMPTS_WITHOUT_PAUSE = 5;
const RETRY_PERIOD = 5 * MINUTE;

type Context = Pick<ActContext, 'ec2' | 'clock'>;

/**
 * Creates an EBS volume, or finds the volume of an earlier attempt. EC2 answers a repeated request with the same
 * volume, but refuses the client token for hours once that volume is deleted. So each attempt tries the same sequence
 * of tokens.
 * @throws AWS's errors
 */
export async function createVolumeOnce(
  input: CreateVolumeCommandInput,
  token: readonly string[],
  context: Context,
): Promise<{ readonly ok: true; readonly id: string | undefined } | FailedOutcome> {
  const later = Array.from({ length: ATTEMPTS_WITHOUT_PAUSE - 1 }, (_, index) => [...token, `${index + 1}`]);
  const last = [...token, `period ${Math.floor(context.clock.now() / RETRY_PERIOD)}`];
  for (const tokenParts of [token, ...later, last]) {
    const ClientToken = createHash('sha256').update(JSON.stringify(tokenParts)).digest('hex');
    try {
      const { VolumeId, State = '' } = await context.ec2.send(new CreateVolumeCommand({ ...input, ClientToken }));
      if (!LOST_VOLUME_STATES.has(State)) return { ok: true, id: VolumeId };
    } catch (error) {
      if (!isTokenMismatch(error)) throw error;
      // EC2 refuses a used client token with the same error in two cases: the token's EBS volume was deleted, or the
      // request's settings have changed. Look for a volume with other settings to tell them apart, and try the next
      // token if there is none.
      const other = await findVolumeWithOtherSettings(input, context);
      if (other === undefined) continue;
      const message = `an earlier attempt has created ${other} with other settings; delete it if it stays unused`;
      return failed('VolumeMade', message, 'soon');
    }
  }
  return failed(
    'VolumesVanish',
    'each new EBS volume was deleted or has failed; check that the KMS key is usable for EBS',
    'backoff',
  );
}

async function findVolumeWithOtherSettings(
  input: CreateVolumeCommandInput,
  { ec2 }: Context,
): Promise<string | undefined> {
  const tags = input.TagSpecifications?.flatMap(({ Tags = [] }) => Tags) ?? [];
  const Filters = tags.map(({ Key, Value = '' }) => ({ Name: `tag:${Key}`, Values: [Value] }));
  const { Volumes = [] } = await ec2.send(new DescribeVolumesCommand({ Filters }));
  const markOf = (volumeTags: Volume['Tags']) => tagOf(volumeTags, TAG.mark);
  const isForThisOrder = ({ State, Tags, SnapshotId }: Volume): boolean =>
    !LOST_VOLUME_STATES.has(State ?? '') &&
    markOf(Tags) === markOf(tags) &&
    (SnapshotId || undefined) === input.SnapshotId;
  const settings = ['AvailabilityZone', 'Size', 'VolumeType', 'Iops', 'KmsKeyId'] as const;
  const differs = (volume: Volume): boolean =>
    settings.some((name) => input[name] !== undefined && input[name] !== volume[name]);
  return Volumes.filter(isForThisOrder).find(differs)?.VolumeId;
}
