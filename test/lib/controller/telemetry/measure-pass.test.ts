import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ClusterStatus } from '../../../../lib/aws/store/status.ts';
import { METRIC, METRIC_NAMESPACE, unitOf } from '../../../../lib/base/metrics.ts';
import type { LaunchAction } from '../../../../lib/controller/plan/action.ts';
import { measureFailedPass } from '../../../../lib/controller/telemetry/measure-pass.ts';
import {
  changeGroup,
  declaredHash,
  instanceId,
  launchRecord,
  MINUTE,
  NOW,
  nodesOf,
  probeAll,
  terminate,
  wholeCluster,
} from '../../../support/cluster.ts';
import { strangeWorker } from '../../../support/strange-nodes.ts';
import { byName, figuresOf, performed, reportOf } from './passes.ts';

const SLOT = '10.42.0.10';
const DAY = 24 * 60 * MINUTE;

const launch = (failures: number, replay = false): LaunchAction & { reason: string } => ({
  kind: 'launch',
  slot: SLOT,
  group: 'managers',
  generation: 2,
  replay,
  version: 1,
  failures,
  order: { kind: 'interface', logicalId: '10.42.0.10', interfaceId: 'eni-1', volumeId: 'vol-1' },
  reason: 'it is gone',
});

const statusAt = (change: Partial<ClusterStatus>): ClusterStatus => ({
  whole: false,
  at: NOW - MINUTE,
  fence: 6,
  specVersion: 1,
  held: [],
  waiting: [],
  ...change,
});

