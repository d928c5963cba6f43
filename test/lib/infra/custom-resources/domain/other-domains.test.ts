import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { redirectPriorities } from '../../../../../lib/infra/custom-resources/domain/redirect-priorities.ts';
import { balancerStage } from '../../../../lab/region/balancer/stage.ts';
import { domainStage } from './stage.ts';

describe('the check of a further domain', () => {
  it('names the domain whose zone is wrong', async () => {
    const { check, zone } = await domainStage();
    const said = await check({ Domain: 'example.org', Zone: zone, Place: 'others' });
    assert.match(said, /ingress\.others\[example\.org\]\.zone: "\w+" is the zone of example\.com, which does not/);
  });

  it('refuses to move a domain with records into `others`, or out of it', async () => {
    const { check, zone, stack } = await domainStage();
    const own = (LogicalResourceId: string) => {
      const common = { ResourceStatus: 'CREATE_COMPLETE', LastUpdatedTimestamp: new Date(0) } as const;
      const record = { ResourceType: 'AWS::Route53::RecordSet', PhysicalResourceId: '*.example.com' };
      stack.resources = [{ ...common, ...record, LogicalResourceId }];
    };
    const first = { Domain: 'example.com', Zone: zone, Records: ['*.example.com'] };
    own('SwarmIngressDomainNames1');
    assert.match(await check({ ...first, Place: 'others' }), /can't move.*Use it as the first domain/);
    own('SwarmIngressOthersexamplecomNames1');
    assert.match(await check(first), /can't move.*Use it under `others`/);
    assert.equal(await check({ ...first, Place: 'others' }), 'example.com,*.example.com');
  });

  it('covers each new domain in Route 53 with one request, and leaves out those that the stack serves', async () => {
    const { check, zone, stack } = await domainStage();
    const entryFor = (Domain: string) => ({ Domain, Zone: zone, Records: [`*.${Domain}`] });
    const [good, lapsed] = [entryFor('example.com'), entryFor('example.org')];
    const REFUSED = /ingress\.others\[example\.org\]\.zone/;
    assert.equal(await check({ Zones: [good] }), '');
    assert.match(await check({ Zones: [good, lapsed] }), REFUSED);
    assert.match(await check({ Zones: [good, lapsed] }, 'Update', { Zones: [good] }), REFUSED);
    assert.equal(await check({ Zones: [good, lapsed] }, 'Update', { Zones: [lapsed] }), '');

    const common = { ResourceStatus: 'CREATE_COMPLETE', LastUpdatedTimestamp: new Date(0) } as const;
    const record = { ...common, ResourceType: 'AWS::Route53::RecordSet', PhysicalResourceId: '*.example.org' };
    stack.resources = [{ ...record, LogicalResourceId: 'SwarmIngressOthersexampleorgNames1' }];
    assert.equal(await check({ Zones: [good, lapsed] }), '', 'after an upgrade, the resource is new');
    assert.match(await check({ Zones: [lapsed] }, 'Update', { Zones: [{ ...lapsed, Zone: 'Z1' }] }), REFUSED);
    stack.resources = [{ ...record, LogicalResourceId: 'SwarmIngressDomainNames1' }];
    assert.match(await check({ Zones: [lapsed] }), /can't move/);
  });

  it('refuses a certificate that lacks one end of the redirect', async () => {
    const { check, certificateFor } = await domainStage();
    const Needed = ['example.com', 'www.example.com'];
    const Certificate = await certificateFor(['*.example.com', 'mail.example.com']);
    assert.match(await check({ Domain: 'example.com', Certificate, Needed }), /doesn't cover example\.com\. Use/);
  });
});

describe('the priority of a redirect', () => {
  async function stage() {
    const { elb, listenerArn, createGroup, ruleInput } = await balancerStage();
    const group = await createGroup('web');
    const redirect = (priority: number, from: string, Host: string) =>
      elb.createRule({
        ...ruleInput(listenerArn, priority, group, [from]),
        Actions: [{ Type: 'redirect', RedirectConfig: { Host, StatusCode: 'HTTP_301' } }],
      });
    const service = (priority: number, hosts: string[]) =>
      elb.createRule(ruleInput(listenerArn, priority, group, hosts));
    return { redirect, service, of: (...domains: string[]) => redirectPriorities(elb, listenerArn, domains) };
  }

  it('is the lowest one that neither a service nor a leaving redirect has, and stays', async () => {
    const { redirect, service, of } = await stage();
    await service(1, ['a.com', 'www.a.com']);
    await redirect(2, 'www.leaving.com', 'leaving.com');
    await redirect(4, 'b.com', 'www.b.com');
    assert.deepEqual(await of('a.com', 'b.com', 'c.com'), [3, 4, 5]);
  });

  it('is refused if the load balancer would have more than 100 rules', async () => {
    const { of } = await stage();
    const domains = Array.from({ length: 100 }, (_, at) => `d${at}.com`);
    assert.equal((await of(...domains.slice(1))).length, 99);
    await assert.rejects(of(...domains), /The redirect of d99\.com needs a rule/);
  });
});
