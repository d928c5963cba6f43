import { type BackupSummary, type BackupTypeFilter, ListBackupsCommand } from '@aws-sdk/client-dynamodb';
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';

/** The backups of a table, also of a deleted one. @throws AWS's errors */
export async function listTableBackups(
  dynamo: Pick<DynamoDBDocumentClient, 'send'>,
  TableName: string,
  BackupType: BackupTypeFilter,
): Promise<BackupSummary[]> {
  const backups: BackupSummary[] = [];
  let from: string | undefined;
  do {
    const page = await dynamo.send(new ListBackupsCommand({ TableName, BackupType, ExclusiveStartBackupArn: from }));
    backups.push(...(page.BackupSummaries ?? []));
    from = page.LastEvaluatedBackupArn;
  } while (from !== undefined);
  return backups;
}
