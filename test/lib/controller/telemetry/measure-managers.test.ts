import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { METRIC } from '../../../../lib/base/metrics.ts';
import {
  answered,
  changeGroup,
  instanceId,
  instanceOf,
  nodesOf,
  planInput,
  probeAll,
  probeOf,
  type TestCluster,
  terminate,
  wholeCluster,
} from '../../../support/cluster.ts';
import { type Figures, figuresOf, reportOf } from './passes.ts';

const FIVE = ['10.42.0.10', '10.42.1.10', '10.42.2.10', '10.42.0.11', '10.42.1.11'];

const measured = (cluster: TestCluster): Figures => figuresOf(reportOf(cluster));
const managersOf = ({ HealthyManagers, DeclaredManagers, QuorumMargin }: Figures) => [
  HealthyManagers,
  DeclaredManagers,
  QuorumMargin,
];

/** A manager's machine is gone, and the others list its node as unreachable. */
function lose(cluster: TestCluster, ...numbers: readonly number[]): void {
  const lost = numbers.map(instanceId);
  const nodes = nodesOf(cluster).map((node) =>
    lost.includes(node.hostname) && node.raft !== undefined
      ? { ...node, state: 'down' as const, raft: { ...node.raft, reachability: 'unreachable' as const } }
      : node,
  );
  for (const id of lost) terminate(cluster, id);
  probeAll(cluster, nodes);
}

function withLate(cluster: TestCluster, ...numbers: readonly number[]): TestCluster {
  for (const id of numbers.map(instanceId)) cluster.probes?.set(id, { kind: 'silent', why: 'timeout', reason: 'late' });
  return cluster;
}