describe('the metrics of a pass', () => {
  it('are only six in an idle, whole cluster, because each one costs money while it is sent', () => {
    assert.deepEqual(figuresOf(reportOf(wholeCluster())), {
      [METRIC.secondsNotWhole]: 0,
      [METRIC.declaredManagers]: 3,
      [METRIC.healthyManagers]: 3,
      [METRIC.quorumMargin]: 1,
      [METRIC.declaredWorkers]: 2,
      [METRIC.healthyWorkers]: 2,
    });
  });

  it('include throttled calls if there were any', () => {
    assert.equal(figuresOf(reportOf(wholeCluster()), 3)[METRIC.throttles], 3);
    assert.deepEqual(byName(measureFailedPass(2)), { [METRIC.failedPasses]: 1, [METRIC.throttles]: 2 });
    assert.deepEqual(byName(measureFailedPass(0)), { [METRIC.failedPasses]: 1 });
  });

  it('show how long the cluster has not been whole, and once how long it took to become whole', () => {
    const cluster = wholeCluster();
    terminate(cluster, instanceId(101));
    const first = reportOf(cluster, { before: statusAt({ whole: true }) });
    assert.deepEqual([first.status.whole, first.status.notWholeSince], [false, NOW]);
    assert.equal(figuresOf(first)[METRIC.secondsNotWhole], 0);

    cluster.now = NOW + 20 * MINUTE;
    const later = reportOf(cluster, { before: first.status });
    assert.equal(figuresOf(later)[METRIC.secondsNotWhole], 1200);
    assert.equal(figuresOf(later)[METRIC.secondsToWhole], undefined);

    const over = reportOf(wholeCluster(), { before: statusAt({ notWholeSince: NOW - 90_000 }) });
    assert.equal(over.status.notWholeSince, undefined);
    assert.deepEqual([figuresOf(over)[METRIC.secondsNotWhole], figuresOf(over)[METRIC.secondsToWhole]], [0, 90]);
    const after = reportOf(wholeCluster(), { before: over.status });
    assert.equal(figuresOf(after)[METRIC.secondsToWhole], undefined);
  });

  it('use the age of an old status that has no time of its own', () => {
    const report = reportOf(wholeCluster(), { before: statusAt({}) });
    assert.equal(figuresOf(report)[METRIC.secondsToWhole], 60);
  });

  it('count actions and failed actions', () => {
    const done = [
      performed({ kind: 'absolve', instanceId: instanceId(1), reason: 'well' }),
      performed({ kind: 'claimGenesis', seed: '10.42.0.10', reason: 'first' }, { code: 'Busy', retry: 'soon' }),
    ];
    const figures = figuresOf(reportOf(wholeCluster(), { performed: done }));
    assert.deepEqual([figures[METRIC.actions], figures[METRIC.failedActions]], [2, 1]);
  });

  it('count refused launches as failed, but not postponed ones', () => {
    const refused = performed(launch(0), { code: 'InsufficientInstanceCapacity', retry: 'backoff' });
    const putOff = performed(launch(0), { code: 'LaunchPaced', retry: 'soon' });
    const count = (one: typeof refused) => figuresOf(reportOf(wholeCluster(), { performed: [one] })).FailedLaunches;
    assert.deepEqual([count(refused), count(putOff), count(performed(launch(0)))], [1, undefined, undefined]);
  });

  it('count a machine that ended before it was healthy once, with the next launch', () => {
    const cluster = wholeCluster();
    const record = { ...launchRecord(SLOT, 'managers', [instanceId(9)], NOW - MINUTE), failures: 2 };
    cluster.records.launches.set(SLOT, record);
    const count = (action: LaunchAction & { reason: string }) =>
      figuresOf(reportOf(cluster, { performed: [performed(action)] })).FailedLaunches;
    assert.deepEqual([count(launch(3)), count(launch(3, true)), count(launch(2))], [1, undefined, undefined]);
  });

  it('count parked slots', () => {
    const cluster = wholeCluster();
    terminate(cluster, instanceId(1));
    const failed = { ...launchRecord(SLOT, 'managers', [], NOW - MINUTE), state: 'failed' as const, failures: 8 };
    cluster.records.launches.set(SLOT, { ...failed, confirmedAt: undefined, lastError: 'VcpuLimitExceeded: no' });
    assert.equal(figuresOf(reportOf(cluster))[METRIC.parkedSlots], 1);
  });

  it('count a rollout that the controller paused while it lasts, but not one that a person paused', () => {
    const cluster = wholeCluster();
    changeGroup(cluster, 'workers', { instanceType: 't4g.large' });
    const pause = { hash: declaredHash(cluster, 'workers'), by: 'controller', reason: 'no', at: NOW };
    const record = { group: 'workers', good: { version: 1, hash: 'old' }, pause, resumedAt: undefined };
    cluster.records.rollouts.set('workers', record);
    assert.equal(figuresOf(reportOf(cluster))[METRIC.failedRollouts], 1);
    cluster.records.rollouts.set('workers', { ...record, pause: { ...pause, by: 'ada' } });
    assert.equal(figuresOf(reportOf(cluster))[METRIC.failedRollouts], undefined);
    cluster.records.rollouts.set('workers', { ...record, pause: { ...pause, hash: 'another' } });
    assert.equal(figuresOf(reportOf(cluster))[METRIC.failedRollouts], undefined);
  });

  it('count a rollback in the pass that does it', () => {
    const record = { group: 'workers', good: undefined, pause: undefined, resumedAt: undefined };
    const back = performed({ kind: 'rollBack', group: 'workers', toVersion: 1, record, reason: 'failed' });
    assert.equal(figuresOf(reportOf(wholeCluster(), { performed: [back] }))[METRIC.failedRollouts], 1);
    const failed = performed(back.action, { code: 'SpecConflict', retry: 'soon' });
    assert.equal(figuresOf(reportOf(wholeCluster(), { performed: [failed] }))[METRIC.failedRollouts], undefined);
  });

  it('count strangers after a minute, as long as they are there', () => {
    const cluster = wholeCluster();
    let before: ClusterStatus | undefined;
    const strangersAfter = (minutes: number, change: () => void): number | undefined => {
      cluster.now += minutes * MINUTE;
      change();
      const report = reportOf(cluster, { before });
      before = report.status;
      return figuresOf(report)[METRIC.strangers];
    };
    const joined = () => probeAll(cluster, [...nodesOf(cluster), strangeWorker]);
    const unasked = () => {
      cluster.probes = undefined;
    };
    const gone = () => probeAll(cluster);
    assert.equal(strangersAfter(0, gone), undefined);
    assert.equal(strangersAfter(1, joined), undefined, 'EC2 may have omitted one of our machines');
    assert.equal(strangersAfter(1, joined), 1);
    assert.equal(strangersAfter(90, unasked), 1, 'it is unknown whether it has left');
    assert.equal(strangersAfter(1, gone), undefined);
  });

  it('count old join tokens and certificates', () => {
    const cluster = wholeCluster();
    cluster.now += 100 * DAY;
    assert.equal(figuresOf(reportOf(cluster))[METRIC.oldCredentials], 2);
  });

  it('count workers only with a quorum, and only ready ones', () => {
    const cluster = wholeCluster();
    probeAll(
      cluster,
      nodesOf(cluster).map((node) => (node.hostname === instanceId(102) ? { ...node, state: 'down' } : node)),
    );
    assert.equal(figuresOf(reportOf(cluster))[METRIC.healthyWorkers], 1);
    const listed = nodesOf(cluster);
    terminate(cluster, instanceId(101));
    probeAll(cluster, listed);
    assert.equal(figuresOf(reportOf(cluster))[METRIC.healthyWorkers], 1, 'its node is still listed');
    cluster.probes = undefined;
    const figures = figuresOf(reportOf(cluster));
    assert.deepEqual([figures[METRIC.healthyWorkers], figures[METRIC.declaredWorkers]], [undefined, 2]);
  });
});

describe('the names of the metrics', () => {
  it('are unique, with units that CloudWatch knows', () => {
    const names = Object.values(METRIC);
    assert.equal(new Set(names).size, names.length);
    assert.deepEqual(new Set(names.map(unitOf)), new Set(['Count', 'Seconds']));
    assert.match(METRIC_NAMESPACE, /^(?!AWS\/)[A-Za-z]+$/);
  });
});
