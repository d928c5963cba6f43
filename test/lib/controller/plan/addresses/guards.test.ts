import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { addressed, balance, gated, OFFICE, privately, route, targets, unread } from '../../../../support/balancer.ts';
import { wholeCluster } from '../../../../support/cluster.ts';
import { kinds, ofKind, planned } from '../planned.ts';

const web = privately('web', { allow: OFFICE });

function planOf(
  ...[services, routes, seen]: Parameters<typeof balance> extends [unknown, ...infer Rest] ? Rest : never
) {
  const cluster = wholeCluster();
  balance(cluster, services, routes, seen);
  const { actions } = planned(cluster);
  const changes = ofKind(actions, 'guardAddress').flatMap((action) => action.changes);
  return { actions, changes: changes.map((one) => `${one.verb} ${one.verb === 'create' ? one.guard.kind : one.arn}`) };
}

describe('a private address', () => {
  it('gets its wall before its main rule', () => {
    assert.deepEqual(kinds(planOf([web], []).actions), ['guardAddress', 'openAddress']);
  });

  it('closes its public rule although its targets are unknown', () => {
    assert.deepEqual(planOf([web], [unread('web')]).changes, ['create wall', 'change rule-web']);
  });

  it('loses its public rules for HTTP and for checks at once', () => {
    const strayRule = { arn: 'http', priority: 2, hosts: ['shop.example.com'], paths: [] };
    const surplusRules = [{ ...strayRule, arn: 'check', hosts: ['check.everswarm.invalid'] }];
    const { changes } = planOf([web], [{ ...gated('web'), strayRule, surplusRules }]);
    assert.deepEqual(changes, ['create wall', 'delete http', 'delete check']);
  });

  it('loses its rule after a mistake, although the list of services is cut', () => {
    assert.deepEqual(planOf([privately('web', { key: '' })], [route('web')], { isCut: true }).changes, [
      'delete rule-web',
    ]);
  });

  it('takes its port from the targets of a public service at once', () => {
    const routes = [gated('web'), route('old', { hosts: ['old.example.com'], priority: 9, targets: targets() })];
    const moved = addressed('old', { host: 'old.example.com' }, [{ target: 80, published: 8080, mode: 'ingress' }]);
    const leaving = ofKind(planOf([web, moved], routes).actions, 'deregisterManager').flatMap((one) => one.targets);
    assert.deepEqual(
      leaving,
      targets().map(() => ({ targetGroupArn: 'group-old', port: 30_000 })),
    );
    assert.equal(ofKind(planOf([web, { ...moved, ports: [] }], routes).actions, 'closeAddress')[0]?.service, 'old');
  });
});
