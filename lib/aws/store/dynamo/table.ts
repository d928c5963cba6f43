import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import type { Clock } from '../../../base/clock.ts';
import { clusterKey } from '../keys.ts';

/** A cluster's partition of the table, and the client to access it. */
export interface DynamoTable {
  readonly client: DynamoDBDocumentClient;
  readonly table: string;
  readonly pk: string;
  readonly clock: Clock;
}

export interface DynamoTableOptions {
  readonly client: DynamoDBDocumentClient;
  readonly table: string;
  readonly cluster: string;
  readonly clock: Clock;
}

export function createDynamoTable({ client, table, cluster, clock }: DynamoTableOptions): DynamoTable {
  return { client, table, pk: clusterKey(cluster), clock };
}
