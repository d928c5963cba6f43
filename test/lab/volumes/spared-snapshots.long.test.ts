import assert from 'node:assert/strict';
import { it } from 'node:test';
import { EC2 } from '@aws-sdk/client-ec2';
import { TAG } from '../../../lib/base/names.ts';
import { optionsFor, runLeftovers } from '../inventory.ts';
import { createDeployedWorld } from '../permissions/deployed-world.ts';

it('`cluster leftovers --delete` spares the snapshots of a disk that it spares', async () => {
  const world = await createDeployedWorld();
  const ec2 = new EC2(optionsFor(world.region));
  const settled = <T>(work: Promise<T>) => world.untilSettled(work);
  const zone = 'us-east-1a';

  // The removed cluster has left a disk. The team now uses it on a plain server.
  const ours = [
    { Key: TAG.cluster, Value: 'demo' },
    { Key: TAG.volume, Value: 'shop_data' },
  ];
  const disk = {
    AvailabilityZone: zone,
    Size: 10,
    TagSpecifications: [{ ResourceType: 'volume' as const, Tags: ours }],
  };
  const { VolumeId } = await settled(ec2.createVolume(disk));
  const { Vpc } = await settled(ec2.createVpc({ CidrBlock: '10.9.0.0/16' }));
  const { Subnet } = await settled(
    ec2.createSubnet({ VpcId: Vpc?.VpcId, CidrBlock: '10.9.0.0/24', AvailabilityZone: zone }),
  );
  const { Images = [] } = await settled(ec2.describeImages({}));
  const image = Images.find(({ Architecture }) => Architecture === 'arm64');
  const server = { ImageId: image?.ImageId, InstanceType: 't4g.small', SubnetId: Subnet?.SubnetId } as const;
  const { Instances = [] } = await settled(ec2.runInstances({ ...server, MinCount: 1, MaxCount: 1 }));
  await world.clock.advance(60_000);
  await settled(ec2.attachVolume({ VolumeId, InstanceId: Instances[0]?.InstanceId, Device: '/dev/sdf' }));

  // Their own nightly backups have only their own tags.
  for (const night of ['monday', 'tuesday']) {
    const Tags = [{ Key: 'Name', Value: `finance-${night}` }];
    await settled(ec2.createSnapshot({ VolumeId, TagSpecifications: [{ ResourceType: 'snapshot', Tags }] }));
    await world.clock.advance(24 * 3_600_000);
  }

  const { text } = await settled(runLeftovers(world.region, '--cluster demo --delete', 'demo'));
  const { Snapshots = [] } = await settled(
    ec2.describeSnapshots({ Filters: [{ Name: 'volume-id', Values: [`${VolumeId}`] }] }),
  );
  assert.equal(Snapshots.length, 2, text);
  assert.match(text, /is in use/);
});
