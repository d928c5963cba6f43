import { dropVolume } from '../../../lab/region/ec2/volumes.ts';
import { backupTarget, DISK_BACKUPS, TAG } from '../../../lib/base/names.ts';
import type { Home } from '../../../lib/cluster/disks/homes.ts';
import type { DiskOrder, DiskRecord } from '../../../lib/cluster/disks/records.ts';
import { hurryBackupCheck, loseRecord } from '../../support/lose-record.ts';
import { addStateVolume } from '../deployment.ts';
import type { Dice } from '../dice.ts';
import { cut } from '../victims.ts';
import type { World } from '../world.ts';
import type { VolumeCommands } from './commands.ts';
import { RELEASE_SNAPSHOTS_LAST } from './expiry-rules.ts';
import { backupsOf } from './locks.ts';

/** What a person sees of one volume. */
export interface Scene {
  readonly world: World;
  readonly dice: Dice;
  readonly commands: VolumeCommands;
  readonly record: DiskRecord | undefined;
  readonly order: DiskOrder | undefined;
  readonly homes: readonly Home[];
  /** One of them, by chance. */
  readonly home: Home;
  /** Ids of the EBS volumes whose tags somebody has changed or forged. */
  readonly retagged: Set<string>;
  /** The reason of the hold that the person has read. @default none */
  readonly hold?: string | undefined;
}

/** @returns false if it makes no sense now, or if the command line would refuse it */
export type Deed = (scene: Scene) => Promise<boolean> | boolean;

/** Four steps from the first size. AWS refuses a fifth change of a disk for 24 hours. */
const MOST_GIB = 30;

/** `everswarm deploy`: a running service keeps its local volume, and every other one asks for a disk. */
export async function deploy({ commands, record, order, home, homes, dice }: Scene): Promise<boolean> {
  if (order !== undefined || commands.account.isGivenUp) return false;
  const { deployed, diskWithData: found } = commands;
  const sizeGiB = Math.min(MOST_GIB, (record?.sizeGiB ?? 10) + (dice.chance(0.3) ? 5 : 0));
  const beside = homes.find(({ zone }) => zone === found?.zone);
  if (record !== undefined && record.state !== 'ended' && homes.some(({ logicalId }) => logicalId === record.home)) {
    await commands.deploy({ home: record.home, sizeGiB });
  } else if (beside !== undefined) await commands.deploy({ home: beside.logicalId, sizeGiB, diskId: found?.id });
  else if (deployed?.mounts?.[0]?.hasDevice === false && found === undefined) await commands.deploy(undefined);
  else await commands.deploy({ home: home.logicalId, sizeGiB });
  return true;
}

/** What people do with a volume, by name. */
export const DEEDS = {
  'volume-deployed': deploy,
  'volume-removed': async ({ commands }) => {
    if (commands.deployed === undefined) return false;
    await commands.remove();
    return true;
  },
  'volume-backed-up': async ({ world, commands, record }) => {
    const disk = commands.disks.find(({ id, tags }) => id === record?.diskId && tags.has(TAG.backup));
    if (disk === undefined) return false;
    const { hourly, lock } = backupsOf(world.truth.spec);
    await commands.backUp(disk, hourly !== undefined && commands.backups.length % 2 === 1 ? 'hourly' : 'every 24h');
    // By then, the backup is complete.
    if (lock !== undefined) void world.clock.sleep(30_000).then(() => hurryBackupCheck(world.store));
    return true;
  },
  'volume-moved': async ({ commands, record, order, home }) => {
    if (order !== undefined || record?.state !== 'used' || record.home === home.logicalId) return false;
    await commands.order({ what: 'move', home: home.logicalId });
    return true;
  },
  'volume-restored': async ({ commands, order, home, dice }) => {
    const backup = dice.pick(commands.backups.filter(({ state }) => state === 'completed'));
    if (order !== undefined || backup === undefined || commands.account.isGivenUp) return false;
    await commands.restore(home.logicalId, backup);
    return true;
  },
  'former-disk-restored': async ({ commands, order, home }) => {
    const former = commands.usedDisks.find(({ tags, zone }) => tags.get(TAG.mark) === 'stale' && zone === home.zone);
    if (order !== undefined || former === undefined || commands.account.isGivenUp) return false;
    await commands.restore(home.logicalId, former);
    return true;
  },
  'volume-kept': async ({ commands, record, order, home }) => {
    const from = commands.placeOfLocalData;
    if (order !== undefined || record?.diskId !== undefined || from === undefined) return false;
    if (commands.account.disk !== undefined || commands.account.isGivenUp) return false;
    await commands.keep(home.logicalId, from);
    return true;
  },
  'volume-deleted': async ({ commands, record, order, world }) => {
    const isUnused = world.truth.leader() !== undefined && commands.deployed === undefined;
    if (order !== undefined || record?.state !== 'used' || !isUnused) return false;
    await commands.release();
    return true;
  },
  'order-withdrawn': async ({ commands, order }) => {
    if (order === undefined || order.what === 'release') return false;
    await commands.order(undefined);
    return true;
  },
} satisfies Readonly<Record<string, Deed>>;

/** What goes wrong with a volume, by name. */
export const MISHAPS = {
  'home-dies': ({ world, record }) => {
    const machine = world.truth
      .live()
      .find(({ tags }) => record !== undefined && tags.get(TAG.logicalId) === record.home);
    if (machine !== undefined) cut(world, machine);
    return machine !== undefined;
  },
  'disk-deleted': ({ world, commands, record }) => {
    const disk = commands.disks.find(({ id, state }) => id === record?.diskId && state === 'available');
    if (disk !== undefined) dropVolume(world.region.internals.ec2, disk);
    return disk !== undefined;
  },
  'disk-untagged': ({ world, record, retagged }) => {
    if (record?.diskId === undefined) return false;
    world.tagger.tag(record.diskId, {});
    retagged.add(record.diskId);
    return true;
  },
  /** Tags make another team's volume look like this volume's disk, or like a former one. */
  'disk-forged': ({ world, commands, home, dice, retagged }) => {
    const { cluster } = world.truth.spec;
    const { id } = addStateVolume(world.region, home.zone, 10, new Map([[TAG.cluster, 'other-team']]));
    const former = dice.chance(0.3) && { [TAG.mark]: 'stale', [TAG.backup]: backupTarget(cluster, DISK_BACKUPS) };
    world.tagger.tag(id, { [TAG.cluster]: cluster, [TAG.volume]: commands.volume, ...former });
    retagged.add(id);
    return true;
  },
  /** The table loses the volume's record and its order. */
  'disk-record-lost': async ({ world: { store }, commands, record }) => {
    if (record === undefined || commands.account.isGivenUp) return false;
    return await loseRecord(store, commands.volume, () => commands.forgetCopy());
  },
  /** A release takes a snapshot, which may be about to expire. The backups get its tags. */
  'snapshot-expires': async ({ world, commands, record, dice }) => {
    const disk = commands.disks.find(({ id }) => id === record?.diskId);
    if (disk === undefined || record?.state !== 'used') return false;
    commands.disguiseBackups(await commands.snapshotForRelease(disk, dice.chance(0.7) ? RELEASE_SNAPSHOTS_LAST : 0));
    await hurryBackupCheck(world.store);
    return true;
  },
} satisfies Readonly<Record<string, Deed>>;
