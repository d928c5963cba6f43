import type { Clock } from '../../base/clock.ts';
import { MINUTE, SECOND } from '../../base/time.ts';
import { retry } from '../../base/waiting.ts';
import { errorCode } from '../errors.ts';

const PAUSE = 2 * SECOND;
/**
 * How long to retry a change of a table that DynamoDB refuses. This is several times as long as such refusals are known
 * to last, but shorter than the Lambda function's timeout.
 */
const TIMEOUT = MINUTE;

/**
 * Retries a change of a table while DynamoDB refuses it with `code`, as it does for some seconds after another change.
 * @throws AWS's errors
 */
export async function retryTableChange(clock: Clock, code: string, send: () => Promise<unknown>): Promise<void> {
  const isTransient = (error: unknown) => errorCode(error) === code;
  await retry(() => send(), { clock, interval: PAUSE, deadline: clock.monotonic() + TIMEOUT, isTransient });
}
