import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { InstanceStatus } from '@aws-sdk/client-ec2';
import { readStatusChecks } from '../../../../../lib/controller/observe/ec2/status-checks.ts';
import { awsError, fakeEc2 } from '../../../../support/fake-aws.ts';

const at = (milliseconds: number) => new Date(milliseconds);
const failed = (since: number) => ({ Status: 'impaired' as const, Details: [{ ImpairedSince: at(since) }] });

/** Reads the checks of these instances. EC2 gives the pages in turn. */
async function read(ids: readonly string[], pages: readonly InstanceStatus[][]) {
  const inputs: object[] = [];
  const ec2 = fakeEc2((_, input) => {
    inputs.push({ ...input });
    const NextToken = inputs.length < pages.length ? 'next' : undefined;
    return { InstanceStatuses: pages[inputs.length - 1], NextToken, $metadata: {} };
  });
  return { found: await readStatusChecks(ec2, ids), inputs };
}

describe("EC2's status checks", () => {
  it('are read with one call, which gives only findings', async () => {
    const { found, inputs } = await read(
      ['i-1', 'i-2', 'i-3'],
      [
        [
          { InstanceId: 'i-1', SystemStatus: { Status: 'ok' }, InstanceStatus: { Status: 'initializing' } },
          { InstanceId: 'i-2', SystemStatus: failed(5), InstanceStatus: failed(6) },
          { InstanceId: 'i-3', SystemStatus: { Status: 'ok' }, InstanceStatus: failed(7) },
        ],
      ],
    );
    assert.equal(inputs.length, 1);
    assert.deepEqual(
      found,
      new Map([
        ['i-2', { hostFailedSince: 5, unreachableSince: 6, scheduledEvent: undefined }],
        ['i-3', { hostFailedSince: undefined, unreachableSince: 7, scheduledEvent: undefined }],
      ]),
    );
  });

  it('show the next event that interrupts an instance, but none that is over', async () => {
    const Events = [
      { Code: 'instance-stop', Description: '[Completed] The instance was stopped', NotBefore: at(1) },
      { Code: 'system-maintenance', Description: 'Network maintenance', NotBefore: at(2) },
      { Code: 'system-reboot', Description: 'A reboot', NotBefore: at(4) },
      { Code: 'instance-retirement', Description: 'Degraded hardware', NotBefore: at(3) },
    ] as const;
    const { found } = await read(['i-1'], [[{ InstanceId: 'i-1', Events: [...Events] }]]);
    assert.deepEqual(found?.get('i-1')?.scheduledEvent, { event: 'instance-retirement', at: 3 });
  });

  it('are read page by page, without ids, for more than 100 instances', async () => {
    const ids = Array.from({ length: 101 }, (_, index) => `i-${index}`);
    const pages = [
      [{ InstanceId: 'i-other', SystemStatus: failed(1) }],
      [{ InstanceId: 'i-7', SystemStatus: failed(2) }],
    ];
    const { found, inputs } = await read(ids, pages);
    assert.deepEqual([...(found?.keys() ?? [])], ['i-7']);
    assert.equal(inputs.length, 2);
    assert.ok(inputs.every((input) => !('InstanceIds' in input) && 'MaxResults' in input && input.MaxResults === 1000));
  });

  it('fail with their call, and need no call without instances', async () => {
    const ec2 = fakeEc2(() => {
      throw awsError('UnauthorizedOperation', 403);
    });
    await assert.rejects(readStatusChecks(ec2, ['i-1']), { name: 'UnauthorizedOperation' });
    assert.deepEqual(await readStatusChecks(ec2, []), new Map());
  });
});
