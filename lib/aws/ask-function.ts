import { InvokeCommand, type LambdaClient } from '@aws-sdk/client-lambda';
import * as z from 'zod';
import { EverswarmError } from '../base/errors.ts';
import { printableLine } from '../base/text/printable.ts';
import { SECOND } from '../base/time.ts';

/** A Lambda function was invoked, and ended with an error. */
export class FunctionFailedError extends EverswarmError {
  readonly code = 'FunctionFailed';
  constructor(name: string, why: string) {
    super(`the function ${name} failed: ${printableLine(why)}`);
    this.name = 'FunctionFailedError';
  }
}

const FAILURE = z.object({ errorMessage: z.string() }).catch({ errorMessage: 'no reason given' });

/** Invokes a function and waits for its answer. @throws FunctionFailedError, AWS's errors */
export async function askFunction(lambda: LambdaClient, name: string, question: object): Promise<unknown> {
  const command = new InvokeCommand({ FunctionName: name, Payload: Buffer.from(JSON.stringify(question)) });
  // Wait longer than the client's usual timeout, because otherwise a cold start of the function could count as a
  // failure.
  const { Payload, FunctionError } = await lambda.send(command, { requestTimeout: 30 * SECOND });
  const answer: unknown = JSON.parse(Payload?.transformToString() || 'null');
  if (FunctionError !== undefined) throw new FunctionFailedError(name, FAILURE.parse(answer).errorMessage);
  return answer;
}
