import { DescribeLockedSnapshotsCommand, type EC2Client, LockSnapshotCommand } from '@aws-sdk/client-ec2';

export interface SnapshotLock {
  /** Milliseconds since the epoch. */
  readonly until: number;
  /** True if no user can remove it, not even the account's root user. */
  readonly isCompliance: boolean;
}

/** The locks that are in force in the client's Region, by the id of their snapshot. @throws AWS's errors */
export async function readLocks(ec2: EC2Client): Promise<ReadonlyMap<string, SnapshotLock>> {
  const locks = new Map<string, SnapshotLock>();
  let NextToken: string | undefined;
  do {
    const page = await ec2.send(new DescribeLockedSnapshotsCommand({ MaxResults: 1000, NextToken }));
    for (const { SnapshotId, LockState, LockExpiresOn } of page.Snapshots ?? []) {
      if (SnapshotId === undefined || LockExpiresOn === undefined || LockState === 'expired') continue;
      locks.set(SnapshotId, { until: LockExpiresOn.getTime(), isCompliance: LockState === 'compliance' });
    }
    NextToken = page.NextToken;
  } while (NextToken);
  return locks;
}

/** No user can undo this. It names days and no date, because IAM's cap is for days. @throws AWS's errors */
export async function lockSnapshot(ec2: EC2Client, SnapshotId: string, days: number): Promise<void> {
  await ec2.send(new LockSnapshotCommand({ SnapshotId, LockMode: 'compliance', LockDuration: days }));
}
