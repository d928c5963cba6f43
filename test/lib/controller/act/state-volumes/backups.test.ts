import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Snapshot } from '@aws-sdk/client-ec2';
import type { DiskRecord } from '../../../../../lib/cluster/disks/records.ts';
import { performAction } from '../../../../../lib/controller/act/perform.ts';
import { MANAGER_IPS, MINUTE, NOW } from '../../../../support/cluster.ts';
import { awsError } from '../../../../support/fake-aws.ts';
import { snapshot } from '../../../operate/snapshot.ts';
import { actor } from '../actor.ts';

const [FIRST, SECOND, THIRD] = MANAGER_IPS;
const CHECK = { kind: 'checkBackups', reason: '' } as const;

describe('the check of the backups', () => {
  const checked = async (answer: () => readonly Snapshot[]) => {
    const it = await actor({ ec2: () => ({ Snapshots: [...answer()] }) });
    const first = { at: NOW - 60 * MINUTE, volumes: { [FIRST]: { since: NOW - 90 * MINUTE, newest: 5 } } };
    await it.store.put(it.lease, 'backupCheck', first);
    const outcome = await performAction(CHECK, await it.context());
    return { outcome, first, record: (await it.store.load()).records.backupCheck };
  };

  it('records the newest of each address, but no damaged one, and since when it has been declared', async () => {
    const { outcome, record } = await checked(() => [
      snapshot('snap-1', FIRST, 50),
      snapshot('snap-2', FIRST, 20),
      snapshot('snap-3', SECOND, 10, { State: 'error' }),
      snapshot('snap-4', '10.42.9.9', 10),
    ]);
    assert.equal(outcome.ok, true);
    assert.deepEqual(record, {
      at: NOW,
      volumes: {
        [FIRST]: { since: NOW - 90 * MINUTE, newest: NOW - 20 * MINUTE },
        [SECOND]: { since: NOW },
        [THIRD]: { since: NOW },
      },
    });
  });

  it('keeps what it knew if EC2 refuses, and asks again soon if EC2 is overloaded', async () => {
    const refused = await checked(() => {
      throw awsError('UnauthorizedOperation');
    });
    assert.deepEqual(refused.record, { ...refused.first, at: NOW });
    assert.equal(Object(refused.outcome).code, 'UnauthorizedOperation');
    const overloaded = await checked(() => {
      throw awsError('RequestLimitExceeded');
    });
    assert.deepEqual(overloaded.record, overloaded.first);
  });
});

describe('the first backup of a disk', () => {
  const BACKUP = { SnapshotId: 'snap-1', State: 'pending', StartTime: new Date(NOW), VolumeId: 'vol-a' } as const;
  const checked = async (record: Partial<DiskRecord>, Snapshots: Snapshot[] = []) => {
    const it = await actor({ ec2: () => ({ Snapshots, SnapshotId: 'snap-new' }) });
    const disk = { volume: 'shop_data', home: FIRST, sizeGiB: 1, state: 'used', diskId: 'vol-a' } as const;
    await it.store.put(it.lease, 'disks', { ...disk, since: NOW - 15 * MINUTE, ...record });
    await performAction(CHECK, await it.context());
    const taken = it.calls.filter(({ command }) => command === 'CreateSnapshotCommand');
    const { backupCheck } = (await it.store.load()).records;
    return {
      disks: taken.map(({ input }) => Object(input).VolumeId),
      newest: backupCheck?.volumes['volume:shop_data']?.newest,
    };
  };

  it('is taken at the next check, and counts at once', async () => {
    assert.deepEqual(await checked({}), { disks: ['vol-a'], newest: NOW });
  });

  it('is not taken twice, during the first start, of an old disk, or of a disk with a fault', async () => {
    const all = [
      await checked({}, [{ ...BACKUP, Tags: [{ Key: 'everswarm:volume', Value: 'shop_data' }] }]),
      await checked({ since: NOW - MINUTE }),
      await checked({ since: NOW - 24 * 60 * MINUTE }),
      await checked({ state: 'blank' }),
      await checked({ suspectPeriods: [{ diskId: 'vol-a', from: NOW - MINUTE }] }),
    ];
    assert.deepEqual(
      all.flatMap(({ disks }) => disks),
      [],
    );
  });
});

