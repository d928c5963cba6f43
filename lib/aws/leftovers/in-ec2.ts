import {
  DeleteSnapshotCommand,
  DescribeAddressesCommand,
  type Filter,
  paginateDescribeVolumes,
  ReleaseAddressCommand,
  type Snapshot,
  type Volume,
} from '@aws-sdk/client-ec2';
import { BACKUP_SCHEDULES, TAG } from '../../base/names.ts';
import { momentInWords } from '../../base/text/words.ts';
import { CHANGED_BETWEEN_BACKUPS, CHANGED_PER_HOUR } from '../../spec/cost/disk-items.ts';
import { HOURS_A_MONTH } from '../../spec/cost/prices.ts';
import { type BilledUnits, GIB, listBilledVolumeUnits } from '../../spec/cost/stored-items.ts';
import { clusterFilter, tagOf } from '../calls/aws-fields.ts';
import { splitIntoBatches } from '../calls/in-batches.ts';
import { deleteDisk } from '../ec2/disk-deletion.ts';
import { readLocks, type SnapshotLock } from '../ec2/snapshot-locks.ts';
import { describeSnapshots } from '../ec2/state-volume-snapshots.ts';
import { isAwsError } from '../errors.ts';
import { createdResourceIds, type StackHistory } from './history.ts';
import {
  collectPages,
  copySourceRegionOf,
  type Leftover,
  type LeftoverRemovalOrReason,
  type RegionAccess,
} from './leftover.ts';

/*
 * Finds what a removed cluster has left in EC2: EBS volumes, snapshots and Elastic IPs. All functions here throw AWS's
 * errors.
 */

/** The maximum number of values in one filter of EC2. */
const MAX_FILTER_VALUES = 200;
/** The placeholder that EC2 reports as the volume ID of every copied snapshot. */
const VOLUME_ID_OF_COPIES = 'vol-ffffffff';
const LIFECYCLE_POLICY_TAG = 'aws:dlm:lifecycle-policy-id';

const attachmentOf = ({ Attachments = [] }: Volume) => Attachments.find(({ State }) => State !== 'detached');

/** Finds the EBS volumes that a removed cluster has left behind: services' disks, and those with Docker's own data. */
export async function findLeftoverVolumes(aws: RegionAccess, cluster: string): Promise<Leftover[]> {
  return (await describeVolumes(aws, clusterFilter(cluster))).map((volume) => {
    const { VolumeId: id = '', Size = 0, VolumeType = 'gp3', Iops = 0 } = volume;
    const user = attachmentOf(volume);
    const removal: LeftoverRemovalOrReason =
      user === undefined ? { remove: () => deleteDisk(aws.ec2, id) } : { stays: `${user.InstanceId} uses it` };
    const kind = tagOf(volume.Tags, TAG.volume) === undefined ? 'volume' : 'disk';
    const billed = listBilledVolumeUnits(VolumeType, Size, Iops);
    return { kind, id, what: describeContent(volume) ?? '', bytes: Size * GIB, billed, ...removal };
  });
}

/**
 * Finds the snapshots that a cluster has left behind. Untagged snapshots come first, so that they are deleted first:
 * after an interrupted deletion, the tagged snapshots still lead to the remaining ones.
 */
