import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ActionOf } from '../../../../../lib/controller/plan/action.ts';
import { given } from '../../../../lab/region/support/lab-region.ts';
import { addressStage, losing, MANAGERS, open, summary, targetsOf, WEB } from './balancer-stage.ts';

type Stage = Awaited<ReturnType<typeof addressStage>>;

const OPENED = {
  foreignPriorities: [],
  routes: [
    {
      serviceId: 'web-id',
      healthPath: '/',
      rule: { priority: 7, hosts: ['shop.example.com'], paths: [] },
      targets: ['10.0.0.10:30000', '10.0.1.10:30000'],
    },
  ],
};

/** Opens the address of `web`, and returns what the next pass sees of it. */
async function opened(stage: Stage) {
  assert.deepEqual(await stage.act(open()), {
    ok: true,
    detail: 'requests for shop.example.com go to port 30000',
  });
  return given((await stage.look()).routes[0]);
}

describe('the address of a service', () => {
  it('gets a target group with short health checks and a rule, both with the tags of the cluster', async () => {
    const stage = await addressStage();
    const { targetGroupArn, rule } = await opened(stage);
    assert.deepEqual(summary(await stage.look()), OPENED);
    const [group] = (await stage.elb.describeTargetGroups({})).TargetGroups ?? [];
    assert.match(group?.TargetGroupName ?? '', /^everswarm-[0-9a-f]{22}$/);
    const { HealthCheckIntervalSeconds, HealthCheckTimeoutSeconds, HealthyThresholdCount, Matcher } = group ?? {};
    assert.deepEqual(
      [HealthCheckIntervalSeconds, HealthCheckTimeoutSeconds, HealthyThresholdCount, Matcher?.HttpCode],
      [5, 4, 2, '200-499'],
    );
    const { Attributes } = await stage.elb.describeTargetGroupAttributes({ TargetGroupArn: targetGroupArn });
    assert.equal(Attributes?.find(({ Key }) => Key === 'deregistration_delay.timeout_seconds')?.Value, '70');
    const { TagDescriptions = [] } = await stage.elb.describeTags({ ResourceArns: [targetGroupArn, given(rule).arn] });
    for (const { Tags } of TagDescriptions) {
      assert.deepEqual(Tags, [
        { Key: 'everswarm:cluster', Value: 'demo' },
        { Key: 'everswarm:service', Value: 'web-id' },
      ]);
    }
  });

  it('is the same after a crash at any call, with the old plan and with a new one', async () => {
    let calls = 0;
    for (const when of ['before', 'after'] as const) {
      for (const plan of ['old', 'new'] as const) {
        for (let lost = 0; ; lost += 1) {
          const stage = await addressStage();
          if ((await stage.act(open(), losing(stage, lost, when))).ok) break;
          calls += 1;
          const seen = plan === 'old' ? undefined : (await stage.look()).routes[0];
          const again = await stage.act(open({ seen }));
          assert.ok(again.ok, `${when} call ${lost}, ${plan} plan: ${JSON.stringify(again)}`);
          assert.deepEqual(summary(await stage.look()), OPENED, `${when} call ${lost}, ${plan} plan`);
        }
      }
    }
    assert.ok(calls >= 20, `${calls} calls`);
  });

  it('follows the labels, and keeps targets that may still answer', async () => {
    const stage = await addressStage();
    const seen = await opened(stage);
    const address = { ...WEB, hosts: ['*.example.com'], path: '/api', port: 8080, healthPath: '/health' };
    await stage.act(open({ address, seen, targets: targetsOf(8080) }));
    assert.deepEqual(summary(await stage.look()).routes, [
      {
        serviceId: 'web-id',
        healthPath: '/health',
        rule: { priority: 7, hosts: ['*.example.com'], paths: ['/api', '/api/*'] },
        targets: ['10.0.0.10:30000', '10.0.0.10:8080', '10.0.1.10:30000', '10.0.1.10:8080'],
      },
    ]);
  });

  it("checks the load balancer's own path, from the start and after a change", async () => {
    const stage = await addressStage();
    await stage.act(open({ address: { ...WEB, balancerCheckPath: '/up' } }));
    const [seen] = (await stage.look()).routes;
    assert.equal(seen?.healthPath, '/up');
    await stage.act(open({ address: { ...WEB, healthPath: '/up', balancerCheckPath: '/ping' }, seen }));
    assert.equal((await stage.look()).routes[0]?.healthPath, '/ping');
  });

  it('begins only with the targets that it should have', async () => {
    const stage = await addressStage();
    const { rule } = await opened(stage);
    await stage.elb.deleteRule({ RuleArn: given(rule).arn });
    const [seen] = (await stage.look()).routes;
    await stage.act(open({ address: { ...WEB, port: 8080 }, seen, targets: targetsOf(8080, ['10.0.0.10']) }));
    assert.deepEqual(summary(await stage.look()).routes[0]?.targets, [
      '10.0.0.10:30000 draining',
      '10.0.0.10:8080',
      '10.0.1.10:30000 draining',
    ]);
  });

  it('can be every host', async () => {
    const stage = await addressStage();
    await stage.act(open({ address: { ...WEB, hosts: [] } }));
    const [route] = (await stage.look()).routes;
    assert.deepEqual([route?.rule?.hosts, route?.rule?.paths], [[], ['/*']]);
  });

  it('is removed, also if parts of it are gone', async () => {
    const stage = await addressStage();
    const seen = await opened(stage);
    const close: ActionOf<'closeAddress'> = { kind: 'closeAddress', reason: '', service: 'web', seen };
    for (const again of ['first', 'second']) {
      assert.deepEqual(await stage.act(close), { ok: true, detail: 'removed its rule and target group' }, again);
      assert.deepEqual(await stage.look(), { routes: [], foreignPriorities: [] });
    }
  });

  it('keeps its target group while a rule of somebody else leads there', async () => {
    const stage = await addressStage();
    const seen = await opened(stage);
    await stage.elb.createRule(stage.ruleInput(stage.listenerArn, 3, seen.targetGroupArn, ['old.example.com']));
    assert.deepEqual((await stage.look()).foreignPriorities, [3]);
    const close: ActionOf<'closeAddress'> = { kind: 'closeAddress', reason: '', service: 'web', seen };
    const first = await stage.act(close);
    assert.deepEqual([first.ok, !first.ok && first.retry], [false, 'soon']);
    const second = await stage.act(close);
    assert.ok(!second.ok && second.retry === 'backoff');
    assert.match(second.message, /is used by a rule that the controller did not make; delete that rule$/);
    assert.deepEqual((await stage.look()).foreignPriorities, [3]);
  });

  it('waits for another priority if somebody took its own', async () => {
    const stage = await addressStage();
    const group = await stage.createGroup('other');
    await stage.elb.createRule(stage.ruleInput(stage.listenerArn, 7, group));
    assert.deepEqual(await stage.act(open()), {
      ok: false,
      code: 'PriorityInUseException',
      message: "Priority '7' is currently in use; the next pass chooses another one",
      retry: 'soon',
    });
    const { routes, foreignPriorities } = await stage.look();
    assert.deepEqual([routes[0]?.rule, foreignPriorities], [undefined, [7]]);
    await stage.act(open({ priority: 8, seen: routes[0] }));
    assert.equal((await stage.look()).routes[0]?.rule?.priority, 8);
  });

  it('is refused with a remedy if the load balancer has no room for it', async () => {
    const stage = await addressStage();
    const group = await stage.createGroup('other');
    for (let priority = 101; priority <= 200; priority += 1) {
      await stage.elb.createRule(stage.ruleInput(stage.listenerArn, priority, group));
    }
    const outcome = await stage.act(open());
    assert.ok(!outcome.ok && outcome.retry === 'backoff');
    assert.match(outcome.message, /; remove the label everswarm.host from a service, or raise this quota/);
  });

  it('can swap its priority with another one', async () => {
    const stage = await addressStage();
    await opened(stage);
    const address = { ...WEB, serviceId: 'api-id', service: 'api', hosts: ['api.example.com'] };
    await stage.act(open({ address, priority: 8 }));
    const rules = (await stage.look()).routes.map(({ rule }) => given(rule));
    const priorities = rules.map(({ arn, priority }) => ({ ruleArn: arn, priority: priority === 7 ? 8 : 7 }));
    assert.ok((await stage.act({ kind: 'orderAddresses', reason: '', priorities })).ok);
    const after = (await stage.look()).routes.map(({ serviceId, rule }) => [serviceId, rule?.priority]);
    assert.deepEqual(after, [
      ['api-id', 7],
      ['web-id', 8],
    ]);
  });
});

describe('a manager', () => {
  it('gets no new requests for any service, and then gets them again', async () => {
    const stage = await addressStage();
    const { targetGroupArn } = await opened(stage);
    const gone = targetGroupArn.replace(/\w+$/, '0000000000000000');
    const [logicalId = ''] = MANAGERS;
    const targets = [gone, targetGroupArn].map((arn) => ({ targetGroupArn: arn, port: 30_000 }));
    const states = async () => (await stage.look()).routes[0]?.targets.map(({ state }) => state).sort();

    const leaving = await stage.act({ kind: 'deregisterManager', reason: '', logicalId, targets });
    assert.deepEqual(leaving, { ok: true, detail: 'gets no new requests for 1 service' });
    assert.deepEqual(await states(), ['draining', 'initial']);
    assert.ok((await stage.act({ kind: 'deregisterManager', reason: '', logicalId, targets })).ok);

    const back = await stage.act({ kind: 'registerManager', reason: '', logicalId, targets });
    assert.deepEqual(back, { ok: true, detail: 'gets requests for 1 service' });
    assert.deepEqual(await states(), ['initial', 'initial']);
  });
});
