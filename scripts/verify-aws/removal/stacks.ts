import {
  type CloudFormationClient,
  DeleteStackCommand,
  DescribeStacksCommand,
  type Stack,
} from '@aws-sdk/client-cloudformation';
import { errorCode } from '../../../lib/aws/errors.ts';
import type { Clock } from '../../../lib/base/clock.ts';
import { isOfRun } from '../created.ts';
import { RUN_TAG } from '../names.ts';
import { until } from '../until.ts';

/**
 * The deployment's own resource may take 35 minutes for one request
 * (`lib/infra/constructs/controller/cluster-resource.ts`).
 */
const SECONDS = 60 * 60;

/** CloudFormation could not delete a stack, or the stack is not from a run. */
export class StackLeftError extends Error {
  readonly code = 'StackLeft';
  constructor(name: string, why: string) {
    super(`stack ${name} is left: ${why}`);
    this.name = 'StackLeftError';
  }
}

/**
 * Deletes a stack of a run, also while CloudFormation still creates it. Succeeds if there is none.
 * @throws StackLeftError, TooSlowError, AWS's errors
 */
export async function removeStack(
  client: CloudFormationClient,
  clock: Clock,
  name: string,
  run: string,
): Promise<void> {
  const afterStatus = async (status: RegExp): Promise<Stack | undefined> => {
    const { found } = await until(
      clock,
      { what: `stack ${name} is no longer in progress`, seconds: SECONDS },
      async () => {
        const stack = await findStack(client, name);
        return status.test(stack?.StackStatus ?? '') ? undefined : { stack };
      },
    );
    return found.stack;
  };
  // CloudFormation refuses to delete a stack during an update or a rollback.
  const stack = await afterStatus(/^(UPDATE|ROLLBACK)_.*IN_PROGRESS$/);
  if (stack === undefined) return;
  if (!isOfRun(stack, run)) {
    throw new StackLeftError(name, `it has no tag ${RUN_TAG}=${run}, so another program has created it`);
  }
  await client.send(new DeleteStackCommand({ StackName: name }));
  const left = await afterStatus(/^DELETE_IN_PROGRESS$/);
  if (left !== undefined)
    throw new StackLeftError(name, left.StackStatusReason ?? left.StackStatus ?? 'unknown reason');
}

/** `undefined` if there is no such stack, or if it was deleted. */
async function findStack(client: CloudFormationClient, StackName: string): Promise<Stack | undefined> {
  try {
    const { Stacks = [] } = await client.send(new DescribeStacksCommand({ StackName }));
    return Stacks.find(({ StackStatus }) => StackStatus !== 'DELETE_COMPLETE');
  } catch (error) {
    // CloudFormation has no code of its own for a stack that does not exist.
    if (errorCode(error) === 'ValidationError') return undefined;
    throw error;
  }
}
