import { DescribeTableCommand, UpdateTableCommand } from '@aws-sdk/client-dynamodb';
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import type { Clock } from '../../base/clock.ts';
import { SECOND } from '../../base/time.ts';
import { pollUntil } from '../../base/waiting.ts';
import { retryTableChange } from '../calls/until-accepted.ts';
import { errorCode, isNotFound } from '../errors.ts';

const POLL_INTERVAL = SECOND;

export interface ProtectionTools {
  readonly dynamo: DynamoDBDocumentClient;
  readonly clock: Clock;
}

/**
 * Switches the deletion protection of a table on or off, and waits until the table can be changed or deleted again.
 * DynamoDB refuses both while it still carries out an earlier change.
 * @returns false if there is no such table
 * @throws AWS's errors
 */
export async function protectTable(
  table: string,
  DeletionProtectionEnabled: boolean,
  { dynamo, clock }: ProtectionTools,
): Promise<boolean> {
  const TableName = table;
  const checkAndRequest = async () => {
    const { Table } = await dynamo.send(new DescribeTableCommand({ TableName }));
    if (Table?.TableStatus !== 'ACTIVE') return undefined;
    if ((Table.DeletionProtectionEnabled ?? false) === DeletionProtectionEnabled) return true;
    await requestTableChange(clock, () =>
      dynamo.send(new UpdateTableCommand({ TableName, DeletionProtectionEnabled })),
    );
    return undefined;
  };
  try {
    await pollUntil(checkAndRequest, { clock, interval: POLL_INTERVAL });
    return true;
  } catch (error) {
    if (isNotFound(error)) return false;
    throw error;
  }
}

/** Sends a change of the table. If another change has just begun, it returns quietly, and the caller checks again. */
async function requestTableChange(clock: Clock, send: () => Promise<unknown>): Promise<void> {
  try {
    // Retry while DynamoDB throttles the change. It allows only one change of a table's deletion protection in 15 s,
    // and a rollback of CloudFormation can ask for the next one sooner.
    await retryTableChange(clock, 'ThrottlingException', send);
  } catch (error) {
    if (errorCode(error) !== 'ResourceInUseException') throw error;
  }
}
