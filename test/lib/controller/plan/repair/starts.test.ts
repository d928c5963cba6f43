import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LIMITS } from '../../../../../lib/cluster/limits.ts';
import type { StartRepair, WatchedMachine } from '../../../../../lib/cluster/starts/records.ts';
import {
  instanceOf,
  MINUTE,
  NOW,
  nodesOf,
  probeAll,
  type TestCluster,
  wholeCluster,
} from '../../../../support/cluster.ts';
import { heldBy, kinds, M2, M3, planned, W1 } from '../planned.ts';

const LONG_AGO = NOW - 20 * MINUTE;

/** The machine has failed its trials, and the time for its drain is over. */
function halfDead(
  instanceId: string,
  repair: Partial<StartRepair> = {},
  trial: Partial<WatchedMachine> = {},
): TestCluster {
  const cluster = wholeCluster();
  const { group = '' } = instanceOf(cluster, instanceId);
  const fault: WatchedMachine = {
    instanceId,
    services: ['api'],
    vxlans: [],
    finding: 'container',
    since: LONG_AGO,
    triedAt: NOW,
  };
  cluster.records.watch = { services: [], machines: [{ ...fault, ...trial }] };
  cluster.records.startRepairs.set(instanceId, { instanceId, group, drainsSince: LONG_AGO, ...repair });
  probeAll(cluster);
  return cluster;
}

const next = (cluster: TestCluster) => kinds(planned(cluster).actions);

describe('the repair of a machine that starts no tasks', () => {
  it('needs two failed trials, and a recent one', () => {
    assert.deepEqual(next(halfDead(W1)), ['restartEngine']);
    for (const trial of [{ since: NOW }, { triedAt: NOW - 3 * MINUTE }]) {
      assert.deepEqual(next(halfDead(W1, {}, trial)), ['recordStartRepair']);
    }
  });

  it('takes no vote while another manager is down', () => {
    const cluster = halfDead(M2);
    assert.deepEqual(next(cluster), ['restartEngine']);
    probeAll(
      cluster,
      nodesOf(cluster).map((node) => (node.hostname === M3 ? { ...node, state: 'down' } : node)),
    );
    assert.match(
      heldBy(cluster, 'tasks-fail')?.reason ?? '',
      /not restarting Docker, because another machine is unhealthy/,
    );
  });

  it('keeps the drain while EC2 refuses the termination', () => {
    const tried = { remedy: 'replace', at: NOW } as const;
    assert.deepEqual(next(halfDead(W1, { tried }, { triedAt: NOW - 1 })), ['terminate']);
  });

  it('withdraws its own order when the machine works again', () => {
    const cluster = halfDead(
      M2,
      { tried: { remedy: 'replace', at: NOW }, drainsSince: undefined },
      { finding: 'none' },
    );
    const order = { instanceId: M2, what: 'replace', by: 'the controller', reason: '', at: NOW } as const;
    cluster.records.orders.set(M2, order);
    assert.ok(next(cluster).includes('closeOrder'));
    cluster.records.orders.set(M2, { ...order, by: 'ada', at: NOW - 1 });
    assert.ok(!next(cluster).includes('closeOrder'));
  });

  it('is forgotten after some hours, unless the fault lasts', () => {
    const old = { tried: { remedy: 'restart', at: NOW - LIMITS.remedyRemembered }, drainsSince: undefined } as const;
    assert.deepEqual(next(halfDead(W1, old, { finding: 'none' })), ['forgetStartRepair']);
    assert.deepEqual(next(halfDead(W1, old, { since: NOW })), []);
  });
});
