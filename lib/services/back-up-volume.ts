import { readDiskSituation, recordOf, refuseUnknown } from '../operate/disks/disk-situation.ts';
import { OperateError } from '../operate/errors.ts';
import type { OrderWaiting } from './disks/orders/carry-out-orders.ts';
import { watcherOf } from './disks/orders/follow-orders.ts';
import { awaitSnapshots, takeBackup } from './disks/orders/take-snapshots.ts';
import { paragraph } from './model/dialogue.ts';
import type { CommandTools } from './model/tools.ts';

/**
 * Takes a snapshot of a volume's disk, which stays until a person deletes it.
 * @returns `backup`: its id
 * @throws OperateError, AWS's errors
 */
export async function backUpVolume(tools: CommandTools, volume: string, { waits, timeout }: OrderWaiting) {
  const { operator } = await tools.connect();
  const situation = await readDiskSituation(operator);
  refuseUnknown(situation, volume);
  const record = recordOf(situation.cluster, volume);
  if (record?.state !== 'used' || record.diskId === undefined) {
    throw new OperateError('UnfitDisk', `${volume} has no disk with data`, `See \`everswarm volumes ${volume}\`.`);
  }
  const watcher = watcherOf(tools, timeout);
  const backup = await takeBackup({ operator, person: tools.person }, { volume, id: record.diskId }, watcher);
  if (waits) tools.person.tell(paragraph("Waiting for AWS to complete it. Ctrl-C doesn't stop the backup."));
  const awaited = { volume, ids: [backup], ifFailed: `${volume} has no new backup` };
  const isComplete = waits && (await awaitSnapshots(operator, awaited, watcher));
  return { backup, isComplete, isInterrupted: watcher.signal.aborted };
}
