import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { DiskRecord } from '../../../../../lib/cluster/disks/records.ts';
import { until } from '../../../../../lib/cluster/waits/wait-kinds.ts';
import { performAction } from '../../../../../lib/controller/act/perform.ts';
import type { Action } from '../../../../../lib/controller/plan/action.ts';
import { awsError } from '../../../../support/fake-aws.ts';
import { snapshot } from '../../../operate/snapshot.ts';
import { actor, finished } from '../actor.ts';

const RECORD: DiskRecord = { volume: 'shop_data', home: '10.42.0.10', sizeGiB: 10, since: 1, state: 'wanted' };
const attemptOf = (more: Partial<DiskRecord> = {}) => ({
  record: { ...RECORD, ...more },
  step: until('backupsChecked'),
  isLate: false,
});

async function performed(action: Action, options: Parameters<typeof actor>[0]) {
  const it = await actor(options);
  const outcome = await performAction(action, await it.context());
  return { ...it, outcome: Object(outcome), record: (await it.store.load()).records.disks?.get('shop_data') };
}

function backup(tags: Record<string, string> = {}, more = {}) {
  const Tags = Object.entries({ 'everswarm:volume': 'shop_data', ...tags }).map(([Key, Value]) => ({ Key, Value }));
  return snapshot('snap-1', '', 5, { Tags, ...more });
}

describe('the reservation of a name', () => {
  const machines = Array.from({ length: 260 }, (_, index) => `i-${index}`);
  const action: Action = { kind: 'reserveVolumes', attempts: [{ ...attemptOf(), how: 'keep' }], machines, reason: '' };
  const except = (answer: ReturnType<typeof finished>) =>
    performed(action, { script: (_, id) => (id === 'i-259' ? answer : finished(0, '', 'shop_data ok\n')) });

  it('counts only if every machine confirms it', async () => {
    assert.equal((await except(finished(0, '', 'shop_data ok\n'))).record?.isReserved, true);
    assert.equal((await except(finished(0, '', 'shop_data2 ok\n'))).record?.isReserved, undefined);
    assert.equal((await except({ kind: 'offline', reason: 'silent' })).record?.isReserved, undefined);
  });

  it('records the machine with a local volume, and the remedy', async () => {
    const { record } = await except(finished(0, '', 'shop_data local it has no device\n'));
    assert.deepEqual(record?.obstacle?.localOn, ['i-259']);
    assert.match(record?.obstacle?.reason ?? '', /everswarm volumes keep shop_data/);
  });

  it('continues without the workers that a person has waived, but never without another machine', async () => {
    const waives = { workers: ['i-1'], isPartial: false };
    const waived: Action = {
      ...action,
      attempts: [{ ...attemptOf(), how: 'aside', waives }],
      machines: ['i-0', 'i-1'],
    };
    const isWaived = async (refuser: string) => {
      const script = (_: unknown, id: string) => finished(0, '', `shop_data ${id === refuser ? 'failed no' : 'ok'}\n`);
      const { record } = await performed(waived, { script });
      return [record?.isReserved, record?.waiver !== undefined];
    };
    assert.deepEqual(await isWaived('i-1'), [undefined, true]);
    assert.deepEqual(await isWaived('i-0'), [undefined, false]);
  });
});

describe('a used disk without a file system', () => {
  it('is reported with both ways out, because it may never have had data', async () => {
    const attempts = [attemptOf({ state: 'used', diskId: 'vol-a' })];
    const answer =
      'shop_data failed vol-a was in use, but has no file system; it was not formatted. Restore a backup\n';
    const action: Action = { kind: 'linkDisks', instanceId: 'i-1', attempts, reason: '' };
    const { record } = await performed(action, { script: () => finished(0, '', answer) });
    assert.match(record?.obstacle?.reason ?? '', /volumes restore shop_data`.*volumes delete shop_data`/);
  });
});

describe('an empty disk', () => {
  const action: Action = { kind: 'allowDisk', attempt: attemptOf(), reason: '' };

  it('is forbidden by a backup, unless a person has deleted the volume', async () => {
    const kept = await performed(action, { ec2: () => ({ Snapshots: [backup()] }) });
    assert.deepEqual([kept.record?.state, kept.outcome.code], ['wanted', 'BackupExists']);
    const deleted = await performed(action, { ec2: () => ({ Snapshots: [backup({ 'everswarm:mark': 'retired' })] }) });
    assert.equal(deleted.record?.state, 'blank');
  });

  it('is not allowed while EC2 does not answer (Safety 7)', async () => {
    const ec2 = () => {
      throw awsError('RequestLimitExceeded');
    };
    assert.equal((await performed(action, { ec2 })).record, undefined);
  });
});

describe('a disk from a snapshot', () => {
  const attempt = attemptOf({ state: 'used', diskId: 'vol-a', change: { order: 7 } });
  const action: Action = { kind: 'createDisk', attempt, zone: 'a', sizeGiB: 10, snapshotId: 'snap-1', reason: '' };

  it('is as large as the snapshot, has the mark `restoring`, and is not yet the disk of the volume', async () => {
    const { calls, record } = await performed(action, { ec2: () => ({ Snapshots: [backup()], VolumeId: 'vol-b' }) });
    const { Size, TagSpecifications } = Object(calls.at(-1)?.input);
    assert.equal(Size, 20);
    assert.deepEqual(TagSpecifications[0].Tags.at(-1), { Key: 'everswarm:mark', Value: 'restoring' });
    assert.deepEqual([record?.diskId, record?.change?.diskId], ['vol-a', 'vol-b']);
  });

  it('waits for the snapshot without a failure', async () => {
    const { calls, outcome, record } = await performed(action, {
      ec2: () => ({ Snapshots: [backup({}, { State: 'pending' })] }),
    });
    assert.deepEqual([calls.length, outcome.ok, record?.obstacle?.isPassing], [1, true, true]);
  });
});

describe('a detach', () => {
  const action: Action = { kind: 'freeDisk', attempt: attemptOf(), diskId: 'vol-a', instanceId: 'i-1', reason: '' };

  it('waits until the disk is unmounted, and is never forced', async () => {
    const mounted = await performed(action, { script: () => finished(0, '', 'shop_data busy it is mounted\n') });
    assert.deepEqual([mounted.calls, mounted.outcome.retry], [[], 'soon']);
    const free = await performed(action, { script: () => finished(0, '', 'shop_data ok\n') });
    assert.deepEqual(
      free.calls.map(({ input }) => input),
      [{ VolumeId: 'vol-a', InstanceId: 'i-1' }],
    );
  });
});

describe('the snapshot of a failed disk', () => {
  it('is retried soon if a release has just taken a snapshot', async () => {
    const action: Action = { kind: 'snapshotFailedDisk', attempt: attemptOf(), diskId: 'vol-a', reason: '' };
    const ec2 = () => {
      throw awsError('SnapshotCreationPerVolumeRateExceeded');
    };
    const { outcome, record } = await performed(action, { ec2 });
    assert.deepEqual([outcome.retry, record?.obstacle], ['soon', undefined]);
  });
});
