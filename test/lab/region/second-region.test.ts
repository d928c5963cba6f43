import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EC2 } from '@aws-sdk/client-ec2';
import { codeOf, labRegion } from './support/lab-region.ts';

test('the copy of a snapshot in a second Region outlives the first Region', async () => {
  const first = labRegion();
  const second = labRegion({}, first);
  const { VolumeId } = await first.ec2.createVolume({ AvailabilityZone: 'us-east-1a', Size: 3, Encrypted: true });
  await first.region.idle();
  const { SnapshotId } = await first.ec2.createSnapshot({ VolumeId });
  await first.region.idle();
  const throughFirst = new EC2({ ...first.client, region: 'us-west-2' });
  await throughFirst.copySnapshot({ SourceRegion: 'us-east-1', SourceSnapshotId: SnapshotId });
  await second.region.idle();

  first.region.setOutage(true);
  assert.equal(await codeOf(first.ec2.describeSnapshots({})), 'ServiceUnavailable');
  const [copy] = (await throughFirst.describeSnapshots({})).Snapshots ?? [];
  assert.partialDeepStrictEqual(copy, { State: 'completed', VolumeId: 'vol-ffffffff', VolumeSize: 3, Encrypted: true });
  assert.deepEqual([...second.fleet.snapshots], [copy?.SnapshotId]);

  first.region.setOutage(false);
  assert.equal((await first.ec2.describeSnapshots({})).Snapshots?.length, 1);
});
