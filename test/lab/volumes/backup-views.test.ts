import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { ServiceError } from '../../../lab/region/protocol/service-error.ts';
import { TAG } from '../../../lib/base/names.ts';
import { createCliWorld } from '../../lib/cli/world.ts';
import { runLeftovers } from '../inventory.ts';
import { leaveOnlyBackup } from '../permissions/only-backup.ts';
import { ALL_THREE, DAY, HOUR, MINUTE, type ProtectedDisk, protectedDisk } from './protected-disk.ts';

const DENIED = new ServiceError('UnauthorizedOperation', 'not allowed', 403);

/** The command's output in one line. With the variable `SHOW`, it prints the output. */
async function showCommand(disk: ProtectedDisk, line: string): Promise<string> {
  const cli = await createCliWorld({ ...disk.cluster, now: disk.world.clock.now() }, { columns: 100 });
  Object.assign(cli.operator.aws, { ec2: disk.world.administrator.ec2, ec2In: disk.controller().ec2In });
  const { out, notes } = await cli.run(...line.split(' '));
  if (process.env['SHOW'] !== undefined) console.log([`$ ${line}`, ...out, ...notes].join('\n'));
  return out.join(' ').replaceAll(/ +/g, ' ');
}

describe('what people see on the day when they switch on locks and copies', () => {
  let disk: ProtectedDisk;
  before(async () => {
    disk = await protectedDisk(ALL_THREE);
  });
  const DUE = /next backup that is locked and copied to us-west-2 is due at 2026-01-06 00:00 UTC/;

  it('`volumes backup` says that it neither locks nor copies, and when the first protected backup is due', async () => {
    const record = disk.cluster.records.disks?.get('shop_data') ?? assert.fail();
    const [volume = assert.fail()] = [...disk.world.region.internals.ec2.volumes].filter(
      ({ tags }) => tags.get(TAG.volume) === 'shop_data',
    );
    const disks = new Map([['shop_data', { ...record, diskId: volume.id }]]);
    const cluster = { ...disk.cluster, records: { ...disk.cluster.records, disks } };
    const text = await showCommand({ ...disk, cluster }, 'volumes backup shop_data --no-wait --yes');
    assert.match(text, /This backup is not locked or copied to us-west-2.* keep a dump outside AWS/);
    assert.match(text, DUE);
  });

  it('doctor warns that the volume is not protected yet, although it has hourly backups', async () => {
    await disk.live(2 * HOUR);
    const text = await showCommand(disk, 'doctor');
    assert.match(text, /warning not protected yet, because no backup is locked or copied to us-west-2: shop_data/);
    assert.match(text, DUE);
  });

  it('doctor calls a Region that denies the account an error', async (t) => {
    disk.second.region.setDenial('organisation');
    t.after(() => disk.second.region.setDenial(undefined));
    assert.match(await showCommand(disk, 'doctor'), /this account may not use EC2 in us-west-2.* stop all backups/);
  });

  it('doctor names a volume that has only a backup', async () => {
    assert.doesNotMatch(await showCommand(disk, 'doctor'), /but no disk/);
    await leaveOnlyBackup(disk.world);
    assert.match(await showCommand(disk, 'doctor'), /but no disk: other_data .*`everswarm volumes restore other_data`/);
  });
});

describe('what people see of hourly backups, locks and copies', () => {
  let disk: ProtectedDisk;
  before(async () => {
    disk = await protectedDisk(ALL_THREE);
    await disk.live(26 * HOUR + 20 * MINUTE, 13 * HOUR);
  });

  const shown = (line: string) => showCommand(disk, line);

  it('has the age, the lock and the copy in each command', async () => {
    for (const line of ['status', 'volumes', 'volumes shop_data', 'doctor --all']) {
      const expected = /20 min ago.* a backup is locked until 2026-01-12; copy in us-west-2 from 14 h ago, locked/;
      assert.match(await shown(line), expected, line);
    }
    for (const line of ['status -o json', 'volumes -o json']) {
      const copy = { region: 'us-west-2', takenAt: Date.UTC(2026, 0, 6), lock: 'locked' };
      assert.partialDeepStrictEqual(JSON.parse(await shown(line)).volumes, [{ protection: { lock: 'locked', copy } }]);
    }
  });

  it('lists the older hourly backups only on request', async () => {
    const count = async (line: string) => (await shown(line)).match(/snap-/g)?.length;
    assert.deepEqual([await count('volumes shop_data'), await count('volumes shop_data --all')], [4, 25]);
  });

  it('calls unknown what a Region does not tell, and never missing', async (t) => {
    disk.second.region.setOutage(true);
    t.after(() => disk.second.region.setOutage(false));
    t.after(disk.world.region.intercept(({ action }) => (action === 'DescribeLockedSnapshots' ? DENIED : undefined)));
    for (const line of ['volumes', 'doctor']) {
      const text = await shown(line);
      assert.match(text, /locks unknown; copy in us-west-2 unknown/);
      assert.match(text, /the locks in us-east-1 are unknown \(UnauthorizedOperation/);
      assert.doesNotMatch(text, /no copy|not locked/);
    }
  });

  it('names missing locks in both Regions, and a missing copy', async (t) => {
    for (const { region } of [disk.world, disk.second]) {
      t.after(region.intercept(({ action }) => (action === 'LockSnapshot' ? DENIED : undefined)));
    }
    await disk.live(DAY, DAY / 2);
    assert.match(await shown('status'), /shop_data has a backup .* fails to lock/);
    assert.match(await shown('doctor'), /not locked in us-east-1: snap-\w+ of shop_data .* not locked in us-west-2/);
    for (const { tags } of disk.snapshotsIn(disk.second)) tags.clear();
    assert.match(await shown('doctor'), /warning us-west-2 has no copy of shop_data/);
  });

  it("names the backups that a change abandons, and the risk of a customer's key", async () => {
    assert.doesNotMatch(await shown('doctor'), /never delete|KMS/);
    await disk.change({ lock: '2d', keep: 3 });
    const { committed } = disk.cluster;
    disk.cluster.committed = { ...committed, deployment: { ...committed.deployment, volumeKeyArn: 'arn:key' } };
    const text = await shown('doctor');
    assert.match(text, /never delete 1 backup of shop_data in us-east-1, because the lock .* after 2026-01-12/);
    assert.match(text, /never delete \d\d backups of shop_data/);
    assert.match(text, /deleting your KMS key defeats the lock/);
  });

  it('leaves only the locked backup after `cluster leftovers --delete`, until its lock ends', async () => {
    const { world, stack } = disk;
    world.stacks.get(stack.id).events.push(...stack.events.map((event, index) => ({ id: `${index}`, event })));
    await world.remove(stack);
    const remove = () => world.untilSettled(runLeftovers(world.region, '--cluster demo --delete', 'demo'));
    const { exit, text } = await remove();
    assert.deepEqual([exit, disk.snapshotsIn(world).length], [0, 1], text);
    assert.match(text, /snapshot snap-\w+: it is locked until 2026-01-12 01:00 UTC/);
    assert.match(text, /snap-\w+ and \d+ more {2}shop_data, 2026-01-07, hourly backup/);
    assert.match(text, /To list its copies in us-west-2: everswarm cluster leftovers/);
    await world.clock.advance(6 * DAY);
    await remove();
    assert.deepEqual(disk.snapshotsIn(world), []);
  });
});
