import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient, GetCommand, PutCommand } from '@aws-sdk/lib-dynamodb';
import { isConditionalCheckFailed } from '../../aws/errors.ts';
import { EVENT_LIFETIME, EXPIRES_AT } from '../../aws/store/keys.ts';
import type { Clock } from '../../base/clock.ts';
import { deliveriesKey, NOTIFY_SECONDS } from '../../base/notify-names.ts';
import { textHash } from '../../base/text/text-hash.ts';
import { DELIVERY, type Delivery } from './questions.ts';

/** A message for one channel. */
export interface AddressedMessage {
  /** The id of the message. */
  readonly id: string;
  readonly to: string;
}

/** Which channel has got which message. Each method throws AWS's errors. */
export interface Deliveries {
  /** @param owner differs for each attempt @returns false if the message was sent, or another attempt is sending it */
  claim(parcel: AddressedMessage, owner: string): Promise<boolean>;
  /** Ends a claim. After a failure, the message can be claimed again. */
  record(parcel: AddressedMessage, delivery: Delivery): Promise<void>;
  /** @param id of a message @default the channel's last one */
  find(to: string, id?: string): Promise<Delivery | undefined>;
}

export interface DeliveriesOptions {
  readonly client: DynamoDBDocumentClient;
  readonly table: string;
  readonly cluster: string;
  readonly clock: Clock;
}

/** It gives up early, because a message must go out without the table, too. */
export function createDeliveriesClient(): DynamoDBDocumentClient {
  const requestHandler = { connectionTimeout: 1_000, requestTimeout: 2_000, throwOnRequestTimeout: true };
  return DynamoDBDocumentClient.from(new DynamoDBClient({ maxAttempts: 3, requestHandler }));
}

/** The items `SENT#<hash>` and `LAST#<channel>`, in a partition of their own. Both expire like events. */
export function createDeliveries({ client, table: TableName, cluster, clock }: DeliveriesOptions): Deliveries {
  const keyOf = (to: string, id?: string) => ({
    pk: deliveriesKey(cluster),
    sk: id === undefined ? `LAST#${to}` : `SENT#${textHash(JSON.stringify([id, to]))}`,
  });
  const expiry = () => ({ [EXPIRES_AT]: Math.floor(clock.now() / 1000) + EVENT_LIFETIME });
  return {
    async claim({ id, to }, owner) {
      const now = clock.now();
      const claim = new PutCommand({
        TableName,
        Item: { ...keyOf(to, id), ...expiry(), claimedBy: owner, freeAt: now + NOTIFY_SECONDS * 1000 },
        // The SDK repeats a request whose answer was lost, and then finds its own claim.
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
