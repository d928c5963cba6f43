import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LIMITS } from '../../../../../lib/cluster/limits.ts';
import type { SoftwareState } from '../../../../../lib/cluster/seen/observation.ts';
import {
  addWorker,
  answered,
  changeGroup,
  instanceId,
  instanceOf,
  NOW,
  probeAll,
  probeOf,
  type TestCluster,
  wholeCluster,
  zoneAt,
} from '../../../../support/cluster.ts';
import { CHECKED_FLAVOR } from '../../../../support/cluster-spec.ts';
import { diskPlan, listed, recorded } from '../disks/with-disk.ts';
import { begunBy, heldBy, kinds, M1, planned, suspected, suspectedBy, W1, W2 } from '../planned.ts';
import { updateOf } from '../worlds.ts';

/** A whole Swarm whose machines also run a service of their own. */
function withAgents(): TestCluster {
  const cluster = wholeCluster();
  for (const group of ['managers', 'workers']) changeGroup(cluster, group, { flavors: [CHECKED_FLAVOR] });
  for (const { id } of cluster.instances) answer(cluster, id, { state: 'ok' });
  return cluster;
}

function answer(cluster: TestCluster, id: string, software: SoftwareState): void {
  const known = cluster.probes?.get(id);
  const probe = known?.kind === 'answered' ? known.probe : probeOf(instanceOf(cluster, id));
  cluster.probes?.set(id, answered({ ...probe, software }));
}

const FAILED = { state: 'failed', reason: 'connection refused' } as const;

describe('the services of flavors in a Swarm', () => {
  it('are checked on all machines, though the Swarm lists the nodes as ready', () => {
    const cluster = withAgents();
    for (const id of [W1, W2]) cluster.probes?.delete(id);
    assert.deepEqual(planned(cluster).ask, [W1, W2]);
  });

  it('cause the replacement of a worker: another machine comes first, and the worker is drained', () => {
    const cluster = withAgents();
    answer(cluster, W1, FAILED);
    assert.deepEqual(suspectedBy(planned(cluster).actions), [`${W1} worker-services`]);
    suspected(cluster, W1, 'worker-services', LIMITS.suspicion);
    const { actions } = planned(cluster);
    assert.deepEqual(kinds(actions), ['launch']);
    assert.match(actions[0]?.reason ?? '', /rollout/);
  });

  it('keep no volume from getting its disk, because the worker can still reserve the name', () => {
    const cluster = withAgents();
    answer(cluster, W1, FAILED);
    listed(cluster, {});
    recorded(cluster, {});
    assert.ok(diskPlan(cluster).first.machines?.includes(W1), diskPlan(cluster).waiting);
  });

  it('cause the replacement of all workers in turn if all are unhealthy', () => {
    const cluster = withAgents();
    addWorker(cluster, instanceId(200), zoneAt(0), NOW - LIMITS.boot);
    probeAll(cluster);
    for (const { id } of cluster.instances) answer(cluster, id, { state: 'ok' });
    for (const id of [W1, W2]) {
      answer(cluster, id, FAILED);
      suspected(cluster, id, 'worker-services', LIMITS.suspicion);
    }
    assert.deepEqual(begunBy(planned(cluster).actions), [`${W1} leaving`]);
  });

  it('cause the replacement of one worker at a time, even if more are unhealthy than may be missing', () => {
    const cluster = withAgents();
    const maxSurge = { kind: 'count', count: 0 } as const;
    changeGroup(cluster, 'workers', { update: { ...updateOf(cluster, 'workers'), maxSurge } });
    for (const id of [W1, W2]) {
      answer(cluster, id, FAILED);
      suspected(cluster, id, 'worker-services', LIMITS.suspicion);
    }
    assert.deepEqual(begunBy(planned(cluster).actions), [`${W1} leaving`]);
  });

  it('cause no more replacements for 15 minutes if those of a new worker are unhealthy too', () => {
    const cluster = withAgents();
    const added = instanceId(200);
    addWorker(cluster, added, zoneAt(0), NOW - LIMITS.boot);
    probeAll(cluster);
    for (const { id } of cluster.instances) answer(cluster, id, { state: 'ok' });
    for (const id of [W1, added]) answer(cluster, id, FAILED);
    suspected(cluster, W1, 'worker-services', 2 * LIMITS.boot);
    suspected(cluster, added, 'worker-services', LIMITS.suspicion);
    assert.deepEqual(planned(cluster).actions, []);
    assert.match(
      heldBy(cluster, 'shared-fault')?.reason ?? '',
      new RegExp(`services of ${added} .* although it is new`),
    );
    cluster.now = NOW - LIMITS.boot + LIMITS.sharedFault;
    assert.equal(begunBy(planned(cluster).actions).length, 1);
  });

  it('do not keep the launch of a healthy worker open', () => {
    const cluster = withAgents();
    const [slot, record] = [...cluster.records.launches].find(([, { instanceIds }]) => instanceIds.includes(W1)) ?? [];
    assert.ok(slot !== undefined && record !== undefined);
    cluster.records.launches.set(slot, { ...record, instanceIds: [W1, W2], confirmedAt: undefined });
    answer(cluster, W1, FAILED);
    suspected(cluster, W1, 'worker-services', LIMITS.suspicion);
    assert.ok(kinds(planned(cluster).actions).includes('confirmLaunch'));
  });

  it('do not cost a worker its place if they recover within a minute', () => {
    const cluster = withAgents();
    suspected(cluster, W1, 'worker-services', LIMITS.suspicion);
    assert.deepEqual(kinds(planned(cluster).actions), ['absolve']);
  });

  it('never take the vote of a manager away', () => {
    const cluster = withAgents();
    answer(cluster, M1, FAILED);
    assert.deepEqual(planned(cluster).actions, []);
    assert.match(heldBy(cluster, 'service-unhealthy')?.reason ?? '', /connection refused; fix them on the machine/);
  });
});
