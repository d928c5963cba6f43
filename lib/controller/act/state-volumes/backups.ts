import { CreateTagsCommand, DeleteSnapshotCommand, DeleteTagsCommand } from '@aws-sdk/client-ec2';
import {
  chooseBackupToRestore,
  type DiskSnapshot,
  isCurrentBackup,
  readAllSnapshots,
  readDiskSnapshots,
} from '../../../aws/ec2/disk-snapshots.ts';
import { errorCode, errorMessage, isAwsError, isNotFound, isUnavailable } from '../../../aws/errors.ts';
import { TAG } from '../../../base/names.ts';
import { diskBackupKey, isSnapshotOrdered, releaseSnapshotExpiry } from '../../../cluster/backups.ts';
import { LIMITS } from '../../../cluster/limits.ts';
import type { BackupCheck, ExpiredSnapshot } from '../../../cluster/records.ts';
import { declaredLogicalIds } from '../../../spec/groups/groups.ts';
import type { ActionOf } from '../../plan/action.ts';
import { type ActionOutcome, failed, outdatedOutcome, succeededOutcome } from '../../plan/action-outcome.ts';
import type { ActContext } from '../context.ts';
import { takeFirstBackups } from '../disks/first-backups.ts';
import { protectBackups } from '../disks/protect-backups.ts';

/** Sets or removes the tag that makes Data Lifecycle Manager take snapshots of an EBS volume. */
export async function tagBackup(
  { volumeId, target }: ActionOf<'tagBackup'>,
  { ec2 }: ActContext,
): Promise<ActionOutcome> {
  const Resources = [volumeId];
  if (target === undefined) {
    await ec2.send(new DeleteTagsCommand({ Resources, Tags: [{ Key: TAG.backup }] }));
    return succeededOutcome(`${volumeId} gets no more backups`);
  }
  await ec2.send(new CreateTagsCommand({ Resources, Tags: [{ Key: TAG.backup, Value: target }] }));
  return succeededOutcome(`${volumeId} gets backups`);
}

/**
 * Locks new backups against deletion. Records when the newest backup of each machine's EBS volume and of each disk
 * began, which locks and copies protect the backups, and which snapshots have expired. A new disk gets its first backup.
 */
export async function recordBackupCheck(
  { sources }: ActionOf<'checkBackups'>,
  context: ActContext,
): Promise<ActionOutcome> {
  const { committed, records, store, lease, clock, ec2 } = context;
  const { spec } = committed;
  const at = clock.now();
  const before = records.backupCheck;
  try {
    const disks = [...(records.disks?.values() ?? [])].flatMap(({ volume, state }) => (state === 'used' ? volume : []));
    const { ofLogicalIds, ofDisks } = await readAllSnapshots(ec2, spec.cluster);
    const begun = await takeFirstBackups(ofDisks, context);
    const snapshots = [
      ...begun.map((volume) => ({ key: diskBackupKey(volume), takenAt: at, state: 'pending' })),
      ...ofLogicalIds.map((snapshot) => ({ ...snapshot, key: snapshot.logicalId })),
      ...ofDisks.filter(isCurrentBackup).map((snapshot) => ({ ...snapshot, key: diskBackupKey(snapshot.volume) })),
    ].filter(({ state }) => state !== 'error');
    const keys = [...declaredLogicalIds(spec).map(({ logicalId }) => logicalId), ...disks.map(diskBackupKey)];
    const protection = await protectBackups(ofDisks, disks, context);
    const volumes = keys.map((key): [string, BackupCheck['volumes'][string]] => {
      const newest = snapshots.find((snapshot) => snapshot.key === key)?.takenAt;
      const since = before?.volumes[key]?.since ?? at;
      const disk = [...(records.disks?.values() ?? [])].find(({ volume }) => diskBackupKey(volume) === key);
      const usable = disk && chooseBackupToRestore(ofDisks, { ...disk, source: sources?.[disk.diskId ?? ''] });
      const restorable = usable && { restorable: usable.takenAt };
      return [key, { since, ...(newest !== undefined && { newest }), ...restorable, ...protection.get(key) }];
    });
    const expiring = ofDisks.some(({ release }) => release !== undefined);
    const expired = findExpiredSnapshots(ofDisks, context).slice(-LIMITS.expiredSnapshots);
    await store.put(lease, 'backupCheck', { at, volumes: Object.fromEntries(volumes), ...(expiring && { expired }) });
    return succeededOutcome(`found ${snapshots.length} backups`);
  } catch (error) {
    if (!isAwsError(error)) throw error;
    if (isUnavailable(error)) return failed(errorCode(error), errorMessage(error), 'soon');
    // Record the time of the failed backup check, or the controller would repeat it in every round and fail again.
    await store.put(lease, 'backupCheck', { volumes: {}, ...before, at });
    return failed(errorCode(error), errorMessage(error), 'backoff');
  }
}

function findExpiredSnapshots(snapshots: readonly DiskSnapshot[], { committed, clock }: ActContext): ExpiredSnapshot[] {
  return snapshots
    .filter(
      ({ release, takenAt }) => release !== undefined && releaseSnapshotExpiry(takenAt, committed.spec) <= clock.now(),
    )
    .map(({ id, volume }) => ({ id, volume }));
}

/**
 * Deletes the snapshots that `recordBackupCheck` found expired. If a deletion fails, the next check finds that one again.
 */
export async function expireSnapshots(
  { snapshotIds }: ActionOf<'expireSnapshots'>,
  context: ActContext,
): Promise<ActionOutcome> {
  const { committed, store, lease, ec2 } = context;
  const check = context.records.backupCheck;
  if (check?.expired === undefined) return outdatedOutcome();
  const isMeant = ({ id }: ExpiredSnapshot) => snapshotIds.includes(id);
  await store.put(lease, 'backupCheck', { ...check, expired: check.expired.filter((snapshot) => !isMeant(snapshot)) });
  // Read the snapshots and the records again, because a person may since have decided to keep or restore a snapshot.
  const stillExpired = findExpiredSnapshots(await readDiskSnapshots(ec2, committed.spec.cluster), context);
  const { records } = await store.load();
  const ids = check.expired
    .filter(
      (snapshot) =>
        isMeant(snapshot) &&
        stillExpired.some(({ id }) => id === snapshot.id) &&
        !isSnapshotOrdered(records, snapshot.id),
    )
    .map(({ id }) => id);
  if (!context.isCurrent()) return outdatedOutcome();
  const answers = await Promise.allSettled(
    ids.map((SnapshotId) => ec2.send(new DeleteSnapshotCommand({ SnapshotId }))),
  );
  for (const answer of answers) if (answer.status === 'rejected' && !isNotFound(answer.reason)) throw answer.reason;
  return succeededOutcome(`deleted ${ids.join(', ') || 'none'}`);
}
