import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Cluster } from '../../../../../lib/cluster/cluster.ts';
import type { TargetSeen } from '../../../../../lib/cluster/seen/balancer-seen.ts';
import type { Plan } from '../../../../../lib/controller/plan/action.ts';
import { chooseTargetManagers } from '../../../../../lib/controller/plan/addresses/targets.ts';
import { addressed, balance, route, targets } from '../../../../support/balancer.ts';
import { MANAGER_IPS, planInput, type TestCluster, terminate, wholeCluster } from '../../../../support/cluster.ts';
import { inOperation, M1, M2, M3, ofKind, planned } from '../planned.ts';
import { setState, silence, stopEngines } from '../worlds.ts';

const [FIRST, SECOND] = MANAGER_IPS;

function serving(...changes: readonly Partial<TargetSeen>[]): TestCluster {
  const cluster = wholeCluster();
  balance(cluster, [addressed('web')], [route('web', { targets: targets(...changes) })]);
  return cluster;
}

const changed = (kind: 'registerManager' | 'deregisterManager', { actions }: Plan) =>
  ofKind(actions, kind).map(({ logicalId }) => logicalId);
const removed = (cluster: TestCluster) => changed('deregisterManager', planned(cluster));
const added = (cluster: TestCluster) => changed('registerManager', planned(cluster));

describe('a manager leaves the load balancer', () => {
  it('as soon as EC2 shows that its machine ends, even before any machine answers', () => {
    const cluster = serving();
    setState(cluster, M2, 'shutting-down');
    cluster.probes = undefined;
    assert.deepEqual(removed(cluster), [SECOND]);
    terminate(cluster, M2);
    assert.deepEqual(removed(cluster), [SECOND]);
  });

  it('if its machine is dead, also without a quorum', () => {
    const cluster = serving();
    stopEngines(cluster, M1, M2);
    silence(cluster, M2);
    assert.deepEqual(removed(cluster), []);
    cluster.statusChecks = new Map([
      [M2, { hostFailedSince: undefined, unreachableSince: cluster.now - 1_000, scheduledEvent: undefined }],
    ]);
    assert.deepEqual(removed(cluster), [SECOND]);
  });

  it('when its replacement begins', () => {
    const cluster = serving();
    inOperation(cluster, M2, 'leaving');
    assert.deepEqual(removed(cluster), [SECOND]);
  });

  it('and stays away while its rollout is held, unless no other manager serves', () => {
    const cluster = serving({}, { state: 'draining' });
    inOperation(cluster, M2, 'leaving');
    const unreadable = [{ kind: 'rollouts', id: 'workers', key: 'SPEC#000000001', found: 'ECONNRESET' }];
    Object.assign(cluster.records, { unreadable });
    assert.deepEqual(added(cluster), []);
    for (const id of [M1, M3]) inOperation(cluster, id, 'leaving');
    assert.deepEqual(added(cluster), [SECOND]);
  });

  it('once: a target that AWS drains needs nothing more', () => {
    const cluster = serving({}, { state: 'draining' });
    inOperation(cluster, M2, 'leaving');
    assert.deepEqual([removed(cluster), added(cluster)], [[], []]);
  });
});

it('a manager that is broken or silent keeps its port, but is not registered at the new port of a service', () => {
  for (const harm of [stopEngines, silence]) {
    const cluster = wholeCluster();
    harm(cluster, M3);
    const web = route('web', { targets: targets() });
    balance(cluster, [addressed('web')], [web]);
    const at = (port: number) => chooseTargetManagers(new Cluster(planInput(cluster)), web, port);
    assert.deepEqual([at(30_000), at(30_001)], [MANAGER_IPS, [FIRST, SECOND]]);
  }
});

it('a target that is no manager is removed', () => {
  const cluster = serving({ address: '10.42.0.99' });
  assert.deepEqual([removed(cluster), added(cluster)], [['10.42.0.99'], [FIRST]]);
});

it('a manager that only does not answer stays, because the load balancer checks it', () => {
  const cluster = serving({ state: 'unhealthy' });
  stopEngines(cluster, M3);
  silence(cluster, M2);
  assert.deepEqual([removed(cluster), added(cluster)], [[], []]);
});

it('a manager gets requests once it works in the Swarm and stays', () => {
  const cluster = serving({}, { state: 'draining' });
  assert.deepEqual(added(cluster), [SECOND]);
  silence(cluster, M2);
  assert.deepEqual(added(cluster), []);
});
