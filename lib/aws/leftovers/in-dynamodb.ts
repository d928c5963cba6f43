import {
  type BackupSummary,
  DeleteTableCommand,
  DescribeTableCommand,
  ListTablesCommand,
  ListTagsOfResourceCommand,
} from '@aws-sdk/client-dynamodb';
import { TAG } from '../../base/names.ts';
import { GIB } from '../../spec/cost/stored-items.ts';
import { tagOf } from '../calls/aws-fields.ts';
import { isNotFound } from '../errors.ts';
import { protectTable } from '../store/protect-table.ts';
import { listTableBackups } from '../store/table-backups.ts';
import { createdResourceIds, type StackHistory } from './history.ts';
import type { Leftover, RegionAccess } from './leftover.ts';

/** Finds the cluster's table if it was retained, and the backups of each table that it had. @throws AWS's errors */
export async function findLeftoverTables(
  aws: RegionAccess,
  cluster: string,
  history: StackHistory,
): Promise<Leftover[]> {
  const leftovers: Leftover[] = [];
  for (const name of await listCandidateTables(aws)) leftovers.push(...(await describeTableIfOwn(aws, cluster, name)));
  const names = new Set([...leftovers.map(({ id }) => id), ...createdResourceIds(history, 'AWS::DynamoDB::Table')]);
  for (const name of names) leftovers.push(...(await listTableBackups(aws.dynamo, name, 'ALL')).map(toLeftoverBackup));
  return leftovers;
}

/** Lists the tables that may be a cluster's. The filter by name only saves requests: the cluster's tag decides. */
async function listCandidateTables({ dynamo }: RegionAccess): Promise<string[]> {
  const names: string[] = [];
  let from: string | undefined;
  do {
    const page = await dynamo.send(new ListTablesCommand({ ExclusiveStartTableName: from }));
    names.push(...(page.TableNames ?? []));
    from = page.LastEvaluatedTableName;
  } while (from !== undefined);
  return names.filter((name) => name.includes('StoreTable'));
}

async function describeTableIfOwn(aws: RegionAccess, cluster: string, TableName: string): Promise<Leftover[]> {
  try {
    const { Table = {} } = await aws.dynamo.send(new DescribeTableCommand({ TableName }));
    if (Table.TableStatus === 'DELETING') return [];
    const { Tags } = await aws.dynamo.send(new ListTagsOfResourceCommand({ ResourceArn: Table.TableArn }));
    if (tagOf(Tags, TAG.cluster) !== cluster) return [];
    const bytes = Table.TableSizeBytes ?? 0;
    const remove = async () =>
      (await protectTable(TableName, false, aws)) && (await aws.dynamo.send(new DeleteTableCommand({ TableName })));
    const what = 'specs and events';
    return [{ kind: 'table', id: TableName, what, bytes, billed: [['table', bytes / GIB]], remove }];
  } catch (error) {
    if (isNotFound(error)) return [];
    throw error;
  }
}

/**
 * Describes a table's backup as a leftover, which is never deleted here. DynamoDB's own backup of a deleted table is
 * free, and only DynamoDB can delete it.
 */
function toLeftoverBackup(backup: BackupSummary): Leftover {
  const { BackupName: id = '', BackupSizeBytes: bytes, BackupExpiryDateTime: end } = backup;
  const common = { kind: 'table backup', id, what: 'specs and events', bytes } as const;
  return backup.BackupType === 'SYSTEM'
    ? { ...common, billed: [], stays: `DynamoDB deletes it on ${end?.toISOString().slice(0, 10)}` }
    : { ...common, billed: [['tableBackup', (bytes ?? 0) / GIB]], stays: 'a person made it; delete it in DynamoDB' };
}
