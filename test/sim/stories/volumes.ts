import { localData } from '../../../lab/machines/simulated/swarm/mounts.ts';
import { TAG } from '../../../lib/base/names.ts';
import { hurryBackupCheck } from '../../support/lose-record.ts';
import { isWholeWithin, run } from '../planted/scenario.ts';
import { HOME_IDS, specOf, withHomes } from '../spec.ts';
import { cut } from '../victims.ts';
import { VolumeCommands } from '../volumes/commands.ts';
import { RELEASE_SNAPSHOTS_LAST } from '../volumes/expiry-rules.ts';
import { mountedDisks } from '../volumes/failing-disks.ts';
import { withBackups } from '../volumes/locks.ts';
import { beginVolumes } from '../volumes/people.ts';
import type { World } from '../world.ts';
import { MINUTE, type Story } from './story.ts';

const [HOME = '', NEIGHBOUR = '', ELSEWHERE = ''] = HOME_IDS;
const WISH = { home: HOME, sizeGiB: 10 };

export const db = (world: World) => new VolumeCommands(world, 'db');

/** Runs a command to its end. */
export async function finish(world: World, command: Promise<unknown>): Promise<void> {
  let isOver = false;
  const ended = command.finally(() => {
    isOver = true;
  });
  await world.clock.run(() => isOver, MINUTE);
  await ended;
}

/** Deploys `db`, and waits until it runs. */
export async function deployDb(world: World, how: 'on a disk' | 'local'): Promise<void> {
  beginVolumes(world);
  await finish(world, db(world).deploy(how === 'local' ? undefined : WISH));
  await isWholeWithin(world, 10 * MINUTE);
}

/** A story that ends when `db` has written to its only disk without a mark, and this home has that disk. */
function storyOf(name: string, home: string, prepare: Story['prepare']): Story {
  const isDone = (world: World) => {
    const { disks, diskWithData, account } = db(world);
    const holder = world.truth.instance(diskWithData?.attachment?.instanceId ?? '');
    const isOnly = disks.every((disk) => disk.tags.has(TAG.mark) !== (disk === diskWithData));
    const isHome = holder?.state === 'running' && holder.tags.get(TAG.logicalId) === home;
    return isOnly && isHome && account.ordered.length === 0;
  };
  return { name, spec: withHomes(specOf(1, 0)), prepare, isDone };
}

export const NEW_DISK = storyOf('a service asks for a disk', HOME, async (world) => {
  beginVolumes(world);
  return () => finish(world, db(world).deploy(WISH));
});

export function killHome(world: World): void {
  for (const machine of world.truth.live()) if (machine.tags.get(TAG.logicalId) === HOME) cut(world, machine);
}

export const KILLED_HOME = storyOf('the home of a disk dies', HOME, async (world) => {
  await deployDb(world, 'on a disk');
  return async () => {
    killHome(world);
    await run(world, 1_000);
  };
});

function moveTo(name: string, home: string): Story {
  return storyOf(name, home, async (world) => {
    await deployDb(world, 'on a disk');
    return () => db(world).order({ what: 'move', home });
  });
}

export const MOVE_IN_ZONE = moveTo('a volume moves within its zone', NEIGHBOUR);
export const MOVE_TO_ZONE = moveTo('a volume moves to another zone', ELSEWHERE);

export const RESTORED_VOLUME = storyOf('a volume is restored', HOME, async (world) => {
  const commands = db(world);
  await deployDb(world, 'on a disk');
  for (const disk of commands.disks) await commands.backUp(disk);
  await run(world, MINUTE);
  return async () => {
    for (const backup of commands.backups) await commands.restore(HOME, backup);
  };
});

export const KEPT_VOLUME = storyOf('a local volume gets a disk', ELSEWHERE, async (world) => {
  await deployDb(world, 'local');
  return () => finish(world, db(world).keep(ELSEWHERE, db(world).placeOfLocalData));
});

export const RELEASED_VOLUME: Story = {
  name: 'a person gives up a volume',
  spec: NEW_DISK.spec,
  async prepare(world) {
    await deployDb(world, 'on a disk');
    await finish(world, db(world).remove());
    return () => db(world).release();
  },
  isDone(world) {
    const isFree = db(world).disks.every(
      ({ state, tags }) => state === 'available' && tags.get(TAG.mark) === 'retired',
    );
    return isFree && [...world.fleet.world.engines.values()].every(({ disk }) => !disk.dockerVolumes.has('db_data'));
  },
};

/** Of four snapshots, a young one and a backup in disguise stay. One stays only while an order names it. */
export const EXPIRED_SNAPSHOT: Story = {
  name: 'the snapshot of a release expires',
  spec: NEW_DISK.spec,
  async prepare(world) {
    const commands = db(world);
    await deployDb(world, 'on a disk');
    const [disk] = commands.disks;
    if (disk === undefined) throw new Error('The volume has no disk.');
    await commands.backUp(disk);
    await run(world, MINUTE);
    commands.disguiseBackups(await commands.snapshotForRelease(disk, RELEASE_SNAPSHOTS_LAST));
    const ordered = await commands.snapshotForRelease(disk, RELEASE_SNAPSHOTS_LAST);
    await commands.snapshotForRelease(disk, 0);
    await commands.order({ what: 'restore', home: 'a former home', snapshotId: ordered.id });
    await run(world, 2 * MINUTE);
    return async () => {
      while (!(await hurryBackupCheck(world.store))) await run(world, 1_000);
      await run(world, 3 * MINUTE);
      await commands.order(undefined);
    };
  },
  isDone: (world) => db(world).backups.length === 2,
};

export const LOCKED_BACKUP: Story = {
  name: 'a daily backup gets its lock, and an hourly one none',
  spec: withBackups(NEW_DISK.spec, { hourly: 24, lock: '5d' }),
  async prepare(world) {
    await deployDb(world, 'on a disk');
    for (const schedule of ['every 24h', 'hourly'] as const) {
      for (const disk of db(world).disks) await db(world).backUp(disk, schedule);
      await run(world, MINUTE);
    }
    return async () => {
      while (!(await hurryBackupCheck(world.store, world.clock.now() - 60 * MINUTE))) await run(world, 1_000);
    };
  },
  isDone: (world) => db(world).backups[0]?.lock?.mode === 'compliance',
};

export const READ_ONLY_DISK: Story = {
  name: 'a disk turns read-only',
  spec: NEW_DISK.spec,
  async prepare(world) {
    await deployDb(world, 'on a disk');
    return () => {
      for (const disk of mountedDisks(world)) disk.fault = { condition: 'read-only', nextMount: 'helps' };
    };
  },
  isDone: (world) => mountedDisks(world).some(({ fault }) => fault === undefined),
};

export const VOLUME_STORIES = [
  NEW_DISK,
  KILLED_HOME,
  MOVE_IN_ZONE,
  MOVE_TO_ZONE,
  RESTORED_VOLUME,
  KEPT_VOLUME,
  RELEASED_VOLUME,
  READ_ONLY_DISK,
];

/** A service that has left a local volume behind asks for a disk. The controller must hold that for a person. */
export const LEFT_BEHIND: Story = {
  name: 'a service with a local volume asks for a disk',
  spec: NEW_DISK.spec,
  async prepare(world) {
    await deployDb(world, 'local');
    return async () => {
      await finish(world, db(world).deploy(WISH));
      await run(world, 3 * MINUTE);
      await finish(world, db(world).remove());
    };
  },
  isDone: ({ fleet }) => [...fleet.world.engines.values()].some(({ disk }) => localData(disk, 'db_data')),
};
