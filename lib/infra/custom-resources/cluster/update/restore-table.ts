import {
  type BackupSummary,
  DescribeTableCommand,
  DescribeTimeToLiveCommand,
  RestoreTableFromBackupCommand,
  TagResourceCommand,
  UpdateContinuousBackupsCommand,
  UpdateTimeToLiveCommand,
} from '@aws-sdk/client-dynamodb';
import { retryTableChange } from '../../../../aws/calls/until-accepted.ts';
import { DeploymentError } from '../../../../aws/deployment-error.ts';
import { isNotFound } from '../../../../aws/errors.ts';
import { EXPIRES_AT } from '../../../../aws/store/keys.ts';
import { type ProtectionTools, protectTable } from '../../../../aws/store/protect-table.ts';
import { listTableBackups } from '../../../../aws/store/table-backups.ts';
import { TAG } from '../../../../base/names.ts';
import { SECOND, type Timestamp } from '../../../../base/time.ts';
import { pollUntil } from '../../../../base/waiting.ts';

const POLL_INTERVAL = 5 * SECOND;

export interface LostTable extends ProtectionTools {
  readonly cluster: string;
  readonly table: string;
}

export interface RestoredTable {
  /** When the controller's DynamoDB table was deleted, or `undefined` if it existed and needed no restore. */
  readonly deletedAt: Timestamp | undefined;
}

/**
 * Restores the controller's table under its old name, so that CloudFormation and the functions find it again. DynamoDB
 * keeps a backup of each deleted table with point-in-time recovery for 35 days, with the state at its deletion.
 *
 * A backup has none of the table's settings, so this also restores those. It can be repeated at any point.
 * Source: https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_RestoreTableFromBackup.html
 *
 * @param began called when DynamoDB begins to restore, which takes minutes
 * @throws DeploymentError `NoBackup`; AWS's errors
 */
export async function restoreTable(lost: LostTable, began: () => void = () => {}): Promise<RestoredTable> {
  const { dynamo, table } = lost;
  let deletedAt: number | undefined;
  if ((await readTableStatus(lost)) === undefined) {
    const backup = await newestBackup(lost);
    deletedAt = backup.BackupCreationDateTime?.getTime();
    await dynamo.send(new RestoreTableFromBackupCommand({ TargetTableName: table, BackupArn: backup.BackupArn }));
    began();
  }
  const checkActive = async () => (await readTableStatus(lost)) === 'ACTIVE' || undefined;
  await pollUntil(checkActive, { clock: lost.clock, interval: POLL_INTERVAL });
  await restoreSettings(lost);
  return { deletedAt };
}

async function readTableStatus({ dynamo, table }: LostTable): Promise<string | undefined> {
  try {
    return (await dynamo.send(new DescribeTableCommand({ TableName: table }))).Table?.TableStatus;
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}

async function newestBackup({ dynamo, table, cluster }: LostTable): Promise<BackupSummary> {
  const backups = await listTableBackups(dynamo, table, 'SYSTEM');
  const time = ({ BackupCreationDateTime: at }: BackupSummary) => at?.getTime() ?? 0;
  const [newest] = backups.sort((a, b) => time(b) - time(a));
  if (newest !== undefined) return newest;
  const found = `the table ${table} of cluster "${cluster}" does not exist, and DynamoDB has no backup of it`;
  const remedy =
    'Run `npx cdk deploy --revert-drift -c renew=true`: it creates a new table, and the controller keeps the machines.';
  throw new DeploymentError('NoBackup', `${found}. ${remedy}`);
}

async function restoreSettings(lost: LostTable): Promise<void> {
  const { dynamo, cluster, table: TableName } = lost;
  const { TimeToLiveDescription: expiry } = await dynamo.send(new DescribeTimeToLiveCommand({ TableName }));
  // DynamoDB refuses to switch the time to live on twice.
  if (expiry?.TimeToLiveStatus !== 'ENABLED' && expiry?.TimeToLiveStatus !== 'ENABLING') {
    const TimeToLiveSpecification = { AttributeName: EXPIRES_AT, Enabled: true };
    await dynamo.send(new UpdateTimeToLiveCommand({ TableName, TimeToLiveSpecification }));
  }
  const PointInTimeRecoverySpecification = { PointInTimeRecoveryEnabled: true };
  await retryTableChange(lost.clock, 'ContinuousBackupsUnavailableException', () =>
    dynamo.send(new UpdateContinuousBackupsCommand({ TableName, PointInTimeRecoverySpecification })),
  );
  const { Table } = await dynamo.send(new DescribeTableCommand({ TableName }));
  await dynamo.send(
    new TagResourceCommand({ ResourceArn: Table?.TableArn, Tags: [{ Key: TAG.cluster, Value: cluster }] }),
  );
  await protectTable(TableName, true, lost);
}
