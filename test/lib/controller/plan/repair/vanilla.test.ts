import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LIMITS } from '../../../../../lib/cluster/limits.ts';
import type { MachineProbe } from '../../../../../lib/cluster/seen/observation.ts';
import { ENGINE_OUTSIDE_SWARM } from '../../../../../lib/operate/preview/forecast/answers.ts';
import {
  answered,
  changeGroup,
  declaredHash,
  instanceId,
  instanceOf,
  MINUTE,
  nodesOf,
  probeAll,
  probeOf,
  settle,
  type TestCluster,
  wholeCluster,
  zoneAt,
} from '../../../../support/cluster.ts';
import { begunBy, heldBy, inOperation, kinds, M1, M2, M3, ofKind, planned, suspected, W1, W2 } from '../planned.ts';
import { addNewWorker, outdate, silence } from '../worlds.ts';

type Answer = Pick<MachineProbe, 'boot' | 'engine'>;

const UP: Answer = { boot: { state: 'done' }, engine: ENGINE_OUTSIDE_SWARM };
const FAILED: Answer = { boot: { state: 'failed', reason: 'no package docker' }, engine: { state: 'down' } };
const ENGINE_DOWN: Answer = { ...UP, engine: { state: 'down' } };

function answer(cluster: TestCluster, id: string, what: Answer): void {
  cluster.probes?.set(id, answered({ ...probeOf(instanceOf(cluster, id)), ...what }));
}

/** Three managers, and W1 and W2 outside the Swarm. Both work. */
function withVanilla(workers = 2): TestCluster {
  const cluster = wholeCluster({ workers });
  changeGroup(cluster, 'workers', { flavor: 'vanilla' });
  settle(cluster, 'workers');
  const configHash = declaredHash(cluster, 'workers');
  cluster.instances = cluster.instances.map((one) => (one.group === 'workers' ? { ...one, configHash } : one));
  allAnswer(cluster);
  return cluster;
}

/** All machines answer, and the Swarm has only the managers' nodes. */
function allAnswer(cluster: TestCluster): void {
  probeAll(
    cluster,
    nodesOf(cluster).filter(({ role }) => role === 'manager'),
  );
  for (const { id, group } of cluster.instances) if (group === 'workers') answer(cluster, id, UP);
}

/** The last launch of each zone is not confirmed yet. */
function unconfirm(cluster: TestCluster): void {
  for (const [slot, record] of cluster.records.launches)
    if (record.group === 'workers') cluster.records.launches.set(slot, { ...record, confirmedAt: undefined });
}

