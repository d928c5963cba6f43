import { DeleteLogGroupCommand } from '@aws-sdk/client-cloudwatch-logs';
import { DeleteSnapshotCommand, type EC2Client, paginateDescribeSnapshots, type Snapshot } from '@aws-sdk/client-ec2';
import { errorCode } from '../../../lib/aws/errors.ts';
import { TAG } from '../../../lib/base/names.ts';
import type { Clients } from '../account.ts';
import { readCreated } from '../created.ts';
import type { Findings } from '../findings.ts';
import type { RunNames } from '../names.ts';

/** Data Lifecycle Manager sets this tag on each backup. */
const BACKUP_TAG = 'aws:dlm:lifecycle-policy-id';

/**
 * Deletes what outlives the stack of a cluster: the snapshots of its volumes, and the logs of its functions.
 * @param findings receive the tags of the last snapshots
 * @throws AWS's errors
 */
export async function removeKept(
  { cloudformation, ec2, logs }: Pick<Clients, 'cloudformation' | 'ec2' | 'logs'>,
  names: RunNames,
  findings: Findings | undefined,
): Promise<void> {
  const created = await readCreated(cloudformation, names);
  const snapshots = await snapshotsOf(ec2, created('AWS::EC2::Volume'));
  const last = snapshots.filter((snapshot) => !hasTag(snapshot, BACKUP_TAG));
  if (last.length > 0) findings?.answers.set('last-snapshot', describeTags(last));
  for (const { SnapshotId } of snapshots) await ec2.send(new DeleteSnapshotCommand({ SnapshotId }));
  for (const logGroupName of created('AWS::Logs::LogGroup')) {
    await logs.send(new DeleteLogGroupCommand({ logGroupName })).catch((error: unknown) => {
      if (errorCode(error) !== 'ResourceNotFoundException') throw error;
    });
  }
}

/** Finds them by their volume, because a last snapshot may have no tags. */
async function snapshotsOf(client: EC2Client, volumeIds: readonly string[]): Promise<readonly Snapshot[]> {
  // A filter without values could match every snapshot of the account.
  if (volumeIds.length === 0) return [];
  const request = { OwnerIds: ['self'], Filters: [{ Name: 'volume-id', Values: [...volumeIds] }] };
  const found: Snapshot[] = [];
  for await (const { Snapshots = [] } of paginateDescribeSnapshots({ client }, request)) found.push(...Snapshots);
  return found;
}

/** `everswarm restore` finds a snapshot by two tags of its volume. */
function describeTags(snapshots: readonly Snapshot[]): string {
  const tagged = snapshots.filter((one) => hasTag(one, TAG.cluster) && hasTag(one, TAG.logicalId)).length;
  const keys = new Set(snapshots.flatMap(({ Tags = [] }) => Tags.map(({ Key }) => Key)));
  return `${tagged} of ${snapshots.length} have them. Their tags: ${[...keys].toSorted().join(', ') || 'none'}`;
}

function hasTag({ Tags = [] }: Snapshot, key: string): boolean {
  return Tags.some(({ Key }) => Key === key);
}