describe('the tag for backups', () => {
  for (const [target, command, Tags] of [
    ['demo/managers', 'CreateTagsCommand', [{ Key: 'everswarm:backup', Value: 'demo/managers' }]],
    [undefined, 'DeleteTagsCommand', [{ Key: 'everswarm:backup' }]],
  ] as const) {
    it(`is ${target === undefined ? 'removed' : 'set'}, and no other tag changes`, async () => {
      const it = await actor();
      const action = { kind: 'tagBackup', reason: '', volumeId: 'vol-1', logicalId: FIRST, target } as const;
      assert.equal((await performAction(action, await it.context())).ok, true);
      assert.deepEqual(it.calls, [{ command, input: { Resources: ['vol-1'], Tags } }]);
    });
  }
});

describe('the snapshots of releases', () => {
  const DAY = 24 * 60 * MINUTE;
  const ofRelease = (SnapshotId: string, days: number, more: Readonly<Record<string, string>> = {}): Snapshot => {
    const tags = { 'everswarm:volume': 'shop_data', 'everswarm:stack': 'shop', 'everswarm:release': '5eed', ...more };
    return {
      ...{ SnapshotId, VolumeId: 'vol-a', State: 'completed', StartTime: new Date(NOW - days * DAY) },
      Description: 'Before release 3 (5eed) on demo, of vol-a. It expires.',
      Tags: Object.entries(tags).map(([Key, Value]) => ({ Key, Value })),
    };
  };

  it('are no backups, and are recorded after seven days', async () => {
    const disguised = { ...ofRelease('snap-backup', 9), Description: 'Created for policy' };
    const it = await actor({
      ec2: () => ({ Snapshots: [ofRelease('snap-young', 6), ofRelease('snap-old', 7), disguised] }),
    });
    await it.store.put(it.lease, 'disks', { volume: 'shop_data', home: FIRST, sizeGiB: 1, since: 0, state: 'used' });
    await performAction(CHECK, await it.context());
    const { backupCheck } = (await it.store.load()).records;
    assert.deepEqual(backupCheck?.expired, [{ id: 'snap-old', volume: 'shop_data' }]);
    assert.equal(backupCheck?.volumes['volume:shop_data']?.newest, NOW - 9 * DAY);
    assert.equal(it.calls.length, 1);
  });

  it('are deleted only if they are on record, and no person has wanted them since', async () => {
    const snapshotIds = ['snap-old', 'snap-ordered', 'snap-kept', 'snap-unrecorded'];
    const Snapshots = snapshotIds.map((id) =>
      ofRelease(id, 8, id === 'snap-kept' ? { 'everswarm:made-by': 'operator' } : {}),
    );
    const it = await actor({ ec2: () => ({ Snapshots }) });
    const expired = snapshotIds.slice(0, 3).map((id) => ({ id, volume: 'shop_data' }));
    await it.store.put(it.lease, 'backupCheck', { at: NOW, volumes: {}, expired });
    const context = await it.context();
    const order = { volume: 'shop_data', by: 'ada', at: NOW, home: FIRST };
    await it.store.setDiskOrder('shop_data', { ...order, what: 'restore', snapshotId: 'snap-ordered' });
    await performAction({ kind: 'expireSnapshots', snapshotIds, reason: '' }, context);
    assert.deepEqual(it.calls.slice(1), [{ command: 'DeleteSnapshotCommand', input: { SnapshotId: 'snap-old' } }]);
    assert.deepEqual((await it.store.load()).records.backupCheck?.expired, []);
  });
});
