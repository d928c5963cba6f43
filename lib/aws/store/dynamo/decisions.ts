import { UpdateCommand } from '@aws-sdk/lib-dynamodb';
import { SECOND } from '../../../base/time.ts';
import { isConditionalCheckFailed } from '../../errors.ts';
import { readCancellationReasons } from '../errors.ts';
import { EXPIRES_AT } from '../keys.ts';
import { readRecordItem, recordKey, recordName } from '../record-kinds.ts';
import { retryRefused } from '../retry.ts';
import type { Store } from '../store.ts';
import { readItemFromError } from './failed-condition.ts';
import type { DynamoTable } from './table.ts';
import type { DynamoWrites, Transaction } from './writes.ts';

type DecisionMethods =
  | 'putRollout'
  | 'setRolloutPause'
  | 'setPause'
  | 'setRetry'
  | 'setOrder'
  | 'setDiskOrder'
  | 'setRecovery'
  | 'beginRecovery';

/** Placeholders for attribute names, because several of the names are reserved words in DynamoDB's expressions. */
const NAMES = { '#group': 'group', '#good': 'good', '#pause': 'pause', '#resumedAt': 'resumedAt' };
const RECOVERY = { '#recovery': 'recovery', '#begunAt': 'begunAt' };
const COUNT = { '#decisions': 'decisions' };

/**
 * Creates the methods of `Store` that write operators' requests to DynamoDB, such as pausing a rollout. Operators write
 * them without the controller's lock (lease). So the attribute `decisions` on a rollout's item counts its pauses and
 * resumptions, which keeps the controller from overwriting a request that it has not seen.
 * @param decisionsSeen returns that count as the newest `load()` has read it, by the sort key of the rollout
 */
