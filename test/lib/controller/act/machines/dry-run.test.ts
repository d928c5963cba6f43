import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findSuccessorRefusal } from '../../../../../lib/controller/act/machines/dry-run.ts';
import { performAction } from '../../../../../lib/controller/act/perform.ts';
import { awsError } from '../../../../support/fake-aws.ts';
import { actor } from '../actor.ts';
import { addressed, SLOT } from './launch-actions.ts';

/** Tells whether a dry run that fails with this code keeps a machine from being terminated. */
async function holdsTermination(code: string, successor: 'same type' | 'other type'): Promise<boolean> {
  const acting = await actor({
    ec2: () => {
      throw awsError(code);
    },
  });
  const context = await acting.context();
  await performAction(addressed, context);
  const request = (await acting.store.load()).records.launches.get(SLOT)?.request ?? assert.fail('no launch');
  const freedType = successor === 'same type' ? request.instanceType : 't4g.nano';
  return (await findSuccessorRefusal(context.ec2, request, freedType)) !== undefined;
}

describe("the dry run of a successor's launch", () => {
  it('excuses a full quota only if the termination frees as much as the successor needs', async () => {
    assert.equal(await holdsTermination('VcpuLimitExceeded', 'same type'), false);
    assert.equal(await holdsTermination('VcpuLimitExceeded', 'other type'), true);
  });

  it('never excuses a policy that forbids the launch', async () => {
    assert.equal(await holdsTermination('UnauthorizedOperation', 'same type'), true);
  });
});
