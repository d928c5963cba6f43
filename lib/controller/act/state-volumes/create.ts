import type { CreateVolumeCommandInput } from '@aws-sdk/client-ec2';
import { TAG } from '../../../base/names.ts';
import { slotOfLogicalId } from '../../../cluster/groups/groups.ts';
import type { VolumeMark } from '../../../cluster/seen/observation.ts';
import { declaredGroup } from '../../../spec/groups/groups.ts';
import { provisionedIops } from '../../../spec/groups/provisioned-iops.ts';
import type { VolumeSpec } from '../../../spec/spec.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, failed, succeededOutcome } from '../../plan/action-outcome.ts';
import type { ActContext } from '../context.ts';
import { readEbsVolumeById } from './attach.ts';
import { createVolumeOnce, LOST_VOLUME_STATES } from './create-once.ts';

type CreateVolume = ActionOf<'createVolume'>;

/**
 * Creates a new EBS volume for Docker's data of the machine at a fixed IP address (logical ID). First asks EC2 for the
 * lost volume by its ID, because it may be missing from the list only because someone removed its tag. If the request
 * is repeated, EC2 answers with the same volume.
 */
export async function createVolume(action: CreateVolume, context: ActContext): Promise<ActionOutcome> {
  const { spec, deployment } = context.committed;
  const group = declaredGroup(spec, action.group);
  const declared = group?.allocation.kind === 'logicalIds' && group.allocation.logicalIds.includes(action.logicalId);
  if (group === undefined || !declared) {
    const message = `group "${action.group}" does not declare ${action.logicalId}; the next pass plans again`;
    return failed('NotDeclared', message, 'backoff');
  }
  if (action.lostVolumeId !== undefined) {
    const state = await readVolumeState(action.lostVolumeId, context);
    if (!LOST_VOLUME_STATES.has(state)) {
      const tags = `${TAG.cluster}=${spec.cluster} and ${TAG.logicalId}=${action.logicalId}`;
      const message = `${action.lostVolumeId} still exists (state: ${state}). Restore its tags ${tags}, or delete it`;
      return failed('VolumeNotLost', message, 'backoff');
    }
  }
  const input = {
    ...createVolumeInput(spec.cluster, group.volume, action),
    ...(deployment.volumeKeyArn !== undefined && { KmsKeyId: deployment.volumeKeyArn }),
  };
  const created = await createVolumeOnce(input, ['volume', spec.cluster, action.logicalId, action.token], context);
  if (!created.ok) return created;
  await recordVolumeOwner(action.logicalId, created.id, context);
  return succeededOutcome(`created ${created.id ?? 'a volume'} in ${action.zone}`);
}

/**
 * Records in DynamoDB which machine's fixed IP address (logical ID) the new EBS volume belongs to. Tags can't prove
 * that, because anyone can change them.
 */
async function recordVolumeOwner(
  logicalId: string,
  madeVolumeId: string | undefined,
  { store, lease, records, clock }: ActContext,
): Promise<void> {
  const launch = records.launches.get(slotOfLogicalId(logicalId));
  if (launch !== undefined) await store.put(lease, 'launches', { ...launch, madeVolumeId });
  else await store.put(lease, 'missingVolumes', { logicalId, since: clock.now(), givenUp: true, madeVolumeId });
}

/** Reads an EBS volume's state, which is `deleted` if EC2 says that it doesn't exist. @throws AWS's other errors */
async function readVolumeState(volumeId: string, context: ActContext): Promise<string> {
  const answer = await readEbsVolumeById(volumeId, context);
  return answer.kind === 'absent' ? 'deleted' : (answer.volume.State ?? 'unknown');
}

function createVolumeInput(cluster: string, volume: VolumeSpec, action: CreateVolume): CreateVolumeCommandInput {
  return {
    AvailabilityZone: action.zone,
    Size: volume.sizeGiB,
    VolumeType: volume.type,
    ...provisionedIops(volume),
    Encrypted: true,
    ...(action.snapshotId !== undefined && { SnapshotId: action.snapshotId }),
    TagSpecifications: [
      {
        ResourceType: 'volume',
        Tags: Object.entries({
          [TAG.cluster]: cluster,
          [TAG.group]: action.group,
          [TAG.logicalId]: action.logicalId,
          [TAG.madeBy]: 'controller',
          ...(action.snapshotId !== undefined && { [TAG.mark]: 'restoring' satisfies VolumeMark }),
          // The Name tag has the same format as on the machines' EBS volumes that `cdk deploy` creates.
          Name: `${action.group}-${action.logicalId}`,
        }).map(([Key, Value]) => ({ Key, Value })),
      },
    ],
  };
}
