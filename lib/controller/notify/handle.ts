import { errorCode, isAwsError } from '../../aws/errors.ts';
import type { Timestamp } from '../../base/time.ts';
import type { ClusterFinding } from '../../cluster/diagnosis/finding.ts';
import { type Channel, ChannelError, findChannelProblem } from './channel.ts';
import { type DeliveryTools, deliver } from './deliver.ts';
import { CONFIRM, type MailChannel } from './mail-channel.ts';
import { type ClusterInRegion, createMessageForEvent } from './message-of-event.ts';
import { type Delivery, type Listener, type NotifyQuestion, QUESTION } from './questions.ts';
import type { TestDetail } from './test-event.ts';

export interface NotifyTools extends DeliveryTools {
  readonly place: ClusterInRegion;
  readonly channels: readonly (Channel | MailChannel)[];
  /** Reads the problems that the controller last diagnosed. After an error of AWS, returns none instead of throwing. */
  readFindings(): Promise<readonly ClusterFinding[]>;
  sendTest(detail: TestDetail): Promise<void>;
}

/** Delivers the message for an event of EventBridge, or answers the command line. @throws UndeliveredError */
export async function handleNotifyEvent(event: unknown, tools: NotifyTools): Promise<readonly Listener[] | undefined> {
  const question = QUESTION.safeParse(event);
  if (question.success) return answerQuestion(question.data, tools);
  const message = createMessageForEvent(event, tools.place, await tools.readFindings());
  if (message !== undefined) await deliver(message, tools);
  return undefined;
}

async function answerQuestion(question: NotifyQuestion, tools: NotifyTools): Promise<readonly Listener[]> {
  const { channels, deliveries, place, clock } = tools;
  const describeChannels = (
    inspect: (channel: Channel | MailChannel) => Promise<Pick<Listener, 'problem' | 'delivery'>>,
  ) =>
    Promise.all(channels.map(async (channel) => ({ kind: channel.kind, to: channel.to, ...(await inspect(channel)) })));
  switch (question.ask) {
    case 'listeners':
      return describeChannels(async ({ to, check }) => ({
        problem: await findChannelProblem(check),
        delivery: await deliveries.find(to).catch(ignoreAwsError),
      }));
    case 'deliveries':
      return describeChannels(async ({ to }) => ({
        delivery: await deliveries
          .find(to, question.id)
          .catch((error: unknown) => toUnreadableDelivery(error, clock.now())),
      }));
    case 'test': {
      const listeners = await describeChannels(async (channel) => ({
        problem: await findChannelProblem(() => requestConfirmation(channel)),
      }));
      const { id, by } = question;
      await tools.sendTest({ id, by, cluster: place.cluster, time: new Date(clock.now()).toISOString() });
      return listeners;
    }
  }
}

/**
 * Has AWS send another confirmation mail to an unconfirmed address. Only a test message does this, because somebody who
 * has unsubscribed must not get that mail with each alarm.
 */
async function requestConfirmation(channel: Channel | MailChannel): Promise<void> {
  if (!('askToConfirm' in channel && (await channel.askToConfirm()))) return;
  throw new ChannelError(
    'the address is not confirmed, so AWS has sent another confirmation mail',
    `${CONFIRM} Then test again.`,
  );
}

function toUnreadableDelivery(error: unknown, at: Timestamp): Delivery {
  if (!isAwsError(error)) throw error;
  const what = `the message may have arrived, but the cluster's table can't be read (${errorCode(error)})`;
  return { at, problem: { what, remedy: 'Look for the message yourself, and run `everswarm status`.' } };
}

function ignoreAwsError(error: unknown): undefined {
  if (!isAwsError(error)) throw error;
}
