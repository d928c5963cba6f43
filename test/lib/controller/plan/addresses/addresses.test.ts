import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { RouteSeen } from '../../../../../lib/cluster/seen/balancer-seen.ts';
import { addressed, balance, route, targets } from '../../../../support/balancer.ts';
import { MANAGER_IPS, type TestCluster, wholeCluster } from '../../../../support/cluster.ts';
import { kinds, ofKind, planned } from '../planned.ts';

const web = addressed('web');

/** A cluster whose load balancer has these routes for these services. */
function balanced(services: readonly (typeof web)[], routes: readonly RouteSeen[]): TestCluster {
  const cluster = wholeCluster();
  balance(cluster, services, routes);
  return cluster;
}

describe('a service with an address', () => {
  it('gets a rule and all managers as targets', () => {
    const [open, ...others] = planned(balanced([web], [])).actions;
    assert.deepEqual(others, []);
    assert.ok(open?.kind === 'openAddress');
    assert.deepEqual(
      open.targets,
      MANAGER_IPS.map((address) => ({ address, port: 30_000 })),
    );
    assert.equal(open.seen, undefined);
  });

  it('needs nothing once it has them', () => {
    assert.deepEqual(planned(balanced([web], [route('web', { targets: targets() })])).actions, []);
  });

  it('gets a new rule if its host, path or health check changes', () => {
    const seen = route('web', { targets: targets() });
    for (const labels of [
      { host: 'a.example.com' },
      { path: '/api' },
      { health: '/up' },
      { balancerCheck: '/up' },
      { derivedCheck: '/up' },
    ]) {
      const { actions } = planned(balanced([addressed('web', labels)], [seen]));
      assert.deepEqual(kinds(actions), ['openAddress']);
      assert.equal(ofKind(actions, 'openAddress')[0]?.priority, seen.rule?.priority);
    }
    const cut = { ...seen, rule: undefined };
    assert.deepEqual(kinds(planned(balanced([web], [cut])).actions), ['openAddress'], 'after a crash');
  });

  it("needs nothing once the target group checks the load balancer's own path", () => {
    const seen = { ...route('web', { targets: targets() }), healthPath: '/up' };
    const service = addressed('web', { balancerCheck: '/up', health: '/shop' });
    assert.deepEqual(planned(balanced([service], [seen])).actions, []);
  });

  it('keeps it while a mistake is in its labels', () => {
    const seen = route('web', { targets: targets() });
    for (const labels of [{ host: 'shop' }, { path: 'api' }, { port: '1' }]) {
      assert.deepEqual(planned(balanced([addressed('web', labels)], [seen])).actions, []);
    }
    assert.deepEqual(planned(balanced([addressed('web', { host: 'shop' })], [])).actions, []);
  });

  it('has the managers at its new port before they leave the old one', () => {
    const moved = addressed('web', {}, [{ target: 80, published: 30_001, mode: 'ingress' }]);
    const old = targets();
    const first = planned(balanced([moved], [route('web', { targets: old })])).actions;
    assert.deepEqual(kinds(first), ['registerManager', 'registerManager', 'registerManager']);
    const starting = old.map((target) => ({ ...target, port: 30_001, state: 'initial' as const }));
    assert.deepEqual(planned(balanced([moved], [route('web', { targets: [...old, ...starting] })])).actions, []);
    const healthy = starting.map((target) => ({ ...target, state: 'healthy' as const }));
    const last = ofKind(
      planned(balanced([moved], [route('web', { targets: [...old, ...healthy] })])).actions,
      'deregisterManager',
    );
    assert.deepEqual(
      last.flatMap((action) => action.targets.map(({ port }) => port)),
      [30_000, 30_000, 30_000],
    );
  });
});

