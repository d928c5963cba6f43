import { textHash } from './text/text-hash.ts';

/** The name of the notification function. It is fixed, so that the command line finds it even if the table is lost. */
export function notifyFunctionName(cluster: string): string {
  return `everswarm-${cluster}-notify`;
}

/**
 * The name of the SNS topic for one e-mail address. Each address has its own topic, so that deleting the topic stops
 * the mails when the address is removed from `swarm.yaml`. Deleting only the subscription would not be enough, because
 * CloudFormation doesn't know a subscription that was requested again later.
 */
export function mailTopicName(cluster: string, address: string): string {
  return `everswarm-${cluster}-mail-${textHash(address).slice(0, 12)}`;
}

/** The table's partition key for the record of sent notifications. Their function may use no other partition. */
export function deliveriesKey(cluster: string): string {
  return `NOTIFY#${cluster}`;
}

/** The event of a test notification. It has its own source, so that the rules of `onEvent` don't pass it on. */
export const TEST_EVENT = { source: 'everswarm.test', type: 'Test Message' } as const;

export const ALARM_EVENT = { source: 'aws.cloudwatch', type: 'CloudWatch Alarm State Change' } as const;

/** The timeout of the notification function, in seconds. No delivery can last longer. */
export const NOTIFY_SECONDS = 55;
