import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { buildLaunchRequest, toRunInstancesInput } from '../../../../../lib/controller/act/machines/launch-request.ts';
import { performAction } from '../../../../../lib/controller/act/perform.ts';
import type { LaunchAction } from '../../../../../lib/controller/plan/action.ts';
import { committed } from '../../../../support/cluster.ts';
import { actor } from '../actor.ts';

const KEY = 'arn:aws:kms:us-east-1:111122223333:key/0123';

function withKey() {
  const plain = committed();
  return { ...plain, deployment: { ...plain.deployment, volumeKeyArn: KEY } };
}

const addressed: LaunchAction = {
  kind: 'launch',
  slot: '10.42.0.10',
  group: 'managers',
  generation: 1,
  replay: false,
  version: 1,
  failures: 0,
  order: { kind: 'interface', logicalId: '10.42.0.10', interfaceId: 'eni-1', volumeId: 'vol-0123456789abcdef0' },
};
const batch: LaunchAction = {
  ...addressed,
  slot: 'workers/us-east-1a',
  group: 'workers',
  order: { kind: 'subnet', zone: 'us-east-1a', subnetId: 'subnet-0', count: 3 },
};

function rootKeys(from: ReturnType<typeof committed>): unknown[] {
  return [addressed, batch].map((action) => {
    const stored: ReturnType<typeof buildLaunchRequest> = JSON.parse(JSON.stringify(buildLaunchRequest(from, action)));
    return toRunInstancesInput(stored).BlockDeviceMappings?.[0]?.Ebs?.KmsKeyId;
  });
}

describe("a deployment's KMS key", () => {
  it('encrypts every root volume, also when a stored request is repeated', () => {
    assert.deepEqual(rootKeys(withKey()), [KEY, KEY]);
  });

  it("defaults to the account's key", () => {
    assert.deepEqual(rootKeys(committed()), [undefined, undefined]);
  });

  it('encrypts new state volumes', async () => {
    const it = await actor({ ec2: () => ({ VolumeId: 'vol-new' }) });
    const context = { ...(await it.context()), committed: withKey() };
    const outcome = await performAction(
      {
        kind: 'createVolume',
        reason: '',
        logicalId: '10.42.0.10',
        group: 'managers',
        zone: 'us-east-1a',
        lostVolumeId: undefined,
        token: 'first',
      },
      context,
    );
    assert.equal(outcome.ok, true);
    assert.deepEqual(
      it.calls.map(({ command, input }) => [command, Object(input).KmsKeyId]),
      [['CreateVolumeCommand', KEY]],
    );
  });
});