export async function findLeftoverSnapshots(
  aws: RegionAccess,
  cluster: string,
  history: StackHistory,
): Promise<Leftover[]> {
  const tagged = await describeSnapshots(aws.ec2, clusterFilter(cluster));
  const present = await describeVolumes(aws, clusterFilter(cluster));
  const attachedVolumeIds = new Set(present.flatMap((volume) => (attachmentOf(volume) ? [volume.VolumeId] : [])));
  const all = [...(await findUntaggedSnapshots(aws, { cluster, history, tagged, present })), ...tagged];
  const locks = await tryReadLocks(aws);
  const series = Map.groupBy(all, (snapshot) => computeSeriesKey(aws, snapshot));
  return all.map((snapshot) => {
    const { SnapshotId: id = '', VolumeId, VolumeSize = 0, StartTime } = snapshot;
    const snapshotsOfSameVolume = series.get(computeSeriesKey(aws, snapshot)) ?? [];
    const copiedFrom = copySourceRegionOf(aws, snapshot.Tags);
    const purpose = copiedFrom === undefined ? describePurpose(snapshot) : `copy from ${copiedFrom}`;
    const isHourlyBackup = purpose === HOURLY_BACKUP;
    const content =
      snapshotsOfSameVolume.map(describeContent).find(Boolean) ??
      describeContentFromHistory(history, VolumeId) ??
      VolumeId;
    const bytes = snapshot.FullSnapshotSizeInBytes ?? VolumeSize * GIB;
    // Snapshots of one volume share their unchanged blocks, and AWS doesn't say how many. So the estimate of the cost
    // counts one snapshot in full, and only an assumed share of each of the others.
    const changed = isHourlyBackup ? CHANGED_PER_HOUR : CHANGED_BETWEEN_BACKUPS;
    const billed: BilledUnits[] = [['snapshot', (bytes / GIB) * (snapshotsOfSameVolume[0] === snapshot ? 1 : changed)]];
    const what = `${content}, ${StartTime?.toISOString().slice(0, 10)}, ${purpose}${locks ? '' : ', lock unknown'}`;
    const lock = locks?.get(id);
    const removal = attachedVolumeIds.has(VolumeId)
      ? { stays: `its volume ${VolumeId} is in use` }
      : decideRemoval(aws, snapshot, lock);
    return {
      kind: 'snapshot',
      id,
      what,
      bytes,
      billed,
      lockedUntil: lock?.until,
      copiedFrom,
      isHourlyBackup,
      ...removal,
    };
  });
}

/**
 * Reads which EBS snapshots are locked, or returns `undefined` if AWS refuses or fails. Not knowing the locks is no
 * risk, because AWS refuses to delete a locked snapshot.
 */
async function tryReadLocks({ ec2 }: RegionAccess) {
  try {
    return await readLocks(ec2);
  } catch (error) {
    if (isAwsError(error)) return undefined;
    throw error;
  }
}

/**
 * Computes a key for grouping the snapshots of the same EBS volume, or the copies of them. Such snapshots share their
 * unchanged blocks, which lowers their cost.
 */
function computeSeriesKey(aws: RegionAccess, snapshot: Snapshot): string | undefined {
  const origin = copySourceRegionOf(aws, snapshot.Tags);
  if (origin !== undefined) return `${origin} ${describeContent(snapshot)}`;
  return snapshot.VolumeId === VOLUME_ID_OF_COPIES ? snapshot.SnapshotId : snapshot.VolumeId;
}

function decideRemoval(
  aws: RegionAccess,
  { SnapshotId, VolumeId, Tags }: Snapshot,
  lock?: SnapshotLock,
): LeftoverRemovalOrReason {
  if (lock !== undefined) return { stays: `it is locked until ${momentInWords(lock.until)}` };
  if (tagOf(Tags, 'aws:backup:source-resource') !== undefined) return { stays: 'only AWS Backup can delete it' };
  const hasUnknownOrigin = VolumeId === VOLUME_ID_OF_COPIES && copySourceRegionOf(aws, Tags) === undefined;
  if (hasUnknownOrigin) return { stays: 'it is a copy, and its cluster may run in another Region' };
  return { remove: () => aws.ec2.send(new DeleteSnapshotCommand({ SnapshotId })) };
}

/**
 * Finds the snapshots that were taken of the cluster's EBS volumes but lack any cluster's tag, such as the final
 * snapshots that CloudFormation takes. A tagged snapshot alone doesn't prove that its volume belongs to the cluster,
 * because people also tag a snapshot to bring in the data of another cluster or machine.
 */
