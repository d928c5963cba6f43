import { askFunction, FunctionFailedError } from '../aws/ask-function.ts';
import { errorCode, errorMessage, isAwsError, isNotFound } from '../aws/errors.ts';
import { notifyFunctionName } from '../base/notify-names.ts';
import { SECOND } from '../base/time.ts';
import { pollUntil } from '../base/waiting.ts';
import { type ChannelProblem, RESTORE_STACK } from '../controller/notify/channel.ts';
import { LISTENERS, type Listener, type NotifyQuestion } from '../controller/notify/questions.ts';
import type { ClusterSpec } from '../spec/spec.ts';
import type { Operator } from './operator.ts';

type Asker = Pick<Operator, 'aws' | 'cluster' | 'clock' | 'by'>;

export const DECLARE_NOTIFY =
  'Add `notify: { email: [you@example.com] }` to swarm.yaml, and run `npx cdk deploy`. See `everswarm docs notifications`.';

export type ListenersSeen =
  | { readonly kind: 'seen'; readonly listeners: readonly Listener[] }
  | { readonly kind: 'undeclared' }
  /** The Lambda function that sends the messages is missing, or fails. */
  | { readonly kind: 'broken'; readonly why: string }
  /** This person can't invoke the Lambda function that sends the messages. */
  | { readonly kind: 'unknown'; readonly why: string };

/** Finds out whether notifications would arrive, without sending any. */
export async function readListeners(operator: Asker, { notify }: ClusterSpec): Promise<ListenersSeen> {
  if (notify === undefined) return { kind: 'undeclared' };
  try {
    return { kind: 'seen', listeners: await askNotifyFunction(operator, { ask: 'listeners' }) };
  } catch (error) {
    if (error instanceof FunctionFailedError) return { kind: 'broken', why: error.message };
    if (!isAwsError(error)) throw error;
    if (!isNotFound(error)) return { kind: 'unknown', why: `${errorCode(error)}: ${errorMessage(error)}` };
    return { kind: 'broken', why: `the function ${notifyFunctionName(operator.cluster)} does not exist` };
  }
}

export interface TestResult extends Pick<Listener, 'kind' | 'to'> {
  /** Why the test message didn't arrive, or `undefined` if the channel has accepted it. */
  readonly problem: ChannelProblem | undefined;
}

/**
 * How long to wait for a test notification. EventBridge and the Lambda function's cold start need some seconds, and the
 * function waits up to 28 s for a busy chat service.
 */
const DELIVERY_TIMEOUT = 45 * SECOND;
const POLL_INTERVAL = 500;

const NOT_DELIVERED: ChannelProblem = {
  what: `the message has not passed EventBridge and the function within ${DELIVERY_TIMEOUT / SECOND} s`,
  remedy: `Check that the rule "Trouble" is enabled in EventBridge. ${RESTORE_STACK}`,
};

/**
 * Sends a test message along the path of a real one, and waits for each channel. @throws FunctionFailedError, AWS's
 * errors
 */
export async function sendTestMessage(operator: Asker): Promise<readonly TestResult[]> {
  const { clock, by } = operator;
  const id = `test/${by}/${clock.now()}`;
  const listenersBeforeTest = await askNotifyFunction(operator, { ask: 'test', id, by });
  let latest: readonly Listener[] = [];
  const checkDeliveries = async () => {
    latest = await askNotifyFunction(operator, { ask: 'deliveries', id });
    return latest.every(({ delivery }) => delivery !== undefined) || undefined;
  };
  // When polling for the test message's delivery stops. It is 1 ms before the timeout, because a poll that ends exactly
  // at the timeout would otherwise be followed by another.
  const deadline = clock.monotonic() + DELIVERY_TIMEOUT - 1;
  await pollUntil(checkDeliveries, { clock, deadline, interval: POLL_INTERVAL });
  return latest.map(({ kind, to, delivery }) => {
    const unconfirmed = listenersBeforeTest.find((listener) => listener.to === to)?.problem;
    return { kind, to, problem: delivery === undefined ? NOT_DELIVERED : (delivery.problem ?? unconfirmed) };
  });
}

async function askNotifyFunction({ aws, cluster }: Asker, question: NotifyQuestion): Promise<readonly Listener[]> {
  return LISTENERS.parse(await askFunction(aws.lambda, notifyFunctionName(cluster), question));
}
