import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../../lib/cluster/cluster.ts';
import type { SwarmNode } from '../../../../../lib/cluster/seen/observation.ts';
import { findForeignNodes } from '../../../../../lib/cluster/swarm/strangers.ts';
import { raftAt } from '../../../../../lib/operate/preview/forecast/answers.ts';
import {
  answered,
  blankProbe,
  changeGroup,
  instanceOf,
  MINUTE,
  nodeIdOf,
  planInput,
  probeOf,
  type TestCluster,
  terminate,
  wholeCluster,
} from '../../../../support/cluster.ts';
import { converge } from '../../../../support/cluster-loop.ts';
import { wholeModel } from '../../../../support/cluster-model.ts';
import { heldBy, kinds, M1, M2, M3, ofKind, planned, suspected, W1, W2 } from '../planned.ts';
import { down, ledBy, outdate, relist, silence } from '../worlds.ts';

/** The node after `docker node promote`. */
function promoted(node: SwarmNode): SwarmNode {
  return { ...node, role: 'manager', raft: raftAt(node.address) };
}

/** A person has promoted these workers, and the nodes of other machines are down. */
function withPromoted(workers: readonly string[], dead: readonly string[] = []): TestCluster {
  const cluster = wholeCluster();
  relist(cluster, (node) => {
    const seen = workers.includes(node.hostname) ? promoted(node) : node;
    return dead.includes(node.hostname) ? down(seen) : seen;
  });
  return cluster;
}

/** One manager proves that the Swarm commits writes. */
function prove(cluster: TestCluster, id: string): void {
  const answer = cluster.probes?.get(id);
  assert.ok(answer?.kind === 'answered');
  cluster.probes?.set(id, answered({ ...answer.probe, hasCommitted: true }));
}

function demoted(cluster: TestCluster): readonly string[] {
  return ofKind(planned(cluster).actions, 'demoteNode').map(({ nodeId }) => nodeId);
}

