import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LIMITS } from '../../../../../lib/cluster/limits.ts';
import { ANY_SWARM, type Recovery } from '../../../../../lib/cluster/records.ts';
import type { EbsVolumeSeen } from '../../../../../lib/cluster/seen/observation.ts';
import {
  answered,
  blankProbe,
  instanceOf,
  MANAGER_IPS,
  NOW,
  probeOf,
  type TestCluster,
  terminate,
  volume,
  wholeCluster,
} from '../../../../support/cluster.ts';
import { converge } from '../../../../support/cluster-loop.ts';
import { wholeModel } from '../../../../support/cluster-model.ts';
import { heldBy, kinds, M1, M2, M3, ofKind, planned } from '../planned.ts';

const [FIRST, SECOND, THIRD] = MANAGER_IPS;
const SNAPSHOT = 'snap-1';

const REQUEST: Recovery = {
  survivor: SECOND,
  clusterId: ANY_SWARM,
  snapshots: { [SECOND]: SNAPSHOT, [THIRD]: 'snap-2' },
  by: 'ada',
  requestedAt: NOW - 1,
};

/** A whole cluster with the volumes from the backup, if they have a state. */
function restoring(recovery: Recovery, state?: EbsVolumeSeen['state']): TestCluster {
  const cluster = wholeCluster();
  cluster.records.recovery = recovery;
  for (const [logicalId, snapshotId] of state === undefined ? [] : Object.entries(recovery.snapshots ?? {})) {
    const made = { ...volume(logicalId), id: `vol-${snapshotId}`, snapshotId, mark: 'restoring' as const, state };
    cluster.volumes = [...cluster.volumes, { ...made, state: state ?? 'available' }];
    const slot = cluster.records.launches.get(logicalId) ?? assert.fail();
    cluster.records.launches.set(logicalId, { ...slot, madeVolumeId: made.id });
  }
  return cluster;
}

/** A cluster whose managers run from the backup, but have not elected a leader. */
function restored(recovery: Recovery): TestCluster {
  const cluster = restoring(recovery);
  cluster.volumes = cluster.volumes.map((one) => ({ ...one, snapshotId: recovery.snapshots?.[one.logicalId ?? ''] }));
  cluster.probes = new Map([M2, M3].map((id) => [id, answered(probeOf(instanceOf(cluster, id), { nodes: [] }))]));
  return cluster;
}

const BEGUN = { ...REQUEST, begunAt: NOW };

