import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { DeleteSnapshotCommand, UnlockSnapshotCommand } from '@aws-sdk/client-ec2';
import { ServiceError } from '../../../lab/region/protocol/service-error.ts';
import { lockSnapshot } from '../../../lib/aws/ec2/snapshot-locks.ts';
import { snapshotNewDisk } from '../permissions/service-disks.ts';
import { codeOf } from '../region/support/lab-region.ts';
import { ALL_THREE, DAY, HOUR, MINUTE, type ProtectedDisk, protectedDisk } from './protected-disk.ts';

describe('a disk with hourly backups, locks and copies', () => {
  let disk: ProtectedDisk;
  const locked = () => disk.snapshotsIn(disk.world).filter(({ lock }) => lock !== undefined);
  before(async () => {
    disk = await protectedDisk({ ...ALL_THREE, hourly: 2 });
    await disk.live(12 * HOUR + 30 * MINUTE, DAY);
  });

  it('has a daily backup and a copy that no administrator can delete or unlock', async () => {
    const { world, second, snapshotsIn } = disk;
    assert.deepEqual([snapshotsIn(world).length, locked().length, snapshotsIn(second).length], [3, 1, 1]);
    for (const [ec2, [snapshot]] of [
      [world.administrator.ec2, locked()],
      [second.ec2, snapshotsIn(second)],
    ] as const) {
      assert.equal(await codeOf(ec2.send(new UnlockSnapshotCommand({ SnapshotId: snapshot?.id }))), 'SnapshotLocked');
      assert.equal(await codeOf(ec2.send(new DeleteSnapshotCommand({ SnapshotId: snapshot?.id }))), 'SnapshotLocked');
    }
    const [daily, lockedUntil] = [locked()[0]?.startedAt, world.clock.now() + 6 * DAY];
    assert.partialDeepStrictEqual(disk.recorded(), { daily, lockedUntil, copy: { takenAt: daily, lockedUntil } });
    assert.deepEqual(disk.alarms(), []);
  });

  it("can't be locked for longer than declared, and another cluster's not at all", async () => {
    const { world, second } = disk;
    const { ec2, ec2In } = disk.controller();
    const other = await snapshotNewDisk(world, world.administrator.ec2, { kind: 'backup' });
    world.region.internals.ec2.snapshots.get(other)?.tags.set('everswarm:cluster', 'other');
    const refusals = [
      await codeOf(lockSnapshot(ec2, locked()[0]?.id ?? '', 7)),
      await codeOf(lockSnapshot(ec2In('us-west-2'), disk.snapshotsIn(second)[0]?.id ?? '', 7)),
      await codeOf(lockSnapshot(ec2, other, 1)),
    ];
    assert.deepEqual(refusals, Array(3).fill('UnauthorizedOperation'));
  });

  it('gets its lock while the second Region never answers, and the alarm names the late copy', async () => {
    const end = disk.second.region.intercept(() => new Promise(() => {}));
    await disk.live(DAY, DAY);
    assert.deepEqual([locked().length, disk.alarms()], [2, []]);
    await disk.live(6 * HOUR, DAY);
    assert.match(disk.alarms().join(), /^shop_data should get a copy in us-west-2 every 24h, but .* can't check/);
    end();
    await disk.check();
    assert.deepEqual(disk.alarms(), ['shop_data should get a copy in us-west-2 every 24h, but the newest is 30 h old']);
  });

  it('raises the alarm when a lock has failed twice, until it is set', async () => {
    const denial = new ServiceError('UnauthorizedOperation', 'not allowed', 403);
    const end = disk.second.region.intercept(({ action }) => (action === 'LockSnapshot' ? denial : undefined));
    await disk.live(18 * HOUR, DAY);
    assert.deepEqual(disk.alarms(), []);
    await disk.live(HOUR);
    assert.match(disk.alarms().join(), /in us-west-2 that the controller fails to lock \(UnauthorizedOperation/);
    end();
    await disk.live(HOUR);
    assert.deepEqual(disk.alarms(), []);
  });

  it('raises no alarm while the controller is paused, until a lock is missing', async () => {
    const pause = (hours: number) => disk.world.untilSettled(disk.world.clock.sleep(hours * HOUR));
    await pause(20);
    assert.deepEqual(disk.alarms(), []);
    await pause(5);
    assert.deepEqual(disk.alarms(), ['shop_data gets no new locks: the controller last checked its backups 25 h ago']);
    await disk.check();
  });

  it('raises the alarm when the hourly backups stop', async () => {
    disk.world.lifecycle.stop();
    await disk.live(2 * HOUR, DAY);
    assert.deepEqual(disk.alarms(), []);
    await disk.live(HOUR);
    assert.deepEqual(disk.alarms(), ['shop_data should get a backup every hour, but the newest is 3 h old']);
  });
});
