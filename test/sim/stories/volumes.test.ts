import assert from 'node:assert/strict';
import { it } from 'node:test';
import { mountsOf } from '../../../lab/machines/simulated/swarm/mounts.ts';
import { dropVolume } from '../../../lab/region/ec2/volumes.ts';
import { loseRecord } from '../../support/lose-record.ts';
import { isWholeWithin, run, runScenario } from '../planted/scenario.ts';
import { backUp, requestRestore } from '../restore.ts';
import { HOME_IDS } from '../spec.ts';
import type { World } from '../world.ts';
import { MINUTE, scenarioOf } from './story.ts';
import { db, deployDb, EXPIRED_SNAPSHOT, finish, killHome, LOCKED_BACKUP, NEW_DISK } from './volumes.ts';

it("a home keeps its service after a person has removed its engine's labels", async () => {
  const play = async (world: World) => {
    const { faults } = world.fleet;
    await deployDb(world, 'on a disk');
    const home = db(world).diskWithData?.attachment?.instanceId ?? '';
    faults.killEngine(home);
    faults.relabelEngine(home, {});
    faults.startEngine(home);
    await run(world, 3 * MINUTE);
    assert.equal(world.coverage.counts.get('action labelDisks'), 1);
  };
  assert.deepEqual(await runScenario(1, {}, play, NEW_DISK.spec), []);
});

/** Expects that `db` is held without a disk, and that it gets an empty one when a person deletes the volume. */
async function followHold(world: World): Promise<void> {
  const commands = db(world);
  await run(world, 4 * MINUTE);
  const { held = [] } = (await world.store.status()) ?? {};
  assert.match(held.map(({ reason }) => reason).join(), /traces of a disk .*everswarm volumes delete db_data/);
  assert.equal(commands.disks.length, 0);
  world.volumes.ledger.close(commands.volume);
  await commands.order({ what: 'release' });
  assert.ok(await isWholeWithin(world, 5 * MINUTE));
  assert.ok(commands.diskWithData !== undefined);
}

it('a volume gets no empty disk after its disk, its label and its record are gone (Safety 21)', async () => {
  const play = async (world: World) => {
    const commands = db(world);
    await deployDb(world, 'on a disk');
    const disk = commands.diskWithData;
    assert.ok(disk !== undefined);
    killHome(world);
    await world.clock.run(() => disk.attachment === undefined, MINUTE);
    dropVolume(world.region.internals.ec2, disk);
    await run(world, 5 * MINUTE);
    // Without a service and a record, the controller takes the label away.
    await finish(world, commands.remove());
    while (!(await loseRecord(world.store, commands.volume))) await run(world, 1_000);
    await run(world, 2 * MINUTE);
    const nodes = [...(world.truth.state()?.nodes.values() ?? [])];
    assert.doesNotMatch(JSON.stringify(nodes.map(({ labels }) => labels)), /db_data/);
    await finish(world, commands.deploy({ home: HOME_IDS[0] ?? '', sizeGiB: 10 }));
    await followHold(world);
  };
  assert.deepEqual(await runScenario(1, {}, play, NEW_DISK.spec), []);
});

it('a deleted volume that returns with a restored Swarm waits for a person', async () => {
  const play = async (world: World) => {
    const commands = db(world);
    await deployDb(world, 'on a disk');
    const taken = backUp(world, world.dice(21), 'one');
    await run(world, MINUTE);
    const backup = await taken;
    assert.ok(backup !== undefined);
    await finish(world, commands.remove());
    await commands.release();
    await run(world, 2 * MINUTE);
    assert.ok(await commands.deleteReleased());
    await requestRestore(world, backup);
    await world.clock.run(() => world.restores.isOver, 15 * MINUTE);
    await followHold(world);
  };
  assert.deepEqual(await runScenario(1, {}, play, NEW_DISK.spec), []);
});

it('an order for a snapshot that has just expired stops no service, and its hold names the way out', async () => {
  const play = async (world: World) => {
    await deployDb(world, 'on a disk');
    await db(world).order({ what: 'restore', home: HOME_IDS[0] ?? '', snapshotId: 'snap-0123456789abcdef0' });
    await run(world, 8 * MINUTE);
    const { held = [] } = (await world.store.status()) ?? {};
    assert.match(held.map(({ reason }) => reason).join(), /has expired.*`--undo`/);
    assert.equal((await db(world).read()).record?.change?.isStopping, undefined);
  };
  assert.deepEqual(await runScenario(1, {}, play, NEW_DISK.spec), []);
});

it('all replicas on a shared volume find the last write after a lost home, a move and a restore', async () => {
  const play = async (world: World) => {
    const commands = db(world);
    const [, , elsewhere = ''] = HOME_IDS;
    const settle = async () => {
      await run(world, 10 * MINUTE);
      const home = world.truth.engine(commands.diskWithData?.attachment?.instanceId ?? '');
      assert.equal(mountsOf(home).length, 3);
    };
    await deployDb(world, 'on a disk');
    await finish(world, commands.share(3));
    await settle();
    killHome(world);
    await settle();
    await commands.order({ what: 'move', home: elsewhere });
    await settle();
    assert.equal((await commands.read()).record?.home, elsewhere);
    await commands.backUp(commands.diskWithData ?? assert.fail());
    await run(world, MINUTE);
    await commands.restore(elsewhere, commands.backups.at(-1) ?? assert.fail());
    await settle();
    assert.deepEqual(commands.account.ordered, []);
  };
  assert.deepEqual(await runScenario(1, {}, play, NEW_DISK.spec), []);
});

it('the controller deletes the expired snapshots of releases, and no others', async () => {
  assert.deepEqual(await scenarioOf(EXPIRED_SNAPSHOT)(1, {}), []);
});

it(LOCKED_BACKUP.name, async () => {
  assert.deepEqual(await scenarioOf(LOCKED_BACKUP)(1, {}), []);
});
