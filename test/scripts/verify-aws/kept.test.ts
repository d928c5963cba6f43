import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { CloudWatchLogsClient } from '@aws-sdk/client-cloudwatch-logs';
import { TAG } from '../../../lib/base/names.ts';
import { Findings } from '../../../scripts/verify-aws/findings.ts';
import { namesOf, RUN_TAG } from '../../../scripts/verify-aws/names.ts';
import { removeKept } from '../../../scripts/verify-aws/removal/kept.ts';
import { readWarnings } from '../../../scripts/verify-aws/warnings.ts';
import { createCliWorld } from '../../lib/cli/world.ts';
import { awsError, fakeCloudFormation, fakeEc2 } from '../../support/fake-aws.ts';

const NAMES = namesOf('verify-1a2b3c') ?? assert.fail();
const $metadata = {};
const REFUSED = { level: 'WARN', service: 'everswarm-reconcile', message: 'launch failed', cold_start: true };
const LINES = [JSON.stringify(REFUSED), JSON.stringify(REFUSED), 'ERROR\tUncaught Exception\n'];

/** An account with a deleted stack of the run's name. @param run what the stack's tag says */
function account(run: string) {
  const cloudformation = fakeCloudFormation(() => ({
    $metadata,
    StackSummaries: [{ StackName: NAMES.stack, StackId: 'arn', CreationTime: new Date(0), StackStatus: undefined }],
    Stacks: [{ Tags: [{ Key: RUN_TAG, Value: run }] }],
    StackEvents: [
      { ResourceType: 'AWS::EC2::Volume', PhysicalResourceId: '' },
      { ResourceType: 'AWS::EC2::Volume', PhysicalResourceId: 'vol-1' },
      { ResourceType: 'AWS::Logs::LogGroup', PhysicalResourceId: 'gone' },
      { ResourceType: 'AWS::Logs::LogGroup', PhysicalResourceId: 'kept' },
    ],
  }));
  const ec2 = fakeEc2((_, input) => {
    if ('Filters' in input) assert.deepEqual(input.Filters, [{ Name: 'volume-id', Values: ['vol-1'] }]);
    const backup = [TAG.cluster, TAG.logicalId, 'aws:dlm:lifecycle-policy-id'].map((Key) => ({ Key }));
    return { $metadata, Snapshots: [{ SnapshotId: 'snap-backup', Tags: backup }, { SnapshotId: 'snap-last' }] };
  });
  const logs = new CloudWatchLogsClient({ region: 'us-east-1' });
  logs.middlewareStack.add(
    () =>
      async ({ input }) => {
        const group = 'logGroupName' in input ? input.logGroupName : undefined;
        if (group === 'gone') throw awsError('ResourceNotFoundException');
        const events = LINES.map((message, index) => ({ message, timestamp: index * 1000 }));
        return { output: { $metadata, events }, response: {} };
      },
    { step: 'initialize', priority: 'high' },
  );
  return { clients: { cloudformation, ec2, logs } };
}

describe('npm run verify:aws, after its stack is gone', () => {
  it('reads the reasons from the logs that are left, each once', async () => {
    assert.deepEqual(await readWarnings(account(NAMES.cluster).clients, NAMES), [
      '1970-01-01T00:00:00.000Z WARN everswarm-reconcile: launch failed',
      '1970-01-01T00:00:02.000Z ERROR Uncaught Exception',
    ]);
  });

  /** A world in which `cluster leftovers` is denied. */
  const denying = async () => ({
    ...(await createCliWorld()).world,
    openRegion: () => Promise.reject(awsError('AccessDenied')),
  });

  it('notes a last snapshot without tags, and says why `cluster leftovers` has failed', async () => {
    const findings = new Findings();
    const removing = removeKept({ ...account(NAMES.cluster), world: await denying(), names: NAMES, findings });
    await assert.rejects(removing, /cluster leftovers` failed: error: permission denied/);
    assert.equal(findings.answers.get('last-snapshot'), '0 of 1 have them. Their tags: none');
  });

  it('does not run it for a stack that another program has created', async () => {
    await assert.doesNotReject(removeKept({ ...account('other'), world: await denying(), names: NAMES }));
  });
});
