import type { DiskSnapshot } from '../../aws/ec2/disk-snapshots.ts';
import { bytesInWords } from '../../base/text/bytes.ts';
import { shortList } from '../../base/text/few.ts';
import { counted, describeUnknownWithLastKnown, formatAge } from '../../base/text/words.ts';
import { diskPrice } from '../../spec/cost/disk-items.ts';
import { formatDollars } from '../../spec/cost/dollars.ts';
import type { SpareDisk, VolumeOverview } from './volume-overview.ts';

/** The size of a complete backup, or else its state. */
export function backupSizeInWords({ state, bytes }: Pick<DiskSnapshot, 'state' | 'bytes'>): string {
  if (state !== 'completed') return state;
  return bytes === undefined ? '-' : bytesInWords(bytes);
}

/** Counts the volumes that are ready, such as `2 of 3 ready`. */
export function volumesInWords(volumes: readonly VolumeOverview[], now: number): string {
  const unknown = volumes.filter(({ state }) => state === 'unknown');
  const ready = (count: number) => `${count} of ${volumes.length} ready`;
  if (unknown.length === 0) return ready(volumes.filter(isVolumeReady).length);
  if (unknown.length < volumes.length)
    return `${ready(volumes.filter(isVolumeReady).length)}, ${unknown.length} unknown`;
  const times = unknown.flatMap(({ lastKnown }) => lastKnown?.at ?? []);
  if (times.length === 0) return `${counted(volumes.length, 'disk')} on record`;
  return describeUnknownWithLastKnown(ready(times.length), now - Math.min(...times));
}

/** Describes a disk whose machine is silent, such as `no answer from 10.42.0.10; the disk was ready 3 min ago`. */
export function lastKnownInWords({ home, lastKnown }: VolumeOverview, now: number): string | undefined {
  if (lastKnown === undefined) return undefined;
  const full = lastKnown.percent === undefined ? '' : ` and ${lastKnown.percent} % full`;
  return `no answer from ${home}; the disk was ready${full} ${formatAge(now - lastKnown.at)} ago`;
}

export function isVolumeReady({ state }: VolumeOverview): boolean {
  return state === 'ready' || state === 'unused';
}

/** Describes an almost full disk, such as `93 % full, 700 MiB left`, or returns `undefined` if the disk has room. */
export function fullInWords({ isAlmostFull, use, filesLeft }: VolumeOverview): string | undefined {
  if (!isAlmostFull || use === undefined) return undefined;
  if (filesLeft === undefined) return `${use.percent} % full, ${bytesInWords(use.freeBytes)} left`;
  return `at ${use.percent} % of its inodes, with room for ${counted(filesLeft, 'more file')}`;
}

/** Says how overdue a volume's backup is, or returns `undefined` if its backups are on time. */
export function overdueInWords({ isBackupOverdue, backedUpAt }: VolumeOverview, now: number): string | undefined {
  if (!isBackupOverdue) return undefined;
  return backedUpAt === undefined ? 'it has no backup yet' : `its newest backup is ${formatAge(now - backedUpAt)} old`;
}

/** The disks that cost money and serve no service; `undefined` if there are none. */
export function unusedInWords(volumes: readonly VolumeOverview[], spare: readonly SpareDisk[]): string | undefined {
  const unused = [
    ...volumes.filter(({ state }) => state === 'unused'),
    ...spare.map(({ id, volume, sizeGiB }) => ({ name: `${id} of ${volume}`, sizeGiB })),
  ];
  if (unused.length === 0) return undefined;
  const size = unused.reduce((sum, { sizeGiB }) => sum + sizeGiB, 0);
  return `${counted(unused.length, 'unused disk')} with ${size} GiB: ${shortList(unused.map(({ name }) => name))}`;
}

/** Says what the disks that no service uses cost, such as `about $0.80 a month`. */
export function unusedPriceInWords(volumes: readonly VolumeOverview[], spare: readonly SpareDisk[]): string {
  const disks = [...volumes.filter(({ state }) => state === 'unused'), ...spare];
  const sizeGiB = disks.reduce((sum, disk) => sum + disk.sizeGiB, 0);
  const price = diskPrice({ sizeGiB }, undefined, new Map()).disk;
  return `about ${formatDollars(price)} a month`;
}

/**
 * Tells the user that a restore of the Swarm leaves the data of these volumes as it is. Empty if there are no volumes.
 */
export function untouchedInWords(volumes: readonly string[]): readonly string[] {
  if (volumes.length === 0) return [];
  const restoreHint = '`everswarm volumes restore` brings back older data.';
  return [`Volumes with disks keep their newest data: ${shortList(volumes)}. ${restoreHint}`];
}

/** Names a backup with its age, such as `snap-0a1b, which is 5 h old`. */
export function describeDiskBackup({ id, takenAt }: DiskSnapshot, now: number): string {
  return `${id}, which is ${formatAge(now - takenAt)} old`;
}