async function findUntaggedSnapshots(
  aws: RegionAccess,
  {
    cluster,
    history,
    tagged,
    present,
  }: { cluster: string; history: StackHistory; tagged: readonly Snapshot[]; present: Volume[] },
): Promise<Snapshot[]> {
  const ownerOf = ({ Tags }: Snapshot | Volume) => tagOf(Tags, TAG.cluster);
  const idOf = ({ VolumeId = '' }: Snapshot | Volume) => VolumeId;
  const ownVolumeIds = new Set([...createdResourceIds(history, 'AWS::EC2::Volume'), ...present.map(idOf)]);
  const likelyOwnVolumeIds = tagged
    .filter(
      (resource) =>
        describePurpose(resource) !== UNKNOWN_PURPOSE && copySourceRegionOf(aws, resource.Tags) === undefined,
    )
    .map(idOf);
  const ids = [...new Set([...ownVolumeIds, ...likelyOwnVolumeIds])].filter((id) => id !== VOLUME_ID_OF_COPIES);
  const untagged: Snapshot[] = [];
  for (const Values of splitIntoBatches(ids, MAX_FILTER_VALUES)) {
    const filters = [{ Name: 'volume-id', Values }];
    const [volumes, snapshots] = await Promise.all([
      describeVolumes(aws, filters),
      describeSnapshots(aws.ec2, filters),
    ]);
    const snapshotsOfOtherClusters = snapshots.filter(
      (resource) => (ownerOf(resource) ?? cluster) !== cluster && !ownVolumeIds.has(idOf(resource)),
    );
    const foreignVolumeIds = new Set(
      [...volumes.filter((resource) => ownerOf(resource) !== cluster), ...snapshotsOfOtherClusters].map(idOf),
    );
    untagged.push(
      ...snapshots.filter((resource) => ownerOf(resource) === undefined && !foreignVolumeIds.has(idOf(resource))),
    );
  }
  return untagged;
}

const UNKNOWN_PURPOSE = 'tagged';
const HOURLY_BACKUP = 'hourly backup';

function describePurpose({ Tags }: Snapshot): string {
  if (tagOf(Tags, TAG.cluster) === undefined) return 'no tag';
  if (tagOf(Tags, TAG.release) !== undefined) return 'release';
  if (tagOf(Tags, 'aws:dlm:lifecycle-schedule-name') === BACKUP_SCHEDULES.hourly) return HOURLY_BACKUP;
  if (tagOf(Tags, TAG.mark) === 'retired') return 'retired';
  return [LIFECYCLE_POLICY_TAG, TAG.madeBy].some((key) => tagOf(Tags, key) !== undefined) ? 'backup' : UNKNOWN_PURPOSE;
}

function describeContent({ Tags }: Pick<Volume, 'Tags'>): string | undefined {
  const logicalId = tagOf(Tags, TAG.logicalId);
  return logicalId === undefined ? tagOf(Tags, TAG.volume) : `${tagOf(Tags, TAG.group) ?? 'machine'} ${logicalId}`;
}

function describeContentFromHistory({ created }: StackHistory, volumeId: string | undefined): string | undefined {
  return describeContent(created.find(({ id }) => id === volumeId) ?? {});
}

/** Finds the cluster's Elastic IPs. They are left only if somebody told CloudFormation to skip them. */
export async function findLeftoverElasticIps({ ec2 }: RegionAccess, cluster: string): Promise<Leftover[]> {
  const { Addresses = [] } = await ec2.send(new DescribeAddressesCommand({ Filters: clusterFilter(cluster) }));
  return Addresses.map(({ AllocationId: id = '', PublicIp: what = '', NetworkInterfaceId: user }) => {
    const removal: LeftoverRemovalOrReason =
      user === undefined
        ? { remove: () => ec2.send(new ReleaseAddressCommand({ AllocationId: id })) }
        : { stays: `${user} uses it` };
    return { kind: 'address', id, what, billed: [['ipv4', HOURS_A_MONTH]], ...removal };
  });
}

async function describeVolumes({ ec2: client }: RegionAccess, Filters: Filter[]): Promise<Volume[]> {
  const all = await collectPages(
    paginateDescribeVolumes({ client, pageSize: 500 }, { Filters }),
    ({ Volumes }) => Volumes,
  );
  return all.filter(({ State }) => State !== 'deleting' && State !== 'deleted');
}