describe('a promoted worker', () => {
  it('is demoted while every manager is healthy, one at a time', () => {
    const cluster = withPromoted([W1, W2]);
    assert.deepEqual(demoted(cluster), [nodeIdOf(W1)]);
    assert.match(ofKind(planned(cluster).actions, 'demoteNode')[0]?.reason ?? '', new RegExp(`promoted ${W1}`));
    assert.equal(heldBy(cluster, 'promoted-worker')?.subject, W2);
  });

  it('is demoted first if it does not vote', () => {
    assert.deepEqual(demoted(withPromoted([W1, W2], [W2])), [nodeIdOf(W2)]);
    assert.deepEqual(demoted(withPromoted([W1, W2], [W1, W2])), [nodeIdOf(W1)]);
  });

  it('keeps its vote while a manager is unhealthy, and is reported', () => {
    const cluster = withPromoted([W1], [M3]);
    assert.deepEqual(demoted(cluster), []);
    assert.equal(heldBy(cluster, 'promoted-worker')?.subject, W1);
  });

  it('is demoted before the managers are replaced, and a replacement that has begun comes first', () => {
    const cluster = withPromoted([W1]);
    outdate(cluster, 'managers');
    assert.deepEqual(demoted(cluster), [nodeIdOf(W1)]);
    assert.deepEqual(ofKind(planned(cluster).actions, 'beginOperation'), []);
    cluster.records.operations.set(M2, { kind: 'rolling', instanceId: M2, since: cluster.now });
    assert.deepEqual(demoted(cluster), []);
  });

  it('is demoted through another manager if it leads', () => {
    const cluster = withPromoted([W1]);
    relist(cluster, (node) => ledBy(node.hostname === W1 ? promoted(node) : node, W1));
    assert.deepEqual(
      ofKind(planned(cluster).actions, 'demoteNode').map(({ nodeId, via }) => [nodeId, via]),
      [[nodeIdOf(W1), M1]],
    );
  });

  it('is demoted before it is removed as surplus', () => {
    const cluster = withPromoted([W1]);
    changeGroup(cluster, 'workers', { allocation: { kind: 'size', size: 0 } });
    for (const id of [W1, W2])
      cluster.records.operations.set(id, { kind: 'leaving', instanceId: id, since: cluster.now - 10 * MINUTE });
    const drained = (node: SwarmNode): SwarmNode => ({ ...node, availability: 'drain' });
    relist(cluster, (node) => (node.role === 'manager' ? node : drained(node.hostname === W1 ? promoted(node) : node)));
    const { actions } = planned(cluster);
    assert.deepEqual(
      ofKind(actions, 'removeNodes').flatMap(({ nodeIds }) => nodeIds),
      [nodeIdOf(W2)],
    );
    assert.deepEqual(
      ofKind(actions, 'terminate').flatMap(({ instanceIds }) => instanceIds),
      [W2],
    );
  });

  it('is demoted before its drain as surplus, because only a leader that answers counts the tasks', () => {
    const cluster = withPromoted([W1]);
    relist(cluster, (node) => ledBy(node.hostname === W1 ? promoted(node) : node, W1));
    changeGroup(cluster, 'workers', { allocation: { kind: 'size', size: 1 } });
    const { actions } = planned(cluster);
    assert.deepEqual(kinds(actions), ['demoteNode']);
  });

  it('is demoted before a rollout drains it', () => {
    const cluster = withPromoted([W1, W2]);
    relist(cluster, (node) => ledBy([W1, W2].includes(node.hostname) ? promoted(node) : node, W1));
    outdate(cluster, 'workers', { maxSurge: { kind: 'count', count: 0 }, maxUnavailable: { kind: 'count', count: 1 } });
    assert.deepEqual(
      ofKind(planned(cluster).actions, 'drainNodes').map(({ nodeIds }) => nodeIds),
      [],
    );
    assert.deepEqual(demoted(cluster), [nodeIdOf(W1)]);
  });

  it('loses its vote at once when its machine is gone, before any manager is repaired', () => {
    const cluster = withPromoted([W1], [M3]);
    const nodes = [...new Cluster(planInput(cluster)).trustedAnswers][0]?.nodes ?? [];
    terminate(cluster, W1);
    cluster.probes?.set(M3, blankProbe(instanceOf(cluster, M3)));
    prove(cluster, M1);
    assert.ok(nodes.length > 0);
    const { actions } = planned(cluster);
    assert.deepEqual(demoted(cluster), [nodeIdOf(W1)]);
    assert.deepEqual(
      ofKind(actions, 'removeNodes').flatMap(({ nodeIds }) => nodeIds),
      [nodeIdOf(W1)],
    );
    assert.deepEqual(ofKind(actions, 'join'), []);
  });

  it("loses its dead vote although it has another manager's label", () => {
    const cluster = wholeCluster();
    relist(cluster, (node) => (node.hostname === W1 ? { ...down(promoted(node)), logicalId: '10.42.9.10' } : node));
    terminate(cluster, W1);
    assert.equal(heldBy(cluster, 'undeclared-manager'), undefined);
    assert.deepEqual(demoted(cluster), [nodeIdOf(W1)]);
  });

  it('loses its dead vote although it claims its own address as its logical ID', () => {
    const cluster = wholeCluster();
    const forged = (node: SwarmNode) => ({ ...down(promoted(node)), logicalId: node.address, labelled: 'a1b2c3' });
    relist(cluster, (node) => (node.hostname === W1 ? forged(node) : node));
    terminate(cluster, W1);
    assert.deepEqual(demoted(cluster), [nodeIdOf(W1)]);
    assert.equal(heldBy(cluster, 'undeclared-manager'), undefined);
  });

  it('keeps a vote that works under the name of a dead machine', () => {
    const cluster = wholeCluster();
    relist(cluster, (node) => {
      if (node.hostname === M3) return down(node);
      return node.hostname === W1 ? { ...promoted(node), hostname: W2 } : node;
    });
    terminate(cluster, W2);
    prove(cluster, M1);
    assert.deepEqual(demoted(cluster), []);
  });

  it('is no stranger, dead or alive', () => {
    const cluster = withPromoted([W1, W2], [W2]);
    terminate(cluster, W2);
    assert.deepEqual(findForeignNodes(new Cluster(planInput(cluster))), []);
  });

  it('ends as a worker in a whole cluster', () => {
    const model = wholeModel();
    const worker = model.nodes.find(({ role }) => role === 'worker');
    assert.ok(worker !== undefined);
    model.nodes = model.nodes.map((node) => (node === worker ? promoted(node) : node));
    const { actions, last } = converge(model);
    assert.deepEqual(kinds(actions), ['demoteNode']);
    assert.deepEqual([last.held, last.waiting], [[], []]);
  });
});

