import { CreateTagsCommand, DeleteVolumeCommand, type EC2Client } from '@aws-sdk/client-ec2';
import { TAG } from '../../base/names.ts';
import type { VolumeMark } from '../../cluster/seen/observation.ts';
import type { DryRunOption } from './take-disk-snapshot.ts';

/*
 * The tag that marks a snapshot as the backup of a deleted volume. This file has the EC2 calls of `everswarm volumes
 * delete`. They need a person's own rights, and throw AWS's errors.
 */

const RETIRED = { Key: TAG.mark, Value: 'retired' satisfies VolumeMark };

export async function retireSnapshots(
  ec2: EC2Client,
  ids: readonly string[],
  dryRun: DryRunOption = {},
): Promise<void> {
  await ec2.send(new CreateTagsCommand({ Resources: [...ids], Tags: [RETIRED], ...dryRun }));
}

export async function deleteDisk(ec2: EC2Client, id: string, dryRun: DryRunOption = {}): Promise<void> {
  await ec2.send(new DeleteVolumeCommand({ VolumeId: id, ...dryRun }));
}
