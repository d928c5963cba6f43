import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ObservationError } from '../../../../../lib/aws/calls/observation-error.ts';
import { readAroundOutages } from '../../../../../lib/controller/observe/ec2/zone-outages.ts';
import { awsError, fakeEc2 } from '../../../../support/fake-aws.ts';

/** The zones of the cluster's instances. */
const ZONE_OF: Readonly<Record<string, string>> = { 'i-1': 'a', 'i-2': 'a', 'i-3': 'b', 'i-4': 'b', 'i-5': 'b' };
const HELD = Object.entries(ZONE_OF).map(([attachedTo, zone]) => ({ attachedTo, zone }));
const OUTAGE = awsError('Unavailable', 503);

const failed = (cause: Error) => new ObservationError('DescribeInstances', cause.name, cause.message, cause);

/** Reads around an outage of these zones. EC2 doesn't know the ids in `forgotten`. */
function read(
  { out, forgotten = [], cause = OUTAGE }: { out: string[]; forgotten?: string[]; cause?: Error },
  held: readonly { attachedTo: string | undefined; zone: string }[] = HELD,
) {
  const ec2 = fakeEc2((command, input) => {
    assert.equal(command, 'DescribeInstancesCommand');
    const ids = 'InstanceIds' in input ? (input.InstanceIds ?? []) : [];
    if (ids.some((id) => out.includes(ZONE_OF[id] ?? ''))) throw OUTAGE;
    if (ids.some((id) => forgotten.includes(id))) throw awsError('InvalidInstanceID.NotFound');
    const Instances = ids.map((InstanceId) => ({
      InstanceId,
      State: { Name: 'running' as const },
      Placement: { AvailabilityZone: ZONE_OF[InstanceId] },
      LaunchTime: new Date(0),
      IamInstanceProfile: { Arn: 'arn:aws:iam::123456789012:instance-profile/everswarm/demo/workers/x' },
    }));
    return { Reservations: [{ Instances }], $metadata: {} };
  });
  return readAroundOutages(ec2, 'demo', { failure: failed(cause), held });
}

describe('when EC2 refuses to describe all instances', () => {
  it('those in zones without an outage are read by their ids', async () => {
    const { instances, outages } = await read({ out: ['a'] });
    assert.deepEqual(
      instances.map(({ id }) => id),
      ['i-3', 'i-4', 'i-5'],
    );
    assert.deepEqual(outages, [{ zone: 'a', reason: 'Unavailable', instanceIds: ['i-1', 'i-2'] }]);
  });

  it('an id that EC2 no longer knows hides no other instance', async () => {
    const { instances } = await read({ out: ['a'], forgotten: ['i-4'] });
    assert.deepEqual(
      instances.map(({ id }) => id),
      ['i-3', 'i-5'],
    );
  });

  it('a cluster in one zone sees its outage, and a new cluster sees that it has no machine', async () => {
    const alone = await read({ out: ['a'] }, HELD.slice(0, 1));
    assert.deepEqual(alone.outages, [{ zone: 'a', reason: 'Unavailable', instanceIds: ['i-1'] }]);
    const fresh = await read({ out: ['a'] }, [{ attachedTo: undefined, zone: 'b' }]);
    assert.deepEqual([fresh.instances, fresh.outages], [[], []]);
  });

  it('the pass fails if no zone can be read, or if an outage is not the cause', async () => {
    await assert.rejects(read({ out: ['a', 'b'] }), { code: 'Unavailable' });
    for (const cause of [awsError('UnauthorizedOperation', 403), awsError('RequestLimitExceeded', 503)]) {
      await assert.rejects(read({ out: [], cause }), { code: cause.name });
    }
  });
});
