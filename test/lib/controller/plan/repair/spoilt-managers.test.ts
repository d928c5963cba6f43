import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { slotOfLogicalId } from '../../../../../lib/cluster/groups/groups.ts';
import { LIMITS } from '../../../../../lib/cluster/limits.ts';
import { healthyProbe } from '../../../../../lib/operate/preview/forecast/answers.ts';
import {
  answered,
  blankProbe,
  instanceId,
  instanceOf,
  MANAGER_IPS,
  MINUTE,
  NOW,
  nodesOf,
  probeAll,
  probeOf,
  type TestCluster,
  UNMOUNTED,
  wholeCluster,
} from '../../../../support/cluster.ts';
import { heldBy, kinds, M1, M2, M3, planned, rules, suspected } from '../planned.ts';
import { changeLaunch, down, relist, silence } from '../worlds.ts';

const [, , THIRD] = MANAGER_IPS;
const IDLE = { controlAvailable: false, clusterId: undefined, nodeId: undefined };

/** The third manager's engine does not answer, and a restart did not help. */
function deadEngine(symptom: string, probe: { readonly raftState: 'present' | 'none'; readonly certificate: boolean }) {
  const cluster = wholeCluster();
  const nodes = nodesOf(cluster).map((node) =>
    node.hostname === M3 && node.raft !== undefined
      ? { ...node, state: 'down' as const, raft: { ...node.raft, reachability: 'unreachable' as const } }
      : node,
  );
  probeAll(cluster, nodes);
  const dead = {
    ...probeOf(instanceOf(cluster, M3), { raftState: probe.raftState }),
    engine: { state: 'down' as const },
  };
  cluster.probes?.set(M3, answered(probe.certificate ? dead : { ...dead, certificateEnds: undefined }));
  const [since, restartedAt] = [NOW - 5 * MINUTE, NOW - 2 * MINUTE];
  cluster.records.suspicions.set(M3, { instanceId: M3, symptom, since, restartedAt });
  return cluster;
}

describe("a manager's engine that does not start", () => {
  it('gets a new machine first', () => {
    for (const probe of [
      { raftState: 'present', certificate: true },
      { raftState: 'none', certificate: false },
    ] as const) {
      assert.ok(kinds(planned(deadEngine('engine-down', probe)).actions).includes('terminate'));
    }
  });

  it('rejoins if its volume has only a certificate left, because a new machine would not help', () => {
    const cluster = deadEngine('raft-state', { raftState: 'none', certificate: true });
    assert.deepEqual(kinds(planned(cluster).actions), ['demoteNode', 'removeNodes']);
    probeAll(
      cluster,
      nodesOf(cluster).filter(({ hostname }) => hostname !== M3),
    );
    const dead = { ...probeOf(instanceOf(cluster, M3), { raftState: 'none' }), engine: { state: 'down' as const } };
    cluster.probes?.set(M3, answered(dead));
    assert.deepEqual(kinds(planned(cluster).actions), ['leaveSwarm']);
  });

  it('gets a new machine if EC2 had only refused the launches before', () => {
    const cluster = deadEngine('engine-down', { raftState: 'present', certificate: true });
    changeLaunch(cluster, slotOfLogicalId(THIRD), { failures: 6, failedMachines: 0, confirmedAt: undefined });
    assert.ok(kinds(planned(cluster).actions).includes('terminate'));
  });

  it('rejoins after two machines in a row could not start it', () => {
    const cluster = deadEngine('raft-state', { raftState: 'present', certificate: true });
    changeLaunch(cluster, slotOfLogicalId(THIRD), { failures: 2, confirmedAt: undefined });
    assert.deepEqual(kinds(planned(cluster).actions), ['demoteNode', 'removeNodes']);
  });
});

describe('a manager that hangs', () => {
  function silent(): TestCluster {
    const cluster = wholeCluster();
    cluster.probes?.set(M3, { kind: 'silent', why: 'offline', reason: 'its agent is not online' });
    cluster.records.suspicions.set(M3, {
      instanceId: M3,
      symptom: 'silent',
      since: NOW - LIMITS.suspicion,
      restartedAt: undefined,
    });
    return cluster;
  }

  it('is replaced if it never became a member', () => {
    const cluster = silent();
    probeAll(
      cluster,
      nodesOf(cluster).filter(({ hostname }) => hostname !== M3),
    );
    cluster.probes?.set(M3, { kind: 'silent', why: 'offline', reason: 'its agent is not online' });
    assert.deepEqual(kinds(planned(cluster).actions), ['terminate']);
  });

  it('stays before a Swarm is on record, if it may have initialised the Swarm', () => {
    const cluster = wholeCluster({ workers: 0 });
    for (const id of [M1, M2]) cluster.probes?.set(id, blankProbe(instanceOf(cluster, id)));
    silence(cluster, M3);
    suspected(cluster, M3, 'silent', LIMITS.suspicion);
    const genesis = { seed: MANAGER_IPS[2], claimedAt: NOW - MINUTE, clusterId: undefined };
    for (const begunOn of [M3, 'i-that-is-gone']) {
      cluster.records.genesis = { ...genesis, begunOn };
      assert.deepEqual(kinds(planned(cluster).actions), []);
      assert.equal(heldBy(cluster, 'silent')?.subject, MANAGER_IPS[2]);
    }
    for (const other of [genesis, { ...genesis, seed: MANAGER_IPS[0], begunOn: M1 }]) {
      cluster.records.genesis = other;
      assert.deepEqual(kinds(planned(cluster).actions), ['terminate']);
    }
  });

  it('stays while the Swarm lists it as working', () => {
    assert.deepEqual(rules(silent()), ['silent']);
  });

  it('stays if no manager answers, even before a Swarm is on record', () => {
    const cluster = silent();
    cluster.records.genesis = undefined;
    for (const { id } of cluster.instances) {
      cluster.probes?.set(id, { kind: 'silent', why: 'offline', reason: 'its agent is not online' });
    }
    assert.deepEqual(kinds(planned(cluster).actions), []);
  });
});

