import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LIMITS } from '../../../../../lib/cluster/limits.ts';
import {
  answered,
  changeGroup,
  instanceId,
  instanceOf,
  MANAGER_IPS,
  MINUTE,
  nodeIdOf,
  nodesOf,
  probeOf,
  type TestCluster,
  terminate,
  wholeCluster,
} from '../../../../support/cluster.ts';
import { heldBy, inOperation, kinds, M1, M2, M3, ofKind, planned, suspected } from '../planned.ts';
import { down, outdate, relist, silence, stopEngines } from '../worlds.ts';

const [, , THIRD] = MANAGER_IPS;
const FIVE = [...MANAGER_IPS, '10.42.2.11', '10.42.2.12'];
const M4 = instanceId(4);

/** The manager looked broken long ago, and a restart of its engine did not help. */
function restarted(cluster: TestCluster, id: string, symptom: string): void {
  const { now } = cluster;
  const [since, restartedAt] = [now - 10 * MINUTE, now - LIMITS.engine];
  cluster.records.suspicions.set(id, { instanceId: id, symptom, since, restartedAt });
}

/** Its engine is up and rejects its Raft state. */
function refuse(cluster: TestCluster, id: string): void {
  const engine = { localState: 'error' as const, controlAvailable: false, clusterId: undefined };
  cluster.probes?.set(id, answered(probeOf(instanceOf(cluster, id), { engine })));
}

describe('a manager with corrupt Raft state', () => {
  function spoilt(): TestCluster {
    const cluster = wholeCluster();
    relist(cluster, (node) => (node.hostname === M3 ? down(node) : node));
    refuse(cluster, M3);
    restarted(cluster, M3, 'raft-state');
    return cluster;
  }

  it('has its old node demoted and removed first, and keeps its state meanwhile', () => {
    const { actions } = planned(spoilt());
    assert.deepEqual(kinds(actions), ['demoteNode', 'removeNodes']);
    assert.deepEqual(
      ofKind(actions, 'demoteNode').map(({ nodeId, via }) => [nodeId, via]),
      [[nodeIdOf(M3), M1]],
    );
  });

  it('deletes its state once the Swarm has removed its node', () => {
    const cluster = spoilt();
    relist(cluster, (node) => (node.hostname === M3 ? undefined : node));
    refuse(cluster, M3);
    const [leave, ...more] = planned(cluster).actions;
    assert.ok(leave?.kind === 'leaveSwarm');
    assert.deepEqual([leave.instanceId, leave.logicalId, more], [M3, THIRD, []]);
  });

  it('keeps its state without a quorum, or while another member is unhealthy', () => {
    const lost = spoilt();
    silence(lost, M2);
    const unhealthy = wholeCluster({ managers: FIVE, workers: 0 });
    stopEngines(unhealthy, M3, M4);
    refuse(unhealthy, M3);
    restarted(unhealthy, M3, 'raft-state');
    for (const cluster of [lost, unhealthy]) {
      const done = kinds(planned(cluster).actions);
      assert.ok(!done.includes('demoteNode') && !done.includes('removeNodes') && !done.includes('leaveSwarm'));
    }
    assert.ok(
      planned(lost).held.some(({ reason }) => /not rejoining the Swarm, because the quorum is unknown/.test(reason)),
    );
    assert.match(heldBy(unhealthy, 'others-unhealthy')?.reason ?? '', /10\.42\.2\.11 is unhealthy too/);
  });

  it('does not wait for a manager whose node is a worker and that waits for it', () => {
    const cluster = wholeCluster({ managers: [...MANAGER_IPS, '10.42.2.11'], workers: 0 });
    relist(cluster, (node) => {
      if (node.hostname === M4) return { ...node, role: 'worker', raft: undefined };
      return node.hostname === M3 ? down(node) : node;
    });
    refuse(cluster, M3);
    restarted(cluster, M3, 'raft-state');
    const { actions } = planned(cluster);
    assert.deepEqual(kinds(actions), ['demoteNode', 'removeNodes']);
    assert.equal(ofKind(actions, 'demoteNode')[0]?.nodeId, nodeIdOf(M3));
  });

  it('leaves at once if the Swarm removed its node while it ran', () => {
    const cluster = wholeCluster();
    relist(cluster, (node) => (node.hostname === M3 ? undefined : node));
    suspected(cluster, M3, 'unknown-member', LIMITS.suspicion - 1);
    assert.deepEqual(planned(cluster).actions, []);
    cluster.now += 1;
    assert.deepEqual(kinds(planned(cluster).actions), ['leaveSwarm']);
  });

  it('keeps its vote while the Swarm lists a healthy node for it', () => {
    const cluster = wholeCluster();
    relist(cluster, (node) => (node.hostname === M3 ? { ...node, id: 'another' } : node));
    suspected(cluster, M3, 'unknown-member', LIMITS.suspicion);
    assert.deepEqual(planned(cluster).actions, []);
    assert.match(heldBy(cluster, 'former-node')?.reason ?? '', /lists its node another as healthy/);
    relist(cluster, (node) => (node.hostname === M3 ? down({ ...node, id: 'another' }) : node));
    assert.deepEqual(kinds(planned(cluster).actions), ['demoteNode', 'removeNodes']);
  });
});

