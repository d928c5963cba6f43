import { readDiskSnapshots } from '../../../aws/ec2/disk-snapshots.ts';
import { takeDiskSnapshot } from '../../../aws/ec2/take-disk-snapshot.ts';
import { isSnapshotTooSoon } from '../../../aws/errors.ts';
import { SECOND } from '../../../base/time.ts';
import { volumeSubject } from '../../../cluster/disks/disks.ts';
import { OperateError } from '../../../operate/errors.ts';
import { logDecision, type Operator } from '../../../operate/operator.ts';
import type { DeployContext } from '../../model/tools.ts';
import { flushDisks } from '../flush.ts';

const POLL_INTERVAL_MS = 5 * SECOND;

/**
 * The callbacks of a long wait, such as the wait for a snapshot. They show the progress to the person, and let the
 * caller give up after Ctrl-C or a timeout.
 */
export interface SnapshotWatcher {
  tell(progress: string): void;
  /** Waits before the next check. @returns false if the caller gives up waiting */
  pause(milliseconds: number): Promise<boolean>;
}

export interface NamedDisk {
  /** The volume's name in Docker. */
  readonly volume: string;
  readonly id: string;
}

/**
 * Takes a snapshot as soon as EC2 allows another snapshot of the disk.
 * @returns the snapshot's id; `undefined` if the watcher gave up
 */
export async function takeSnapshot(
  { aws, cluster }: Operator,
  { volume, id, kind }: NamedDisk & { readonly kind: 'backup' | 'last' },
  watcher: SnapshotWatcher,
): Promise<string | undefined> {
  for (let attempt = 0; ; attempt++) {
    try {
      const snapshotId = await takeDiskSnapshot(aws.ec2, { cluster, volume, id }, { kind });
      if (snapshotId !== undefined) return snapshotId;
    } catch (error) {
      if (!isSnapshotTooSoon(error)) throw error;
    }
    if (attempt === 0) watcher.tell(`waiting for EC2 to allow another snapshot of ${id}`);
    if (!(await watcher.pause(POLL_INTERVAL_MS))) return undefined;
  }
}

/**
 * Takes a snapshot of a disk as a backup that never expires, so that it stays until a person deletes it.
 * @returns the id of the snapshot, which may still be pending
 * @throws OperateError `NoBackup` if the watcher gave up; AWS's errors
 */
export async function takeBackup(
  { operator, person }: Pick<DeployContext, 'operator' | 'person'>,
  disk: NamedDisk,
  watcher: SnapshotWatcher,
): Promise<string> {
  const { volume } = disk;
  const warnings = [...(await flushDisks(operator, [volume])).values()];
  const id = await takeSnapshot(operator, { ...disk, kind: 'backup' }, watcher);
  if (id === undefined) {
    throw new OperateError('NoBackup', `EC2 has not allowed another snapshot of ${volume} yet`, 'Repeat the command.');
  }
  watcher.tell(`${id} has the data of ${volume}${warnings.length === 0 ? ' as of now' : ''}.`);
  person.tell({ kind: 'warnings', warnings });
  await logDecision(operator, { name: 'backup', subject: volumeSubject(volume), reason: `took ${id} of ${disk.id}` });
  return id;
}

/**
 * Waits until snapshots are complete.
 * @param ifFailed ends the message about a snapshot that fails
 * @returns false if the watcher gave up
 * @throws OperateError `UnfitDisk`; AWS's errors
 */
export async function awaitSnapshots(
  { aws, cluster }: Operator,
  { volume, ids, ifFailed }: { readonly volume: string; readonly ids: readonly string[]; readonly ifFailed: string },
  watcher: SnapshotWatcher,
): Promise<boolean> {
  for (let pause = SECOND; ; pause = Math.min(2 * pause, POLL_INTERVAL_MS)) {
    const snapshots = (await readDiskSnapshots(aws.ec2, cluster, volume)).filter(({ id }) => ids.includes(id));
    const failed = snapshots.find(({ state }) => state === 'error');
    if (failed !== undefined) {
      throw new OperateError('UnfitDisk', `the snapshot ${failed.id} failed, so ${ifFailed}`, 'Repeat the command.');
    }
    // The completed snapshots are counted against the expected IDs, because EC2 may not list a new snapshot at once.
    if (snapshots.filter(({ state }) => state === 'completed').length === ids.length) return true;
    if (!(await watcher.pause(pause))) return false;
  }
}