describe('every voter counts, also a promoted worker:', () => {
  it('a manager that may vote is not replaced while a promoted worker is down', () => {
    const hangs = (others: readonly string[]) => {
      const cluster = withPromoted([W1], others);
      relist(cluster, (node) => {
        const seen = node.hostname === W1 ? promoted(node) : node;
        // Its node is down, but its Raft answers.
        if (node.hostname === M3) return { ...node, state: 'down' };
        return others.includes(node.hostname) ? down(seen) : seen;
      });
      cluster.probes?.set(M3, answered({ ...probeOf(instanceOf(cluster, M3)), engine: { state: 'down' } }));
      suspected(cluster, M3, 'engine-down', 10 * MINUTE);
      const suspicion = cluster.records.suspicions.get(M3);
      assert.ok(suspicion !== undefined);
      cluster.records.suspicions.set(M3, { ...suspicion, restartedAt: cluster.now - 3 * MINUTE });
      prove(cluster, M1);
      return ofKind(planned(cluster).actions, 'terminate').map(({ instanceIds }) => instanceIds);
    };
    assert.deepEqual(hangs([]), [[M3]]);
    assert.deepEqual(hangs([W1]), []);
  });

  it('a promoted worker whose node is down is not replaced while another voter is down too', () => {
    const ended = (others: readonly string[]) => {
      const cluster = withPromoted([W1]);
      relist(cluster, (node) => {
        if (node.hostname === W1) return { ...promoted(node), state: 'down' };
        return others.includes(node.hostname) ? down(node) : node;
      });
      silence(cluster, W1);
      suspected(cluster, W1, 'node-down', 10 * MINUTE);
      prove(cluster, M1);
      return ofKind(planned(cluster).actions, 'terminate').map(({ instanceIds }) => instanceIds);
    };
    assert.deepEqual(ended([]), [[W1]]);
    assert.deepEqual(ended([M3]), []);
  });
});

describe('a quorum', () => {
  it('is proven by a committed write, whoever voted', () => {
    const cluster = withPromoted([W1], [M3]);
    cluster.probes?.set(M3, blankProbe(instanceOf(cluster, M3)));
    assert.equal(new Cluster(planInput(cluster)).swarm.kind, 'noQuorum');
    prove(cluster, M2);
    assert.equal(new Cluster(planInput(cluster)).swarm.kind, 'quorum');
    assert.deepEqual(demoted(cluster), [nodeIdOf(M3)], 'the old node of the manager that left');
  });

  it("is not proven by a worker's word", () => {
    const cluster = withPromoted([W1], [M2, M3]);
    const nodes = new Cluster(planInput(cluster)).trustedAnswers[0]?.nodes ?? [];
    for (const id of [M2, M3]) silence(cluster, id);
    cluster.probes?.set(W1, answered({ ...probeOf(instanceOf(cluster, W1), { nodes }), hasCommitted: true }));
    assert.equal(new Cluster(planInput(cluster)).swarm.kind, 'noQuorum');
  });
});