it('a new rule with a wildcard waits for the more exact ones, whose requests it would get', () => {
  const rest = addressed('rest', { host: '*.example.com' });
  const opened = (routes: readonly RouteSeen[]) =>
    ofKind(planned(balanced([web, rest], routes)).actions, 'openAddress').map(({ address }) => address.service);
  assert.deepEqual(opened([]), ['web']);
  assert.deepEqual(opened([route('web', { targets: targets() })]), ['rest']);
});

it('a rule that gets a wildcard waits for the more exact ones, too', () => {
  const rest = addressed('rest', { host: '*.example.com' });
  const narrow = route('rest', { hosts: ['a.example.com'], priority: 40_000, targets: targets() });
  const opened = (routes: readonly RouteSeen[]) =>
    ofKind(planned(balanced([web, rest], routes)).actions, 'openAddress').map(({ address }) => address.service);
  assert.deepEqual(opened([narrow]), ['web']);
  assert.deepEqual(opened([narrow, route('web', { targets: targets() })]), ['rest']);
});

describe('a rule with other conditions never stands before more exact ones', () => {
  const exact = addressed('rest', { host: 'a.example.com' });
  const kindsFor = (host: string, former: string, [own, others]: readonly [number, number]) => {
    const changed = route('web', { hosts: former === '*' ? [] : [former], priority: own, targets: targets() });
    const other = route('rest', { hosts: ['a.example.com'], priority: others, targets: targets() });
    return kinds(planned(balanced([addressed('web', { host }), exact], [changed, other])).actions);
  };

  it('so it comes later first, if it will match more requests', () => {
    assert.deepEqual(kindsFor('*', 'shop.example.com', [1, 2]), ['orderAddresses']);
    assert.deepEqual(kindsFor('*', 'shop.example.com', [2, 1]), ['openAddress']);
  });

  it('and gets its conditions first, if it will match fewer', () => {
    const path = addressed('rest', { host: '*.example.com' });
    const wide = route('web', { hosts: [], priority: 2, targets: targets() });
    const other = route('rest', { hosts: ['*.example.com'], priority: 1, targets: targets() });
    assert.deepEqual(kinds(planned(balanced([web, path], [wide, other])).actions), ['openAddress']);
  });
});

describe('the rule of a service that is gone', () => {
  const gone = route('gone', { targets: targets() });

  it('is left to CloudFormation if that deletes its listener', () => {
    assert.deepEqual(planned(balanced([], [{ ...gone, rule: undefined, isUsedElsewhere: true }])).actions, []);
  });

  it('is removed', () => {
    const [close, ...others] = planned(balanced([], [gone])).actions;
    assert.deepEqual(others, []);
    assert.ok(close?.kind === 'closeAddress');
    assert.equal(close.seen, gone);
  });

  it('stays while the list of services is cut or unknown, or the machines were not asked', () => {
    const cluster = balanced([], [gone]);
    balance(cluster, [], [gone], { isCut: true });
    assert.deepEqual(planned(cluster).actions, []);
    const [leader, outcome] = [...(cluster.probes ?? [])][0] ?? [];
    assert.ok(leader !== undefined && outcome?.kind === 'answered');
    cluster.probes?.set(leader, { ...outcome, probe: { ...outcome.probe, services: 'unknown' } });
    assert.deepEqual(planned(cluster).actions, []);
    cluster.probes = undefined;
    assert.deepEqual(planned(cluster).actions, []);
  });
});

it('if AWS says nothing about the load balancer, nothing on it changes', () => {
  const cluster = balanced([web], []);
  cluster.balancer = { seen: false, reason: 'Throttling' };
  assert.deepEqual(planned(cluster).actions, []);
});

it('a failed change of the load balancer holds up no other work', () => {
  const cluster = balanced([web], []);
  cluster.records.orders.set('i-gone', { instanceId: 'i-gone', what: 'drain', by: 'ada', reason: '', at: 0 });
  assert.deepEqual(kinds(planned(cluster).actions), ['closeOrder', 'openAddress']);
});
