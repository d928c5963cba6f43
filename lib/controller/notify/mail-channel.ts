import { isAwsError } from '../../aws/errors.ts';
import { type Channel, ChannelError } from './channel.ts';
import type { MailTopics, SubscriptionState } from './mail-topics.ts';
import { formatMail } from './message.ts';

export interface MailTools {
  readonly topics: MailTopics;
  /** The ARN of the SNS topic that exists for this e-mail address alone. */
  readonly topic: string;
  /** ARN of the topic to which CloudWatch sends the alarms; `undefined` if the stack has not created it. */
  readonly alarmTopic: string | undefined;
}

export interface MailChannel extends Channel {
  /** Has AWS send the confirmation mail again, unless the address is confirmed. @returns true if a mail was sent */
  askToConfirm(): Promise<boolean>;
}

export const CONFIRM = 'Click the link in the mail "AWS Notification - Subscription Confirmation".';
const ASK_AGAIN = 'Run `everswarm cluster notify test`, and click the link in the mail from AWS within 48 hours.';

const UNCONFIRMED: Readonly<Record<Exclude<SubscriptionState, 'confirmed'>, readonly [string, string]>> = {
  pending: ['the address is not confirmed', `${CONFIRM} \`everswarm cluster notify test\` sends that mail again.`],
  none: ['the subscription has expired, or somebody has ended it', ASK_AGAIN],
};

export function createMailChannel(address: string, { topics, topic, alarmTopic }: MailTools): MailChannel {
  /**
   * True if the address subscribes to CloudWatch's alarm topic. In doubt it is false, as two mails are better than
   * none.
   */
  async function getsAlarmsAlready(): Promise<boolean> {
    try {
      return alarmTopic !== undefined && (await topics.stateOf(alarmTopic, address)) === 'confirmed';
    } catch (error) {
      if (!isAwsError(error)) throw error;
      return false;
    }
  }
  return {
    kind: 'email',
    to: address,
    async send(message) {
      if (message.kind === 'alarm' && (await getsAlarmsAlready())) return;
      await topics.publish(topic, formatMail(message));
    },
    async check() {
      const state = await topics.stateOf(topic, address);
      if (state !== 'confirmed') throw new ChannelError(...UNCONFIRMED[state]);
    },
    async askToConfirm() {
      if ((await topics.stateOf(topic, address)) === 'confirmed') return false;
      await topics.subscribe(topic, address);
      return true;
    },
  };
}
