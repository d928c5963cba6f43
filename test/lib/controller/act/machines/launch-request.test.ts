import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { readLaunchToken } from '../../../../../lib/base/launch-token.ts';
import { buildLaunchRequest, toRunInstancesInput } from '../../../../../lib/controller/act/machines/launch-request.ts';
import type { LaunchAction } from '../../../../../lib/controller/plan/action.ts';
import type { PinnedImage } from '../../../../../lib/spec/spec.ts';
import { committed } from '../../../../support/cluster.ts';
import { addressed, batch } from './launch-actions.ts';

describe('launch request', () => {
  it('uses the interface of a logical ID, without fields that EC2 refuses next to it', () => {
    const input = toRunInstancesInput(buildLaunchRequest(committed(), addressed));
    assert.deepEqual(input.NetworkInterfaces, [
      { NetworkInterfaceId: 'eni-1', DeviceIndex: 0, DeleteOnTermination: false },
    ]);
    for (const refused of ['SubnetId', 'SecurityGroupIds', 'PrivateIpAddress']) {
      assert.ok(!(refused in input), refused);
    }
    assert.deepEqual([input.MinCount, input.MaxCount], [1, 1]);
    assert.match(gunzipSync(Buffer.from(input.UserData ?? '', 'base64')).toString(), /vol-0123456789abcdef0/);
    const tags = new Map(input.TagSpecifications?.[0]?.Tags?.map(({ Key, Value }) => [Key, Value]));
    assert.equal(tags.get('everswarm:cluster'), 'demo');
    assert.equal(tags.get('everswarm:logical-id'), '10.42.0.10');
    assert.match(tags.get('everswarm:config-hash') ?? '', /^[0-9a-f]{12}$/);
    assert.equal(tags.get('Name'), 'demo-managers-10.42.0.10');
  });

  it("encrypts the root volume of a logical ID and keeps the image's size", () => {
    const Ebs = { VolumeType: 'gp3', Encrypted: true, DeleteOnTermination: true };
    const image = { imageId: 'ami-1', rootDeviceName: '/dev/xvda', pinnedAt: 0 };
    const mappings = (managers: PinnedImage) =>
      toRunInstancesInput(buildLaunchRequest({ ...committed(), images: { managers } }, addressed)).BlockDeviceMappings;
    assert.deepEqual(mappings({ ...image, rootSizeGiB: 8 }), [
      { DeviceName: '/dev/xvda', Ebs: { VolumeSize: 8, ...Ebs } },
    ]);
    // An older version pinned the image. EC2 then takes the image's size.
    assert.deepEqual(mappings(image), [{ DeviceName: '/dev/xvda', Ebs }]);
  });

  it('repeats a request that an older version stored without a root volume', () => {
    const input = toRunInstancesInput({ ...buildLaunchRequest(committed(), addressed), rootVolume: undefined });
    assert.ok(!('BlockDeviceMappings' in input));
  });

  it('gives a sized group a subnet, a root volume and no logical ID', () => {
    const input = toRunInstancesInput(buildLaunchRequest(committed(), batch));
    assert.equal(input.SubnetId, 'subnet-0');
    assert.ok(!('NetworkInterfaces' in input));
    assert.equal(input.MaxCount, 3);
    assert.deepEqual(input.BlockDeviceMappings?.[0]?.Ebs, {
      VolumeSize: 20,
      VolumeType: 'gp3',
      Encrypted: true,
      DeleteOnTermination: true,
    });
    assert.ok(!input.TagSpecifications?.[0]?.Tags?.some(({ Key }) => Key === 'everswarm:logical-id'));
  });

  it('derives the client token from the launch, and the token can be read back', () => {
    const token = (action: LaunchAction) => buildLaunchRequest(committed(), action).clientToken;
    const { tags } = buildLaunchRequest(committed(), addressed);
    const configHash = tags['everswarm:config-hash'];
    assert.deepEqual(readLaunchToken(token(addressed)), { generation: 1, configHash, logicalId: '10.42.0.10' });
    assert.equal(readLaunchToken(token(batch))?.logicalId, undefined);
    assert.equal(token(addressed).length, 64);
    assert.equal(token(addressed), token({ ...addressed, failures: 9 }));
    const others = [addressed, { ...addressed, generation: 2 }, { ...addressed, slot: '10.42.1.10' }].map(token);
    assert.equal(new Set(others).size, 3);
  });
});
