import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, GetCommand, PutCommand } from '@aws-sdk/lib-dynamodb';
import { isConditionalCheckFailed } from '../../aws/errors.ts';
import { EVENT_LIFETIME, EXPIRES_AT } from '../../aws/store/keys.ts';
import type { Clock } from '../../base/clock.ts';
import { deliveriesKey, NOTIFY_SECONDS } from '../../base/notify-names.ts';
import { textHash } from '../../base/text/text-hash.ts';
import { SECOND } from '../../base/time.ts';
import { DELIVERY, type Delivery } from './questions.ts';

/** Names a notification and the channel (`to`) that should get it: an e-mail address, or the chat. */
export interface AddressedMessage {
  /** The notification's ID (`NotifyMessage.id`), which stays the same if its event arrives twice. */
  readonly id: string;
  readonly to: string;
}

/** Records in DynamoDB which notification channel has received which message. Each method throws AWS's errors. */
export interface Deliveries {
  /**
   * Claims a message for one attempt to send it, so that it is not sent twice.
   * @param owner differs for each attempt
   * @returns false if the message was sent already, or another attempt is sending it
   */
  claim(parcel: AddressedMessage, owner: string): Promise<boolean>;
  /** Stores the result of an attempt, and ends its claim. After a failure, the message can be claimed again. */
  record(parcel: AddressedMessage, delivery: Delivery): Promise<void>;
  /** Reads the result of a delivery to a channel. @param id the message's ID. Without it, the channel's last message */
  find(to: string, id?: string): Promise<Delivery | undefined>;
}

export interface DeliveriesOptions {
  readonly client: DynamoDBDocumentClient;
  readonly table: string;
  readonly cluster: string;
  readonly clock: Clock;
}

/**
 * Creates a DynamoDB client with short timeouts, because a notification must go out even if DynamoDB doesn't answer.
 */
export function createDeliveriesClient(): DynamoDBDocumentClient {
  const requestHandler = { connectionTimeout: 1_000, requestTimeout: 2_000, throwOnRequestTimeout: true };
  return DynamoDBDocumentClient.from(new DynamoDBClient({ maxAttempts: 3, requestHandler }));
}

/**
 * Records sent notifications as the DynamoDB items `SENT#<hash>` and `LAST#<channel>`, in their own partition. Both
 * kinds of item expire after the same time as the event log's entries.
 */
export function createDeliveries({ client, table: TableName, cluster, clock }: DeliveriesOptions): Deliveries {
  const keyOf = (to: string, id?: string) => ({
    pk: deliveriesKey(cluster),
    sk: id === undefined ? `LAST#${to}` : `SENT#${textHash(JSON.stringify([id, to]))}`,
  });
  const expiry = () => ({ [EXPIRES_AT]: Math.floor(clock.now() / SECOND) + EVENT_LIFETIME });
  return {
    async claim({ id, to }, owner) {
      const now = clock.now();
      const claim = new PutCommand({
        TableName,
        Item: { ...keyOf(to, id), ...expiry(), claimedBy: owner, freeAt: now + NOTIFY_SECONDS * SECOND },
        // The owner's own claim is accepted, because the SDK repeats a request whose answer was lost.
        ConditionExpression: 'attribute_not_exists(pk) OR freeAt <= :now OR claimedBy = :owner',
        ExpressionAttributeValues: { ':now': now, ':owner': owner },
      });
      try {
        await client.send(claim);
        return true;
      } catch (error) {
        if (isConditionalCheckFailed(error)) return false;
        throw error;
      }
    },
    async record({ id, to }, { at, problem }) {
      const item = { ...expiry(), at, ...(problem && { problem, freeAt: 0 }) };
      await client.send(new PutCommand({ TableName, Item: { ...keyOf(to, id), ...item } }));
      await client.send(new PutCommand({ TableName, Item: { ...keyOf(to), ...item } }));
    },
    async find(to, id) {
      const { Item } = await client.send(new GetCommand({ TableName, Key: keyOf(to, id), ConsistentRead: true }));
      return DELIVERY.safeParse(Item).data;
    },
  };
}
