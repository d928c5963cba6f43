import assert from 'node:assert/strict';
import { it } from 'node:test';
import { EC2 } from '@aws-sdk/client-ec2';
import { SecretsManager } from '@aws-sdk/client-secrets-manager';
import { SSM } from '@aws-sdk/client-ssm';
import { createCloudFormationService } from '../../../lab/region/cloudformation/service.ts';
import { createS3Service } from '../../../lab/region/s3/service.ts';
import { clusterParameterName, stackSecretName, TAG } from '../../../lib/base/names.ts';
import { optionsFor, runLeftovers } from '../inventory.ts';
import { createDeployedWorld } from '../permissions/deployed-world.ts';
import { labRegion } from '../region/support/lab-region.ts';

it('`cluster leftovers --delete` spares copies until their Region says that the cluster is gone', async () => {
  const world = await createDeployedWorld();
  const { region: origin } = labRegion({}, world);
  const { context } = origin;
  const { buckets } = createS3Service(context);
  origin.register(createCloudFormationService({ context, clients: world.administrator, buckets, background() {} }));
  const [here, there] = [optionsFor(world.region), optionsFor(origin)];

  const Name = clusterParameterName('demo');
  await new SSM(there).putParameter({ Name, Type: 'String', Value: '{"table":"t","reconcileFunction":"f"}' });
  const { VolumeId } = await new EC2(there).createVolume({ AvailabilityZone: 'us-west-2a', Size: 1 });
  await world.clock.advance(60_000);
  const { SnapshotId } = await new EC2(there).createSnapshot({ VolumeId });
  await world.clock.advance(60_000);
  const tags = { [TAG.cluster]: 'demo', [TAG.volume]: 'shop_data', [TAG.region]: 'us-west-2' };
  const Tags = Object.entries(tags).map(([Key, Value]) => ({ Key, Value }));
  const TagSpecifications = [{ ResourceType: 'snapshot' as const, Tags }];
  await new EC2(here).copySnapshot({ SourceRegion: 'us-west-2', SourceSnapshotId: SnapshotId, TagSpecifications });
  await new SecretsManager(here).createSecret({ Name: stackSecretName('demo', 'shop'), SecretString: '{}', Tags });
  await world.clock.advance(60_000);

  const remove = async () => (await runLeftovers(world.region, '--cluster demo --delete', 'demo')).text;
  assert.equal((await remove()).match(/its cluster still exists in us-west-2/g)?.length, 2);
  await new SSM(there).deleteParameter({ Name });
  origin.setOutage(true);
  assert.equal((await remove()).match(/us-west-2 doesn't say whether its cluster exists/g)?.length, 2);
  origin.setOutage(false);
  assert.match(await remove(), /Deleted 2 things/);
});
