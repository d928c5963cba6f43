import { type EC2Client, type Filter, paginateDescribeSnapshots, type Snapshot } from '@aws-sdk/client-ec2';
import { TAG } from '../../base/names.ts';
import type { Timestamp } from '../../base/time.ts';
import { tagOf } from '../calls/aws-fields.ts';

/** A snapshot of the EBS volume on which a machine with a fixed IP address (logical ID) keeps Docker's data. */
export interface SnapshotSeen {
  readonly id: string;
  readonly logicalId: string;
  readonly group: string | undefined;
  readonly volumeId: string | undefined;
  /** The policy and schedule of Data Lifecycle Manager that took the snapshot; `undefined` if somebody else did. */
  readonly schedule: string | undefined;
  /** When the snapshot was started. It has the data of this moment. */
  readonly takenAt: Timestamp;
  readonly state: 'pending' | 'completed' | 'error';
  readonly volumeSizeGiB: number;
  /** The size in bytes of a full copy of the snapshot's data; `undefined` if EC2 doesn't say. */
  readonly bytes: number | undefined;
}

/** All snapshots with the cluster's tag, the newest first. @throws AWS's errors */
export async function readSnapshots(ec2: EC2Client, cluster: string): Promise<readonly SnapshotSeen[]> {
  const snapshots = await describeSnapshots(ec2, [
    { Name: `tag:${TAG.cluster}`, Values: [cluster] },
    { Name: 'tag-key', Values: [TAG.logicalId] },
  ]);
  return snapshots.flatMap(toStateVolumeSnapshots).sort((a, b) => b.takenAt - a.takenAt);
}

/**
 * Finds the newest complete snapshot of the same EBS volume that is newer than this backup and lacks the cluster's
 * tags. AWS doesn't document whether the final snapshot that CloudFormation takes has the tags.
 * @throws AWS's errors
 */
export async function readUntaggedAfter(
  ec2: EC2Client,
  { volumeId, takenAt }: SnapshotSeen,
): Promise<string | undefined> {
  if (volumeId === undefined) return undefined;
  const timeOf = ({ StartTime }: Snapshot) => StartTime?.getTime() ?? 0;
  const isTagged = ({ Tags = [] }: Snapshot) => Tags.some(({ Key }) => Key === TAG.logicalId);
  return (await describeSnapshots(ec2, [{ Name: 'volume-id', Values: [volumeId] }]))
    .filter((snapshot) => snapshot.State === 'completed' && timeOf(snapshot) > takenAt && !isTagged(snapshot))
    .sort((a, b) => timeOf(b) - timeOf(a))[0]?.SnapshotId;
}

export async function describeSnapshots(
  client: EC2Client,
  Filters: Filter[],
  abortSignal?: AbortSignal,
): Promise<readonly Snapshot[]> {
  const snapshots: Snapshot[] = [];
  // Ask only for our own snapshots, because those that others share with this account can have the same tags.
  const input = { OwnerIds: ['self'], Filters };
  for await (const page of paginateDescribeSnapshots({ client, pageSize: 1000 }, input, { abortSignal })) {
    snapshots.push(...(page.Snapshots ?? []));
  }
  return snapshots;
}

export function toStateVolumeSnapshots(snapshot: Snapshot): readonly SnapshotSeen[] {
  const facts = readCommonSnapshotFields(snapshot);
  const logicalId = tagOf(snapshot.Tags, TAG.logicalId);
  if (facts === undefined || logicalId === undefined) return [];
  return [{ ...facts, logicalId, group: tagOf(snapshot.Tags, TAG.group) }];
}

/** Reads the fields that snapshots of services' disks and of machines' volumes share. `undefined` if EC2 omits some. */
export function readCommonSnapshotFields(snapshot: Snapshot): Omit<SnapshotSeen, 'logicalId' | 'group'> | undefined {
  const { SnapshotId: id, StartTime, State, Tags } = snapshot;
  if (id === undefined || StartTime === undefined) return undefined;
  const policy = tagOf(Tags, 'aws:dlm:lifecycle-policy-id');
  return {
    id,
    volumeId: snapshot.VolumeId,
    schedule: policy === undefined ? undefined : `${policy}/${tagOf(Tags, 'aws:dlm:lifecycle-schedule-name') ?? ''}`,
    takenAt: StartTime.getTime(),
    state: State === 'completed' || State === 'error' ? State : 'pending',
    volumeSizeGiB: snapshot.VolumeSize ?? 0,
    bytes: snapshot.FullSnapshotSizeInBytes,
  };
}