describe('machines outside the Swarm', () => {
  it('need nothing if they report a finished boot and a running engine', () => {
    const { actions, held, waiting } = planned(withVanilla());
    assert.deepEqual([actions, held, waiting], [[], [], []]);
  });

  it('are asked with the managers, and only their own answer confirms their launch', () => {
    const cluster = withVanilla();
    unconfirm(cluster);
    const answers = cluster.probes;
    cluster.probes = undefined;
    assert.deepEqual(planned(cluster).ask, [M1, M2, M3, W1, W2]);
    cluster.probes = answers;
    assert.deepEqual(kinds(planned(cluster).actions), ['confirmLaunch', 'confirmLaunch']);
    answer(cluster, W1, FAILED);
    const confirmed = ofKind(planned(cluster).actions, 'confirmLaunch');
    assert.deepEqual(
      confirmed.map(({ reason }) => reason),
      [`${W2} is healthy`],
    );
  });

  it('count as launched if EC2 has ended only some machines of their launch', () => {
    const cluster = withVanilla();
    const [slot, record] = [...cluster.records.launches].find(([, { instanceIds }]) => instanceIds.includes(W1)) ?? [];
    assert.ok(slot !== undefined && record !== undefined);
    const instanceIds = [W1, instanceId(400)];
    cluster.records.launches.set(slot, { ...record, state: 'failed', instanceIds, confirmedAt: undefined });
    cluster.now += LIMITS.replay;
    assert.deepEqual(kinds(planned(cluster).actions), ['confirmLaunch']);
  });

  it('are not replaced if the spec returns to their configuration', () => {
    const cluster = withVanilla();
    inOperation(cluster, W1, 'rolling');
    assert.deepEqual(kinds(planned(cluster).actions), ['endOperation']);
  });

  it('do not complete a rollout while the boot of one has failed', () => {
    const cluster = withVanilla();
    cluster.records.rollouts.delete('workers');
    assert.deepEqual(kinds(planned(cluster).actions), ['settleRollout']);
    answer(cluster, W1, FAILED);
    assert.deepEqual(kinds(planned(cluster).actions), ['suspect']);
  });

  for (const quorum of [true, false]) {
    it(`are replaced after a second check if their boot failed, ${quorum ? 'with' : 'without'} a quorum`, () => {
      const cluster = withVanilla();
      if (!quorum) for (const id of [M1, M2, M3]) silence(cluster, id);
      answer(cluster, W1, FAILED);
      assert.deepEqual(kinds(planned(cluster).actions), ['suspect']);
      suspected(cluster, W1, 'boot-failed', LIMITS.suspicion);
      const [end, ...others] = planned(cluster).actions;
      assert.ok(end?.kind === 'terminate');
      assert.deepEqual([end.instanceIds, others], [[W1], []]);
      assert.match(end.reason, /boot script of i-\w+ failed: no package docker/);
    });
  }

  it('have their engine restarted first', () => {
    const cluster = withVanilla();
    answer(cluster, W1, ENGINE_DOWN);
    suspected(cluster, W1, 'engine-down', LIMITS.suspicion);
    assert.deepEqual(kinds(planned(cluster).actions), ['restartEngine']);
    const suspicion = { instanceId: W1, symptom: 'engine-down', since: cluster.now - 5 * MINUTE };
    cluster.records.suspicions.set(W1, { ...suspicion, restartedAt: cluster.now - LIMITS.engine });
    assert.deepEqual(kinds(planned(cluster).actions), ['terminate']);
  });

  it('are replaced one at a time, each after the new machine before it works', () => {
    const cluster = withVanilla(3);
    const [, , third = ''] = cluster.instances.flatMap(({ id, group }) => (group === 'workers' ? [id] : []));
    for (const id of [W1, W2]) {
      answer(cluster, id, FAILED);
      suspected(cluster, id, 'boot-failed', LIMITS.suspicion);
    }
    const ended = () => ofKind(planned(cluster).actions, 'terminate').flatMap(({ instanceIds }) => instanceIds);
    assert.deepEqual(ended(), [W1]);
    cluster.instances = cluster.instances.map((one) =>
      one.id === third ? { ...one, launchedAt: cluster.now - 10_000 } : one,
    );
    silence(cluster, third);
    assert.deepEqual(ended(), []);
    assert.match(
      heldBy(cluster, 'one-at-a-time')?.reason ?? '',
      new RegExp(`not replacing the machine, because ${third} is still starting`),
    );
  });

  it('stay while they do not answer, and the reason says what a person can do', () => {
    const cluster = withVanilla();
    silence(cluster, W1);
    suspected(cluster, W1, 'engine-down', 60 * MINUTE);
    assert.deepEqual(planned(cluster).actions, []);
    assert.match(heldBy(cluster, 'silent')?.reason ?? '', /does not answer \(no answer\)\. .*Check its load/);
  });

  it('are replaced while they do not answer if an operator orders it, after a new machine works', () => {
    const cluster = withVanilla();
    silence(cluster, W1);
    const order = { instanceId: W1, what: 'replace', by: 'ana', reason: 'it hangs', at: cluster.now } as const;
    cluster.records.orders.set(W1, order);
    assert.deepEqual(kinds(planned(cluster).actions), ['launch']);
    addNewWorker(cluster, instanceId(300), zoneAt(2), 30 * MINUTE);
    allAnswer(cluster);
    silence(cluster, W1);
    assert.deepEqual(begunBy(planned(cluster).actions), [`${W1} leaving`]);
  });

  it('lose their suspicion only if they report themselves that they work', () => {
    const cluster = withVanilla();
    suspected(cluster, W1, 'engine-down', MINUTE);
    assert.deepEqual(kinds(planned(cluster).actions), ['absolve']);
    cluster.probes?.delete(W1);
    const { actions, ask } = planned(cluster);
    assert.deepEqual([actions, ask], [[], [W1]]);
  });

  it('are asked in turns if they are too many for one command', () => {
    const cluster = withVanilla(120);
    const all = cluster.instances.flatMap(({ id, group }) => (group === 'workers' ? [id] : []));
    for (const id of all) cluster.probes?.delete(id);
    const asked = new Set<string>();
    for (let minute = 0; minute < 3; minute += 1) {
      const { ask } = planned(cluster);
      assert.equal(ask.length, 40);
      for (const id of ask) asked.add(id);
      const answers = new Map(cluster.probes);
      for (const id of ask) answer(cluster, id, UP);
      assert.deepEqual(planned(cluster).ask, []);
      cluster.probes = answers;
      cluster.now += MINUTE;
    }
    assert.equal(asked.size, all.length);
  });

  it('pause the rollout of their new configuration if they do not start in time', () => {
    const cluster = withVanilla();
    outdate(cluster, 'workers', { timeout: 30, onFailure: 'pause' });
    const fresh = instanceId(300);
    addNewWorker(cluster, fresh, zoneAt(0), undefined);
    allAnswer(cluster);
    assert.ok(kinds(planned(cluster).actions).includes('confirmLaunch'));
    answer(cluster, fresh, { ...FAILED, boot: { state: 'running' } });
    assert.ok(kinds(planned(cluster).actions).includes('pauseRollout'));
  });
});