describe('before a Swarm is on record, a manager whose engine does not start', () => {
  /** A restart long ago did not help. The other two managers are blank. */
  function unstarted(raftState: 'present' | 'none'): TestCluster {
    const cluster = wholeCluster({ workers: 0 });
    cluster.records.genesis = { seed: MANAGER_IPS[2], claimedAt: NOW - 60 * MINUTE, clusterId: undefined };
    for (const id of [M1, M2]) cluster.probes?.set(id, blankProbe(instanceOf(cluster, id)));
    const probe = { ...probeOf(instanceOf(cluster, M3), { raftState }), engine: { state: 'down' as const } };
    cluster.probes?.set(M3, answered({ ...probe, certificateEnds: undefined }));
    const [since, restartedAt] = [NOW - 10 * MINUTE, NOW - LIMITS.engine];
    cluster.records.suspicions.set(M3, { instanceId: M3, symptom: 'engine-down', since, restartedAt });
    return cluster;
  }

  it('is replaced if no volume holds the state of a Swarm', () => {
    assert.deepEqual(kinds(planned(unstarted('none')).actions), ['terminate']);
  });

  it('stays if a volume holds state, because the Swarm may exist without a record', () => {
    assert.ok(!kinds(planned(unstarted('present')).actions).includes('terminate'));
  });
});

describe('a manager whose volume is not mounted', () => {
  /** Its engine has started on the root disk, where it knows no Swarm. The others list its node as down. */
  function unmounted(cluster = wholeCluster()): TestCluster {
    relist(cluster, (node) => (node.hostname === M3 ? down(node) : node));
    const probe = probeOf(instanceOf(cluster, M3), { engine: { ...IDLE, localState: 'inactive' } });
    cluster.probes?.set(M3, answered({ ...probe, ...UNMOUNTED }));
    return cluster;
  }

  it('keeps its node and gets its engine restarted, which mounts the volume', () => {
    const cluster = unmounted();
    assert.deepEqual(kinds(planned(cluster).actions), ['suspect']);
    suspected(cluster, M3, 'volume-unmounted', LIMITS.suspicion);
    assert.deepEqual(kinds(planned(cluster).actions), ['restartEngine']);
  });

  it('does not join the Swarm again after its old node is gone', () => {
    const cluster = unmounted();
    relist(cluster, (node) => (node.hostname === M3 ? undefined : node));
    assert.deepEqual(kinds(planned(unmounted(cluster)).actions), ['suspect']);
  });

  it('keeps the first Swarm from being initialised, because its volume may hold state', () => {
    const cluster = wholeCluster({ workers: 0 });
    cluster.records.genesis = undefined;
    for (const { id } of cluster.instances) cluster.probes?.set(id, blankProbe(instanceOf(cluster, id)));
    assert.deepEqual(kinds(planned(cluster).actions), ['claimGenesis']);
    cluster.probes?.set(M3, answered({ ...healthyProbe(instanceOf(cluster, M3), NOW), ...UNMOUNTED }));
    assert.deepEqual(kinds(planned(cluster).actions), ['suspect']);
  });
});

describe('managers that are no longer declared', () => {
  it('are asked while they exist, because they may still vote', () => {
    const cluster = wholeCluster({ managers: [...MANAGER_IPS, '10.42.0.11', '10.42.1.11'] });
    cluster.committed = { ...wholeCluster().committed };
    cluster.probes = undefined;
    assert.deepEqual(planned(cluster).ask, [1, 2, 3, 4, 5].map(instanceId));
  });

  it('are terminated even if a person stopped their machine', () => {
    const cluster = wholeCluster({ managers: [...MANAGER_IPS, '10.42.0.11'] });
    cluster.committed = { ...wholeCluster().committed };
    const stopped = instanceId(4);
    cluster.instances = cluster.instances.map((one) => (one.id === stopped ? { ...one, state: 'stopped' } : one));
    probeAll(
      cluster,
      nodesOf(cluster).filter(({ hostname }) => hostname !== stopped),
    );
    const ends = planned(cluster).actions.filter((action) => action.kind === 'terminate');
    assert.deepEqual(
      ends.flatMap(({ instanceIds }) => instanceIds),
      [stopped],
    );
  });
});