describe('the metrics of the managers', () => {
  it('show that three of three may lose one', () => {
    assert.deepEqual(managersOf(measured(wholeCluster())), [3, 3, 1]);
  });

  it('show that four of five may lose one more, and three of five none', () => {
    const cluster = wholeCluster({ managers: FIVE });
    lose(cluster, 2);
    assert.deepEqual(managersOf(measured(cluster)), [4, 5, 1]);
    lose(cluster, 2, 3);
    assert.deepEqual(managersOf(measured(cluster)), [3, 5, 0]);
  });

  it('put the quorum at risk with two of three, but not with an only manager or while it gets company', () => {
    const three = wholeCluster();
    assert.equal(measured(three).QuorumAtRisk, undefined);
    lose(three, 2);
    assert.equal(measured(three).QuorumAtRisk, 1);
    const one = wholeCluster({ managers: FIVE.slice(0, 1) });
    assert.deepEqual([measured(one).QuorumMargin, measured(one).QuorumAtRisk], [0, undefined]);
    changeGroup(one, 'managers', { allocation: { kind: 'logicalIds', logicalIds: FIVE.slice(0, 3) } });
    assert.deepEqual([measured(one).QuorumMargin, measured(one).QuorumAtRisk], [0, 0]);
  });

  it('report no lost quorum in a planned outage, until it takes too long or the new machine fails', () => {
    const cluster = wholeCluster({ managers: FIVE.slice(0, 1) });
    const hash = instanceOf(cluster, instanceId(1)).configHash ?? assert.fail();
    const planned = {
      logicalId: '10.42.0.10',
      instanceId: instanceId(1),
      hash,
      consent: 'order',
      at: cluster.now,
    } as const;
    lose(cluster, 1);
    const failing = { instanceId: instanceId(9), since: cluster.now };
    const margins = [planned, { ...planned, at: cluster.now - 600_000 }, { ...planned, failing }].map((outage) => {
      cluster.records.outage = outage;
      return measured(cluster).QuorumMargin;
    });
    assert.deepEqual(margins, [undefined, -1, -1]);
  });

  it('count a manager that works but does not answer for the quorum, but not as healthy', () => {
    const cluster = wholeCluster();
    cluster.probes?.set(instanceId(2), { kind: 'silent', why: 'timeout', reason: 'no answer' });
    assert.deepEqual(managersOf(measured(cluster)), [2, 3, 1]);
  });

  it('do not count a manager that the leader still lists although its machine is gone or its engine is down', () => {
    const gone = wholeCluster();
    terminate(gone, instanceId(2));
    assert.equal(measured(gone)['QuorumMargin'], 0);
    const down = wholeCluster();
    const probe = probeOf(instanceOf(down, instanceId(2)));
    down.probes?.set(instanceId(2), answered({ ...probe, engine: { state: 'down' }, nodes: undefined }));
    assert.equal(measured(down)['QuorumMargin'], 0);
  });

  it('show how many managers a lost quorum lacks', () => {
    const cluster = wholeCluster();
    lose(cluster, 2, 3);
    const [left] = [instanceId(1)];
    const alone = probeOf(instanceOf(cluster, left), { nodes: [] });
    cluster.probes = new Map([[left, answered({ ...alone, nodes: undefined })]]);
    assert.deepEqual(managersOf(measured(cluster)), [0, 3, -1]);
  });

  it('show a lost quorum if all managers answer and none sees a leader', () => {
    const cluster = wholeCluster();
    const leaderless = nodesOf(cluster).map((node) =>
      node.raft === undefined ? node : { ...node, raft: { ...node.raft, leader: false } },
    );
    probeAll(cluster, leaderless);
    assert.deepEqual(managersOf(measured(cluster)), [0, 3, -1]);
  });

  it('ignore engines that are not managers if the quorum is lost', () => {
    const cluster = wholeCluster();
    for (const number of [1, 2, 3]) {
      const probe = probeOf(instanceOf(cluster, instanceId(number)), { engine: { controlAvailable: number === 1 } });
      cluster.probes?.set(instanceId(number), answered(probe));
    }
    assert.deepEqual(managersOf(measured(cluster)), [0, 3, -1]);
  });

  it('count a manager that a new leader has not heard from as a voter of unknown health', () => {
    const cluster = wholeCluster();
    probeAll(
      cluster,
      nodesOf(cluster).map((node) => (node.raft?.leader === true ? node : { ...node, state: 'unknown' })),
    );
    const figures = measured(cluster);
    assert.deepEqual(managersOf(figures), [undefined, 3, 1]);
    assert.equal(figures[METRIC.healthyWorkers], undefined);
  });

  it('count a manager that is no longer declared as a voter, but not as healthy', () => {
    const cluster = wholeCluster({ managers: FIVE });
    changeGroup(cluster, 'managers', { allocation: { kind: 'logicalIds', logicalIds: FIVE.slice(0, 3) } });
    assert.deepEqual(managersOf(measured(cluster)), [3, 3, 2]);
  });

  it('show a lost quorum if every engine is down', () => {
    const down = wholeCluster();
    for (const [id, outcome] of down.probes ?? []) {
      if (outcome.kind === 'answered') down.probes?.set(id, answered({ ...outcome.probe, engine: { state: 'down' } }));
    }
    assert.deepEqual(managersOf(measured(down)), [0, 3, -2]);
  });

  it('show no answer, and neither health nor margin, if most managers are late', () => {
    for (const late of [
      [1, 2, 3],
      [2, 3],
    ]) {
      const figures = measured(withLate(wholeCluster(), ...late));
      assert.deepEqual(
        [...managersOf(figures), figures[METRIC.silentManagers]],
        [undefined, 3, undefined, late.length],
      );
    }
  });

  it('show a lost quorum if the manager that answers sees no leader', () => {
    const cluster = withLate(wholeCluster(), 2, 3);
    const alone = probeOf(instanceOf(cluster, instanceId(1)));
    cluster.probes?.set(instanceId(1), answered({ ...alone, nodes: undefined }));
    const figures = measured(cluster);
    assert.deepEqual([...managersOf(figures), figures[METRIC.silentManagers]], [0, 3, -1, undefined]);
  });

  it('show no answer if engines run but are late, until a restart has not helped', () => {
    const cluster = wholeCluster({ managers: FIVE.slice(0, 1) });
    const id = instanceId(1);
    const late = { ...probeOf(instanceOf(cluster, id)), nodes: undefined, isEngineLate: true } as const;
    for (const engine of [late.engine, { state: 'down' } as const]) {
      cluster.probes?.set(id, answered({ ...late, engine }));
      assert.deepEqual([measured(cluster).QuorumMargin, measured(cluster).SilentManagers], [undefined, 1]);
    }
    cluster.records.suspicions.set(id, { instanceId: id, symptom: 'engine-down', since: 0, restartedAt: 1 });
    assert.equal(measured(cluster).QuorumMargin, -1);
  });

  it('need no majority of managers that have not joined yet', () => {
    const cluster = withLate(wholeCluster({ managers: FIVE.slice(0, 1) }), 1);
    changeGroup(cluster, 'managers', { allocation: { kind: 'logicalIds', logicalIds: FIVE.slice(0, 3) } });
    const lastKnown = { swarm: { at: cluster.now, voters: [instanceId(1)], groups: [], fullDisks: 0 }, disks: [] };
    const figures = () => figuresOf(reportOf(cluster, {}, { ...planInput(cluster), lastKnown }));
    assert.deepEqual([figures().QuorumMargin, figures().SilentManagers], [undefined, 1]);
    cluster.probes = undefined;
    assert.equal(figures().QuorumMargin, undefined);
    terminate(cluster, instanceId(1));
    assert.equal(figures().QuorumMargin, -1);
  });

  it('show a lost quorum if the late managers are no majority', () => {
    const cluster = withLate(wholeCluster(), 1);
    for (const id of [2, 3].map(instanceId)) terminate(cluster, id);
    assert.deepEqual(managersOf(measured(cluster)), [0, 3, -2]);
  });

  it('show a margin without answers only if too few machines run for a majority', () => {
    const cluster = wholeCluster();
    cluster.probes = undefined;
    assert.deepEqual(managersOf(measured(cluster)), [undefined, 3, undefined]);
    terminate(cluster, instanceId(1));
    assert.deepEqual(managersOf(measured(cluster)), [undefined, 3, undefined]);
    terminate(cluster, instanceId(2));
    assert.deepEqual(managersOf(measured(cluster)), [undefined, 3, -1]);
    terminate(cluster, instanceId(3));
    assert.deepEqual(managersOf(measured(cluster)), [undefined, 3, -2]);
  });

  it('show no margin before the Swarm exists', () => {
    const cluster = wholeCluster();
    cluster.records.genesis = undefined;
    for (const id of [1, 2, 3].map(instanceId)) terminate(cluster, id);
    cluster.probes = undefined;
    assert.deepEqual(managersOf(measured(cluster)), [undefined, 3, undefined]);
  });
});
