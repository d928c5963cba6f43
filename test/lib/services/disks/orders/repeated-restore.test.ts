import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  findEarlierRestore,
  type RepeatableRestore,
} from '../../../../../lib/services/disks/orders/repeated-restore.ts';
import { NOW, type TestCluster } from '../../../../support/cluster.ts';
import {
  changeDisk,
  DATA,
  ELSEWHERE,
  HOME,
  ordered,
  recorded,
  serving,
} from '../../../controller/plan/disks/with-disk.ts';
import { backup, situationOf } from './situation.ts';

function judge(cluster: TestCluster, request: Partial<RepeatableRestore> = {}): 'new' | 'joined' | 'done' {
  const situation = situationOf(cluster, backup('snap-1', 5), backup('snap-0', 29));
  const earlier = findEarlierRestore(situation, { volume: DATA, again: false, ...request });
  if (earlier === undefined) return 'new';
  return earlier.joined.length > 0 ? 'joined' : 'done';
}

function restored(): TestCluster {
  const cluster = serving();
  changeDisk(cluster, 'vol-a', { snapshotId: 'snap-1' });
  return cluster;
}

describe('a repeated restore', () => {
  it('joins an open order only if that order has the same source and machine', () => {
    const cluster = serving();
    ordered(cluster, { what: 'restore', home: HOME, snapshotId: 'snap-1' });
    for (const request of [{}, { backup: 'snap-1' }, { to: HOME }, { again: true }])
      assert.equal(judge(cluster, request), 'joined');
    for (const request of [{ backup: 'snap-0' }, { to: ELSEWHERE }, { from: 'live_data' }, { disk: 'vol-b' }])
      assert.equal(judge(cluster, request), 'new');
  });

  it('joins an open copy, and an open return to a disk', () => {
    const cluster = serving();
    ordered(cluster, { what: 'restore', home: HOME, snapshotId: 'snap-9', copyOf: 'live_data' });
    assert.deepEqual([judge(cluster, { from: 'live_data' }), judge(cluster)], ['joined', 'new']);
    ordered(cluster, { what: 'adopt', home: HOME, diskId: 'vol-b' });
    assert.deepEqual([judge(cluster, { disk: 'vol-b' }), judge(cluster)], ['joined', 'new']);
  });

  it('is done if the disk was made from that backup, unless the person asks again', () => {
    for (const request of [{}, { backup: 'snap-1' }, { backup: 'snap-1', from: 'live_data' }, { disk: 'vol-a' }])
      assert.equal(judge(restored(), request), 'done');
    for (const request of [{ again: true }, { backup: 'snap-0' }, { to: ELSEWHERE }, { from: 'live_data' }])
      assert.equal(judge(restored(), request), 'new');
  });

  it('is new if the restored disk has failed since', () => {
    const [damaged, failing] = [restored(), restored()];
    changeDisk(damaged, 'vol-a', { state: 'error' });
    recorded(failing, { suspectPeriods: [{ diskId: 'vol-a', from: NOW }] });
    assert.deepEqual([judge(damaged), judge(failing)], ['new', 'new']);
  });

  it("doesn't put an older backup over the disk that the first restore has brought back", () => {
    const cluster = serving();
    recorded(cluster, { doneOrder: NOW });
    assert.equal(judge(cluster), 'new');
    recorded(cluster, { isAdopted: true });
    assert.deepEqual([judge(cluster), judge(cluster, { backup: 'snap-1' })], ['done', 'new']);
  });
});