export function createDecisionMethods(
  table: DynamoTable,
  writes: DynamoWrites,
  decisionsSeen: (sk: string) => number,
): Pick<Store, DecisionMethods> {
  const { at, item, underLease } = writes;
  const rollout = (group: string) => ({ TableName: table.table, Key: at(recordKey('rollouts', group)) });

  async function setOrder(kind: 'orders' | 'diskOrders', id: string, order: object | undefined): Promise<void> {
    const command = new UpdateCommand({
      TableName: table.table,
      Key: at(recordKey(kind, id)),
      // A request (order) that the operator withdraws gets an expiry time, so that DynamoDB's TTL deletes its item.
      UpdateExpression:
        order === undefined ? 'SET #order = :order, #expires = :now' : 'SET #order = :order REMOVE #expires',
      ExpressionAttributeNames: { '#order': 'order', '#expires': EXPIRES_AT },
      ExpressionAttributeValues: {
        ':order': item(kind, id, { order })['order'] ?? null,
        ...(order === undefined && { ':now': Math.floor(table.clock.now() / SECOND) }),
      },
    });
    await retryRefused(table.clock, recordName(kind, id), () => table.client.send(command));
  }

  return {
    async putRollout(lease, record) {
      const what = recordName('rollouts', record.group);
      const { group, good = null, pause = null, resumedAt = null } = item('rollouts', record.group, record);
      const fullUpdate: Transaction[number] = {
        Update: {
          ...rollout(record.group),
          UpdateExpression: 'SET #group = :group, #good = :good, #pause = :pause, #resumedAt = :resumedAt',
          ConditionExpression: 'attribute_not_exists(#decisions) OR #decisions = :seen',
          ExpressionAttributeNames: { ...NAMES, ...COUNT },
          ExpressionAttributeValues: {
            ':group': group,
            ':good': good,
            ':pause': pause,
            ':resumedAt': resumedAt,
            ':seen': decisionsSeen(recordKey('rollouts', record.group)),
          },
        },
      };
      try {
        await underLease(lease, what, fullUpdate);
      } catch (error) {
        if (readCancellationReasons(error)[1] !== 'ConditionalCheckFailed') throw error;
        const updateOfGoodOnly: Transaction[number] = {
          Update: {
            ...rollout(record.group),
            UpdateExpression: 'SET #good = :good',
            ExpressionAttributeNames: { '#good': 'good' },
            ExpressionAttributeValues: { ':good': good },
          },
        };
        await underLease(lease, what, updateOfGoodOnly);
      }
    },

    async setRolloutPause(group, pause) {
      const resumed = pause === undefined ? ':now' : 'if_not_exists(#resumedAt, :none)';
      const command = new UpdateCommand({
        ...rollout(group),
        UpdateExpression:
          'SET #group = :group, #good = if_not_exists(#good, :none), #pause = :pause, ' +
          `#resumedAt = ${resumed} ADD #decisions :one`,
        ExpressionAttributeNames: { ...NAMES, ...COUNT },
        ExpressionAttributeValues: {
          ':group': group,
          ':pause': item('rollouts', group, { group, pause })['pause'] ?? null,
          ':none': null,
          ':one': 1,
          ...(pause === undefined && { ':now': table.clock.now() }),
        },
      });
      await retryRefused(table.clock, `the decision on the rollout of ${group}`, () => table.client.send(command));
    },

    async setPause(pause) {
      const command = new UpdateCommand({
        TableName: table.table,
        Key: at(recordKey('pause', undefined)),
        // Resuming stores null instead of deleting the item, because operators have no permission to delete items.
        UpdateExpression: 'SET #pause = :pause',
        ExpressionAttributeNames: { '#pause': 'pause' },
        ExpressionAttributeValues: { ':pause': item('pause', undefined, { pause })['pause'] ?? null },
      });
      await retryRefused(table.clock, recordName('pause', undefined), () => table.client.send(command));
    },

    async setRetry(retry) {
      const { by, generations, at: requestedAt = null } = item('retry', undefined, retry);
      const command = new UpdateCommand({
        TableName: table.table,
        Key: at(recordKey('retry', undefined)),
        UpdateExpression: 'SET #by = :by, #generations = :generations, #at = :at',
        ExpressionAttributeNames: { '#by': 'by', '#generations': 'generations', '#at': 'at' },
        ExpressionAttributeValues: { ':by': by, ':generations': generations, ':at': requestedAt },
      });
      await retryRefused(table.clock, recordName('retry', undefined), () => table.client.send(command));
    },

    setOrder: (instanceId, order) => setOrder('orders', instanceId, order),
    setDiskOrder: (volume, order) => setOrder('diskOrders', volume, order),

    async setRecovery(recovery) {
      const key = at(recordKey('recovery', undefined));
      const command = new UpdateCommand({
        TableName: table.table,
        Key: key,
        UpdateExpression: 'SET #recovery = :recovery',
        ConditionExpression: 'attribute_not_exists(#begunAt)',
        ExpressionAttributeNames: RECOVERY,
        ExpressionAttributeValues: { ':recovery': item('recovery', undefined, { recovery })['recovery'] ?? null },
        ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
      });
      try {
        await retryRefused(table.clock, recordName('recovery', undefined), () => table.client.send(command));
        return recovery;
      } catch (error) {
        if (!isConditionalCheckFailed(error)) throw error;
        return readRecordItem('recovery', key, readItemFromError(error) ?? {});
      }
    },

    async beginRecovery(lease, { survivor, requestedAt }) {
      const begin: Transaction[number] = {
        Update: {
          TableName: table.table,
          Key: at(recordKey('recovery', undefined)),
          UpdateExpression: 'SET #begunAt = :now',
          ConditionExpression: '#recovery.#survivor = :survivor AND #recovery.#requestedAt = :requestedAt',
          ExpressionAttributeNames: { ...RECOVERY, '#survivor': 'survivor', '#requestedAt': 'requestedAt' },
          ExpressionAttributeValues: { ':now': table.clock.now(), ':survivor': survivor, ':requestedAt': requestedAt },
        },
      };
      try {
        await underLease(lease, 'the start of the recovery', begin);
        return true;
      } catch (error) {
        if (readCancellationReasons(error)[1] !== 'ConditionalCheckFailed') throw error;
        return false;
      }
    },
  };
}
