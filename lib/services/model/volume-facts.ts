import type { DiskSnapshot } from '../../aws/ec2/disk-snapshots.ts';
import type { Timestamp } from '../../base/time.ts';
import type { Home } from '../../cluster/disks/homes.ts';
import type { DiskOrder, DiskRecord } from '../../cluster/disks/records.ts';
import { type UnreadableRecord, VOLUME_RECORD_KINDS } from '../../cluster/unreadable.ts';
import { refuseUnreadable } from '../../operate/errors.ts';
import type { OwnPrices } from '../../spec/cost/prices.ts';
import type { DiskBackupSpec } from '../../spec/spec.ts';

/** What a deployment must know about the cluster to give volumes their disks. */
export interface VolumeFacts {
  readonly homes: readonly HomeNow[];
  /** The live machines of the Swarm. */
  readonly machines: readonly MachineNow[];
  /** The controller's records of disks, by volume. Ended records are left out. */
  readonly records: ReadonlyMap<string, DiskRecord>;
  /** The pending requests (orders) that the controller copy, move, restore or give up a disk, by volume. */
  readonly orders: ReadonlyMap<string, DiskOrder>;
  /**
   * The disk records and pending requests in the DynamoDB table that can't be parsed, and so are missing from `records`
   * and `orders`. @default none
   */
  readonly unreadable?: readonly UnreadableRecord[] | undefined;
  /** The disks that EC2 lists, without the disks that a person has deleted. */
  readonly disks: readonly DiskFound[];
  /** The backups, or the error if EC2 has not listed them. The error stops only a plan that needs a backup. */
  readonly snapshots: readonly Pick<DiskSnapshot, 'id' | 'volume' | 'takenAt' | 'takenIn' | 'lastUse'>[] | Error;
  readonly backup: DiskBackupSpec | undefined;
  readonly prices: OwnPrices;
  readonly now: Timestamp;
}

export interface HomeNow extends Home {
  /** The instance id of the live machine that has this fixed IP address (logical ID). */
  readonly instanceId: string | undefined;
}

export interface MachineNow {
  readonly instanceId: string;
  /** The machine's IP address, for messages. */
  readonly name: string;
  /**
   * The name that identifies the machine's local volumes for as long as they exist: its fixed IP address (logical ID),
   * or else its instance id.
   */
  readonly lasting: string;
  readonly zone: string;
}

export interface DiskFound {
  readonly id: string;
  readonly volume: string;
  readonly sizeGiB: number;
  readonly zone: string;
  readonly createdAt: Timestamp | undefined;
  /** False if a restore has replaced the disk, or has not finished creating the disk. */
  readonly isCurrent: boolean;
  /** The disk was created from a snapshot. */
  readonly isRestored?: true;
  readonly snapshotId?: string;
  /** The value of the disk's tag that says where the disk was last used. @default the disk has no such tag */
  readonly lastUse?: string;
  /** The fixed IP address (logical ID) of the machine that the disk is attached to. */
  readonly attachedAt: string | undefined;
}

/**
 * Finds the newest backup of a volume. Safety 21: if the backups are unknown, this throws instead of finding none.
 * @throws AWS's errors
 */
export function findNewestSnapshot({ snapshots }: Pick<VolumeFacts, 'snapshots'>, volume: string) {
  if (snapshots instanceof Error) throw snapshots;
  return snapshots.find((one) => one.volume === volume);
}

/**
 * The machine and size that a volume's disk has, or will have after the controller has carried out a pending request
 * (order). Returns `undefined` if the controller knows no such disk.
 */
export function findRecordedDisk(
  { records, orders, unreadable }: Pick<VolumeFacts, 'records' | 'orders' | 'unreadable'>,
  volume: string,
): { readonly home: string; readonly sizeGiB: number | undefined } | undefined {
  refuseUnreadable({ unreadable }, VOLUME_RECORD_KINDS, volume);
  const record = records.get(volume);
  const order = orders.get(volume);
  if (order === undefined || order.what === 'release') return record;
  return { home: order.home, sizeGiB: order.what === 'copy' ? order.sizeGiB : record?.sizeGiB };
}

/**
 * The volumes that have a disk or a backup, or get a disk by a pending request to the controller. EC2 lists disks and
 * backups even if the DynamoDB table has lost its records.
 */
export function collectVolumesWithData({ records, orders, disks, snapshots }: VolumeFacts): ReadonlySet<string> {
  const recorded = [...records.values()].filter(({ state, isLost }) => state !== 'wanted' || isLost);
  const backups = snapshots instanceof Error ? [] : snapshots;
  const all = [...recorded, ...orders.values(), ...disks, ...backups].map(({ volume }) => volume);
  return new Set(all.filter((volume) => orders.get(volume)?.what !== 'release'));
}
