import { DeleteSnapshotCommand, DeleteVolumeCommand, type EC2Client } from '@aws-sdk/client-ec2';
import { readDiskSnapshots } from '../../../lib/aws/ec2/disk-snapshots.ts';
import type { Clock } from '../../../lib/base/clock.ts';
import { isThere } from '../../../lib/cluster/seen/is-there.ts';
import { readEbsVolumes } from '../../../lib/controller/observe/ec2/ebs-volumes.ts';
import { until } from '../until.ts';
import { VOLUME } from '../volume/script.ts';

/**
 * Deletes the disks and snapshots of the run's volume, which outlive the stack.
 * @throws TooSlowError, ObservationError, AWS's errors
 */
export async function removeDisks(ec2: EC2Client, clock: Clock, cluster: string): Promise<void> {
  const { found } = await until(clock, { what: `the disks of ${VOLUME} are detached`, seconds: 300 }, async () => {
    const disks = (await readEbsVolumes(ec2, cluster)).filter((one) => one.disk?.volume === VOLUME && isThere(one));
    return disks.every(({ state }) => state === 'available' || state === 'error') ? disks : undefined;
  });
  for (const { id } of found) await ec2.send(new DeleteVolumeCommand({ VolumeId: id }));
  for (const { id } of await readDiskSnapshots(ec2, cluster, VOLUME)) {
    await ec2.send(new DeleteSnapshotCommand({ SnapshotId: id }));
  }
}
