import { readDiskSnapshots } from '../../aws/ec2/disk-snapshots.ts';
import { readSnapshots, type SnapshotSeen } from '../../aws/ec2/state-volume-snapshots.ts';
import type { EbsVolumeSeen } from '../../cluster/seen/observation.ts';
import { type PriceRange, snapshotPrice } from '../../spec/cost/backup-items.ts';
import type { OwnPrices } from '../../spec/cost/prices.ts';
import { declaredBackups } from '../../spec/settings/backup.ts';
import type { BackupSpec } from '../../spec/spec.ts';
import type { Operator } from '../operator.ts';
import { loadSpecAndRecords } from '../situation.ts';

export interface BackupList {
  /** The snapshots of the EBS volumes on which machines keep Docker's data and the Swarm's state, the newest first. */
  readonly backups: readonly SnapshotSeen[];
  /** Ids of the backups that AWS will never delete. */
  readonly leftovers: readonly string[];
  /** The backup schedule that `swarm.yaml` declares for each group of machines, by the group's name. */
  readonly declared: Readonly<Record<string, BackupSpec>>;
  /** How many backups the services' volumes have. `everswarm volumes` lists them. */
  readonly ofDisks: number;
  /** What the backups cost, or `undefined` if EC2 does not say how large they are. */
  readonly price: PriceRange | undefined;
}

/** Lists the backups of a cluster, also those of a cluster with this name that was deleted. @throws AWS's errors */
export async function listBackups(operator: Operator, ownPrices: OwnPrices): Promise<BackupList> {
  const [{ committed }, backups, ofDisks, { volumes }] = await Promise.all([
    loadSpecAndRecords(operator),
    readSnapshots(operator.aws.ec2, operator.cluster),
    readDiskSnapshots(operator.aws.ec2, operator.cluster),
    operator.observe(),
  ]);
  const declared = Object.fromEntries(declaredBackups(committed.spec).map(({ name, backup }) => [name, backup]));
  const byVolume = Map.groupBy(backups, ({ logicalId }) => logicalId);
  const sizes = [...byVolume.values()].map((ofVolume) => ofVolume.flatMap(({ bytes }) => bytes ?? []));
  const isKnown = backups.every(({ bytes, state }) => bytes !== undefined || state !== 'completed');
  return {
    backups,
    leftovers: findAbandonedSnapshots(backups, volumes),
    declared,
    ofDisks: ofDisks.length,
    price: isKnown ? snapshotPrice(sizes, ownPrices) : undefined,
  };
}

/**
 * Ids of the snapshots that AWS will never delete. Data Lifecycle Manager deletes only those that the same schedule took
 * of a volume that still has backups.
 * Source: https://docs.amazonaws.cn/en_us/ebs/latest/userguide/view-modify-delete.html
 * @param snapshots the newest first
 */
function findAbandonedSnapshots(
  snapshots: readonly SnapshotSeen[],
  volumes: readonly EbsVolumeSeen[],
): readonly string[] {
  const schedules = new Map<string | undefined, string | undefined>();
  for (const { id, backup } of volumes) {
    if (backup === undefined) continue;
    // Records which Data Lifecycle Manager schedule backs up this volume now: the schedule that took the volume's
    // newest scheduled snapshot.
    schedules.set(id, snapshots.find(({ volumeId, schedule }) => volumeId === id && schedule !== undefined)?.schedule);
  }
  return snapshots
    .filter(({ volumeId, schedule }) => schedule === undefined || schedule !== schedules.get(volumeId))
    .map(({ id }) => id);
}