describe('a manager whose engine a replacement stopped', () => {
  function begun(managers: readonly string[] = MANAGER_IPS): TestCluster {
    const cluster = wholeCluster({ managers, workers: 0 });
    outdate(cluster, 'managers');
    inOperation(cluster, M2, 'rolling', MINUTE);
    stopEngines(cluster, M2);
    return cluster;
  }

  it('is terminated, not repaired', () => {
    assert.deepEqual(kinds(planned(begun()).actions), ['terminate']);
  });

  it('is started again at once if another manager needs the repair more', () => {
    const cluster = begun(FIVE);
    stopEngines(cluster, M2, M4);
    const { actions } = planned(cluster);
    const [start] = ofKind(actions, 'restartEngine');
    assert.equal(start?.instanceId, M2);
    const at = cluster.now;
    assert.deepEqual(start.suspicion, { instanceId: M2, symptom: 'engine-down', since: at, restartedAt: at });
    assert.deepEqual(kinds(actions), ['restartEngine', 'suspect'], 'and the controller checks the other one again');
    cluster.records.suspicions.set(M2, start.suspicion);
    assert.deepEqual(kinds(planned(cluster).actions), ['suspect'], 'its engine starts once');
    const recovered = begun(FIVE);
    recovered.records.suspicions.set(M2, start.suspicion);
    assert.deepEqual(kinds(planned(recovered).actions), ['terminate'], 'the others work');
  });

  it('is started again without a quorum', () => {
    const cluster = begun();
    terminate(cluster, M3);
    const nodes = nodesOf(cluster).map((node) => (node.hostname === M1 ? node : down(node)));
    cluster.probes?.set(M1, answered(probeOf(instanceOf(cluster, M1), { nodes })));
    assert.deepEqual(
      ofKind(planned(cluster).actions, 'restartEngine').map(({ instanceId: id }) => id),
      [M2],
    );
  });

  it('is started again if the rollout is paused or no longer needed', () => {
    const cluster = begun();
    cluster.committed = { ...wholeCluster({ workers: 0 }).committed };
    assert.deepEqual(kinds(planned(cluster).actions), ['restartEngine']);
  });

  it('is started again if it is no longer declared, because its removal needs healthy managers', () => {
    const cluster = wholeCluster({ managers: FIVE, workers: 0 });
    outdate(cluster, 'managers');
    changeGroup(cluster, 'managers', { allocation: { kind: 'logicalIds', logicalIds: [...MANAGER_IPS] } });
    inOperation(cluster, M4, 'rolling', MINUTE);
    stopEngines(cluster, M4);
    assert.deepEqual(
      ofKind(planned(cluster).actions, 'restartEngine').map(({ instanceId: id }) => id),
      [M4],
    );
    assert.ok(heldBy(cluster, 'retirement'));
  });

  it('waits if another engine has just restarted', () => {
    const cluster = begun(FIVE);
    stopEngines(cluster, M2, M4);
    const { now } = cluster;
    cluster.records.suspicions.set(M4, { instanceId: M4, symptom: 'engine-down', since: 0, restartedAt: now });
    assert.deepEqual(ofKind(planned(cluster).actions, 'restartEngine'), []);
    assert.match(
      heldBy(cluster, 'one-at-a-time')?.reason ?? '',
      /not starting the engine, because the engine of 10\.42\.2\.11 has just restarted/,
    );
    cluster.now += LIMITS.engine;
    assert.equal(ofKind(planned(cluster).actions, 'restartEngine')[0]?.instanceId, M2);
  });
});

describe('a declared manager whose node is a worker', () => {
  it('is repaired if its node stays down, instead of waiting forever to be promoted', () => {
    const cluster = wholeCluster();
    relist(cluster, (node) => {
      return node.hostname === M3 ? { ...node, role: 'worker', raft: undefined, state: 'down' } : node;
    });
    assert.deepEqual(kinds(planned(cluster).actions), ['suspect']);
    restarted(cluster, M3, 'unreachable');
    assert.deepEqual(ofKind(planned(cluster).actions, 'terminate')[0]?.instanceIds, [M3]);
  });
});

describe('a manager whose volume is nearly full', () => {
  function fill(cluster: TestCluster, id: string): void {
    const outcome = cluster.probes?.get(id);
    if (outcome?.kind !== 'answered') throw new Error(`${id} does not answer`);
    cluster.probes?.set(id, answered({ ...outcome.probe, freeBytes: LIMITS.fullVolume - 1 }));
  }

  it('is held with the remedy while it works, so the cluster is not whole', () => {
    const cluster = wholeCluster();
    fill(cluster, M3);
    const { actions, held } = planned(cluster);
    assert.deepEqual(actions, []);
    assert.deepEqual(
      held.map(({ rule, subject }) => [rule, subject]),
      [['volume-full', THIRD]],
    );
    assert.match(held[0]?.reason ?? '', /less than 256 MiB free.*declare a larger volume/);
  });

  it('is not replaced if it fails, because a new machine has the same volume', () => {
    const cluster = wholeCluster();
    stopEngines(cluster, M3);
    fill(cluster, M3);
    restarted(cluster, M3, 'volume-full');
    assert.deepEqual(planned(cluster).actions, []);
    assert.match(heldBy(cluster, 'volume-full')?.reason ?? '', /does not answer.*less than 256 MiB free/);
    cluster.now += LIMITS.restartAgain;
    assert.deepEqual(kinds(planned(cluster).actions), ['restartEngine']);
  });
});