describe('a restore', () => {
  it('makes the new volume first, and gives up nothing until it has the data', () => {
    const { actions } = planned(restoring(REQUEST));
    assert.deepEqual(
      actions.map((action) => action.kind === 'createVolume' && [action.logicalId, action.snapshotId, action.zone]),
      [
        [SECOND, SNAPSHOT, 'us-east-1b'],
        [THIRD, 'snap-2', 'us-east-1c'],
      ],
    );
    assert.deepEqual(planned(restoring(REQUEST, 'creating')).actions, []);
    assert.deepEqual(kinds(planned(restoring(REQUEST, 'available')).actions), ['beginRecovery']);
  });

  it("does not begin if the managers' launch requests can't be built", () => {
    const unbuildable = new Map([['managers', 'it is too long']]);
    const { actions, held } = planned({ ...restoring(REQUEST, 'available'), unbuildable });
    assert.deepEqual([actions, held.map(({ rule }) => rule)], [[], ['refused']]);
  });

  it('terminates all managers, also those that work, and waits until they are gone', () => {
    const cluster = restoring(BEGUN, 'available');
    assert.deepEqual(ofKind(planned(cluster).actions, 'terminate')[0]?.instanceIds, [M1, M2, M3]);
    for (const id of [M1, M2]) terminate(cluster, id);
    cluster.instances = cluster.instances.map((one) => (one.id === M3 ? { ...one, state: 'shutting-down' } : one));
    assert.deepEqual(planned(cluster).actions, []);
  });

  it('tags all former volumes before the new one belongs to its manager', () => {
    const cluster = restoring(BEGUN, 'available');
    for (const id of [M1, M2, M3]) terminate(cluster, id);
    const marked = ofKind(planned(cluster).actions, 'markVolume').map(({ volumeId, mark }) => [volumeId, mark]);
    assert.deepEqual(
      marked,
      [FIRST, SECOND, THIRD].map((ip) => [`vol-${ip}`, 'stale']),
    );
    cluster.volumes = cluster.volumes.map((one) => (one.mark === undefined ? { ...one, mark: 'stale' } : one));
    const { actions } = planned(cluster);
    assert.deepEqual(
      actions.map((action) => action.kind === 'unmarkVolume' && action.volumeId),
      ['vol-snap-1', 'vol-snap-2'],
    );
    // The controller crashes after the first one.
    cluster.volumes = cluster.volumes.map((one) => (one.id === 'vol-snap-1' ? { ...one, mark: undefined } : one));
    const [unmark, ...more] = planned(cluster).actions;
    assert.ok(unmark?.kind === 'unmarkVolume');
    assert.deepEqual([unmark.volumeId, more], ['vol-snap-2', []]);
  });

  it('starts a new Swarm from one of them if they elect no leader', () => {
    const cluster = restored({ ...REQUEST, begunAt: NOW - LIMITS.restore + 1 });
    assert.deepEqual(planned(cluster).actions, []);
    assert.match(planned(cluster).waiting[0]?.what ?? '', /elect a leader/);
    cluster.now += 1;
    assert.deepEqual(ofKind(planned(cluster).actions, 'terminate')[0]?.instanceIds, [M1, M3]);
  });

  it('launches the others again if the one that would start the new Swarm has lost its state', () => {
    const cluster = restored({ ...REQUEST, begunAt: NOW - LIMITS.restore });
    terminate(cluster, M3);
    const launched = () => ofKind(planned(cluster).actions, 'launch').map(({ slot }) => slot);
    cluster.probes = new Map([[M2, answered(probeOf(instanceOf(cluster, M2), { nodes: [] }))]]);
    assert.deepEqual(launched(), []);
    cluster.probes.set(M2, blankProbe(instanceOf(cluster, M2)));
    assert.deepEqual(launched(), [THIRD]);
  });

  it('terminates a machine that was launched late for a volume from before', () => {
    const cluster = restored(BEGUN);
    cluster.volumes = cluster.volumes.map((one) =>
      one.logicalId === SECOND ? { ...one, id: 'vol-new', attachedTo: undefined } : one,
    );
    assert.deepEqual(
      planned(cluster).actions.map((action) => action.kind === 'terminate' && action.instanceIds),
      [[M2]],
    );
  });

  it('makes a volume again that somebody has deleted, as long as no leader has newer state', () => {
    const cluster = restored(BEGUN);
    cluster.volumes = cluster.volumes.filter(({ logicalId }) => logicalId !== THIRD);
    assert.deepEqual(
      planned(cluster).actions.map((action) => action.kind === 'createVolume' && [action.logicalId, action.snapshotId]),
      [[THIRD, 'snap-2']],
    );
  });

  it('uses no volume from an earlier request', () => {
    const cluster = restoring(REQUEST, 'available');
    cluster.records.recovery = { ...REQUEST, snapshots: { [SECOND]: 'snap-9', [THIRD]: 'snap-2' } };
    assert.deepEqual(
      planned(cluster).actions.map((action) => action.kind === 'markVolume' && [action.volumeId, action.mark]),
      [['vol-snap-1', 'stale']],
    );
  });

  it('is held while its manager is not declared', () => {
    const cluster = restoring({ ...REQUEST, snapshots: { '10.42.0.99': SNAPSHOT } });
    assert.deepEqual(planned(cluster).actions, []);
    assert.match(heldBy(cluster, 'recovery')?.reason ?? '', /restore --undo/);
  });

  it('leaves no volume that a machine could get, if it was withdrawn', () => {
    const cluster = restoring(REQUEST, 'available');
    cluster.records.recovery = undefined;
    assert.deepEqual(
      planned(cluster).actions.map((action) => action.kind === 'markVolume' && [action.volumeId, action.mark]),
      [
        ['vol-snap-1', 'stale'],
        ['vol-snap-2', 'stale'],
      ],
    );
  });

  it('brings the cluster back with the state of the backup, and no older disk beside a newer one', () => {
    const model = wholeModel();
    const before = new Set(model.cluster.volumes.map(({ id }) => id));
    model.cluster.records.recovery = REQUEST;
    const { last } = converge(model);
    assert.deepEqual([last.actions, last.held, last.waiting], [[], [], []]);
    assert.equal(model.cluster.records.recovery, undefined);
    const inUse = model.cluster.volumes.filter(({ attachedTo }) => attachedTo !== undefined);
    assert.equal(inUse.length, MANAGER_IPS.length);
    assert.deepEqual(
      inUse.filter(({ id }) => before.has(id)),
      [],
    );
    assert.deepEqual(inUse.flatMap(({ snapshotId }) => snapshotId ?? []).sort(), [SNAPSHOT, 'snap-2']);
  });
});
