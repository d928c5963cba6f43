import { errorCode, isAwsError } from '../../aws/errors.ts';
import type { Clock } from '../../base/clock.ts';
import { EverswarmError } from '../../base/errors.ts';
import { type Channel, type ChannelProblem, findChannelProblem } from './channel.ts';
import type { Deliveries } from './deliveries.ts';
import type { NotifyMessage } from './message.ts';

export interface DeliveryTools {
  readonly channels: readonly Channel[];
  readonly deliveries: Deliveries;
  readonly clock: Clock;
  readonly newId: () => string;
  log(what: string, fields: Readonly<Record<string, unknown>>): void;
}

/** A message has not reached every channel. Lambda then runs the function again, after one minute and after two more. */
export class UndeliveredError extends EverswarmError {
  readonly code = 'Undelivered';
  constructor(id: string, problems: readonly string[]) {
    super(`the message ${id} has not reached every channel: ${problems.join('; ')}`);
    this.name = 'UndeliveredError';
  }
}

/** Sends a message to each channel that hasn't got it yet. No channel waits for another. @throws UndeliveredError */
export async function deliver(message: NotifyMessage, tools: DeliveryTools): Promise<void> {
  const attempts = await Promise.all(tools.channels.map((channel) => attemptDelivery(message, channel, tools)));
  const problems = attempts.flatMap(({ to, problem }) => (problem === undefined ? [] : [`${to}: ${problem.what}`]));
  // Don't have Lambda retry if a successful delivery couldn't be recorded, because the retry would send that message
  // again.
  const mayRepeat = attempts.every(({ problem, isRecorded }) => problem !== undefined || isRecorded);
  // A failed test message is not retried, because its sender sees the failure and can send another.
  if (problems.length > 0 && mayRepeat && message.kind !== 'test') throw new UndeliveredError(message.id, problems);
}

interface Attempt {
  readonly to: string;
  readonly problem: ChannelProblem | undefined;
  readonly isRecorded: boolean;
}

async function attemptDelivery(message: NotifyMessage, channel: Channel, tools: DeliveryTools): Promise<Attempt> {
  const { deliveries, clock, log } = tools;
  const { to } = channel;
  const addressed = { id: message.id, to };
  // Send even if DynamoDB fails, because the alarm about a silent controller may be caused by a lost DynamoDB table.
  const ignoreTableError = (error: unknown): undefined => {
    if (!isAwsError(error)) throw error;
    log('table not available', { ...addressed, code: errorCode(error) });
  };
  const isClaimed = await deliveries.claim(addressed, tools.newId()).catch(ignoreTableError);
  if (isClaimed === false) {
    log('message is a repetition', addressed);
    return { to, problem: undefined, isRecorded: true };
  }
  const problem = await findChannelProblem(() => channel.send(message));
  log(problem === undefined ? 'message sent' : 'message not sent', { ...addressed, title: message.title, ...problem });
  const recorded = deliveries.record(addressed, { at: clock.now(), problem }).then(() => true, ignoreTableError);
  return { to, problem, isRecorded: (await recorded) === true };
}
