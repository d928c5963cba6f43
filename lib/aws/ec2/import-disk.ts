import { CreateVolumeCommand, type EC2Client } from '@aws-sdk/client-ec2';
import { TAG } from '../../base/names.ts';
import type { VolumeMark } from '../../cluster/seen/observation.ts';
import { requireField } from '../calls/aws-fields.ts';

export interface DiskImport {
  /** The name of the cluster that gets the new EBS disk. `volume` names the Docker volume that the disk is for. */
  readonly cluster: string;
  readonly volume: string;
  readonly zone: string;
  readonly snapshotId: string;
  /** The KMS key for the new disk. With `undefined`, the disk gets the snapshot's key. */
  readonly keyArn: string | undefined;
}

/**
 * Creates an EBS disk from another cluster's backup. The command line does this with the user's own IAM permissions,
 * because a controller may not read the snapshots of another cluster.
 * @returns the ID of the disk, which has the tag `restoring` until the controller uses it for a requested restore
 * @throws AWS's errors
 */
export async function importDisk(ec2: EC2Client, diskImport: DiskImport): Promise<string> {
  const { cluster, volume, zone, snapshotId, keyArn } = diskImport;
  const tags = { [TAG.cluster]: cluster, [TAG.volume]: volume, [TAG.mark]: 'restoring' satisfies VolumeMark };
  const Tags = Object.entries({ ...tags, Name: volume }).map(([Key, Value]) => ({ Key, Value }));
  const { VolumeId } = await ec2.send(
    new CreateVolumeCommand({
      AvailabilityZone: zone,
      SnapshotId: snapshotId,
      VolumeType: 'gp3',
      Encrypted: true,
      KmsKeyId: keyArn,
      TagSpecifications: [{ ResourceType: 'volume', Tags }],
    }),
  );
  return requireField(VolumeId, 'CreateVolume', 'VolumeId', 'the new disk');
}
