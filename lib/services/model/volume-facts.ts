import { type DiskSnapshot, isCurrentBackup, readDiskSnapshots } from '../../aws/ec2/disk-snapshots.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { liveMachineAt } from '../../cluster/disks/disks.ts';
import { type Home, homesOf } from '../../cluster/disks/homes.ts';
import type { DiskOrder, DiskRecord } from '../../cluster/disks/records.ts';
import { isLive } from '../../cluster/groups/groups.ts';
import { isThere } from '../../cluster/seen/is-there.ts';
import type { Operator } from '../../operate/operator.ts';
import { readSituation } from '../../operate/situation.ts';
import type { OwnPrices } from '../../spec/cost/prices.ts';
import { diskBackupOf } from '../../spec/settings/disks.ts';
import type { BackupSpec } from '../../spec/spec.ts';

/** What a deployment must know about the cluster to give volumes their disks. */
export interface VolumeFacts {
  readonly homes: readonly HomeNow[];
  /** The live machines of the Swarm. */
  readonly machines: readonly MachineNow[];
  /** By volume, without those that have ended. */
  readonly records: ReadonlyMap<string, DiskRecord>;
  /** By volume, without those that are carried out. */
  readonly orders: ReadonlyMap<string, DiskOrder>;
  /** What EC2 has, without what a person has deleted. */
  readonly disks: readonly DiskFound[];
  readonly snapshots: readonly Pick<DiskSnapshot, 'id' | 'volume' | 'takenAt'>[];
  readonly backup: BackupSpec | undefined;
  readonly prices: OwnPrices;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

export interface HomeNow extends Home {
  /** Its live machine. */
  readonly instanceId: string | undefined;
}

export interface MachineNow {
  readonly instanceId: string;
  /** Its address, for people. */
  readonly name: string;
  /** The name under which its local volumes last: its logical ID, or else its instance id. */
  readonly lasting: string;
  readonly zone: string;
}

export interface DiskFound {
  readonly id: string;
  readonly volume: string;
  readonly sizeGiB: number;
  readonly zone: string;
  readonly createdAt: number | undefined;
  /** False if a restore has replaced it, or had not finished it. */
  readonly isCurrent: boolean;
  /** It was made from a snapshot. */
  readonly isRestored?: true;
  /** The logical ID whose machine it is attached to. */
  readonly attachedAt: string | undefined;
}

/** Needs only the rights of `grantDeploy`, and asks no machine. @throws OperateError, AWS's errors */
export async function readVolumeFacts(operator: Operator, prices: OwnPrices): Promise<VolumeFacts> {
  const [{ cluster }, snapshots] = await Promise.all([
    readSituation(operator, { ask: false }),
    readDiskSnapshots(operator.aws.ec2, operator.cluster),
  ]);
  const { disks: records = [], diskOrders: orders = [] } = cluster.records;
  return {
    homes: homesOf(cluster.committed).map((home) => ({
      ...home,
      instanceId: liveMachineAt(cluster, home.logicalId)?.id,
    })),
    machines: cluster.machines
      .filter(({ group, instance }) => group.spec.flavor !== 'vanilla' && isLive(instance))
      .map(({ instance: { id, logicalId, privateIp, zone } }) => {
        return { instanceId: id, name: logicalId ?? privateIp ?? id, lasting: logicalId ?? id, zone };
      }),
    records: new Map([...records].filter(([, { state }]) => state !== 'ended')),
    orders: new Map([...orders].filter(([volume, { at }]) => at !== cluster.records.disks?.get(volume)?.doneOrder)),
    disks: disksFound(cluster),
    snapshots: snapshots.filter((one) => isCurrentBackup(one) && one.state !== 'error'),
    backup: diskBackupOf(cluster.committed.spec),
    prices,
    now: operator.clock.now(),
  };
}

function disksFound({ diskVolumes, instancesById }: Cluster): readonly DiskFound[] {
  return diskVolumes.filter(isThere).flatMap(({ id, disk, zone, createdAt, mark, attachedTo, snapshotId }) => {
    if (disk === undefined || mark === 'retired') return [];
    const attachedAt = instancesById.get(attachedTo ?? '')?.logicalId;
    const origin = snapshotId === undefined ? {} : ({ isRestored: true } as const);
    return [{ id, ...disk, zone, createdAt, isCurrent: mark === undefined, attachedAt, ...origin }];
  });
}

/** The home and size that a volume has, or gets by an open order. `undefined`: the controller knows no such disk. */
export function recordedDisk(
  { records, orders }: Pick<VolumeFacts, 'records' | 'orders'>,
  volume: string,
): { readonly home: string; readonly sizeGiB: number | undefined } | undefined {
  const [record, order] = [records.get(volume), orders.get(volume)];
  if (order === undefined || order.what === 'release') return record;
  return { home: order.home, sizeGiB: order.what === 'copy' ? order.sizeGiB : record?.sizeGiB };
}
