import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Match } from 'aws-cdk-lib/assertions';
import { declared, templateOf } from '../synth.ts';

const PLAIN = `
cluster: demo
network: { cidr: 10.42.2.0/23, zones: 2, subnetMask: 24 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.2.10] } }
`;
const CERTIFICATE = 'arn:aws:acm:eu-west-1:111122223333:certificate/1-2';
const FIRST = 'domain: example.com, zone: Z1, apex: true';
const ORG = '{ domain: example.org, zone: Z2, apex: true, www: main }';
const [IO, DE] = ['client.io', 'client.de'].map((domain) => `{ domain: ${domain}, certificate: "${CERTIFICATE}" }`);

const templateWith = (ingress: string) => templateOf({ spec: declared(`${PLAIN}ingress: { ${ingress} }`) });
const all = templateWith(`${FIRST}, others: [${IO}, ${ORG}, ${DE}]`);

/** The types of the resources of `part` that `all` lacks, or has with other properties, but for those with the spec. */
function differing(ingress: string): readonly string[] {
  const { Resources } = all.toJSON();
  return Object.entries<{ Type: string; Properties: unknown }>(templateWith(ingress).toJSON()['Resources'])
    .filter(([id, { Properties }]) => JSON.stringify(Resources[id]?.Properties) !== JSON.stringify(Properties))
    .filter(([id]) => !id.startsWith('SwarmDeployment'))
    .map(([, { Type }]) => Type);
}

test('further domains change no resource of the first one', () => {
  assert.deepEqual(differing(FIRST), []);
});

test('the others keep their resources when a domain goes, even one that shares their certificate', () => {
  // The alarm of the shared certificate takes the name of the domain that stays.
  assert.deepEqual(differing(`${FIRST}, others: [${DE}, ${ORG}]`), ['AWS::CloudWatch::Alarm']);
  all.resourceCountIs('AWS::ElasticLoadBalancingV2::ListenerCertificate', 2);
});

test('without the first domain, only the default certificate changes', () => {
  assert.deepEqual(differing(`others: [${IO}, ${ORG}, ${DE}]`), ['AWS::ElasticLoadBalancingV2::Listener']);
});

test('the redirect keeps path and query', () => {
  const RedirectConfig = { Host: 'www.example.org', Path: '/#{path}', Query: '#{query}', StatusCode: 'HTTP_301' };
  all.hasResourceProperties('AWS::ElasticLoadBalancingV2::ListenerRule', {
    Conditions: [{ Field: 'host-header', HostHeaderConfig: { Values: ['example.org'] } }],
    Actions: [{ Type: 'redirect', RedirectConfig }],
  });
});

test('listeners and rules have no tags, which a Region may not know', () => {
  for (const type of ['Listener', 'ListenerRule']) {
    all.allResourcesProperties(`AWS::ElasticLoadBalancingV2::${type}`, { Tags: Match.absent() });
  }
});

test('each domain is checked, and each one elsewhere has its record as an output', () => {
  all.resourceCountIs('Custom::EverswarmDomain', 4);
  all.hasResourceProperties('Custom::EverswarmDomain', { Domain: 'client.de', Place: 'others' });
  all.hasResourceProperties('Custom::EverswarmDomain', {
    Zones: [Match.objectLike({ Domain: 'example.org', Zone: 'Z2' })],
  });
  // The check tells by this name whether a domain has moved.
  const records = Object.keys(all.findResources('AWS::Route53::RecordSet'));
  assert.equal(records.filter((id) => id.includes('IngressOthers')).length, 2);
  assert.match(JSON.stringify(all.findOutputs('DnsRecord2')), /\*\.client\.de\. CNAME/);
});

test('of 25 further domains with redirects, only a few are created at a time', () => {
  const others = Array.from({ length: 25 }, (_, at) => `{ domain: d${at}.org, zone: Z${at}, apex: true, www: main }`);
  const template = templateWith(`${FIRST}, others: [${others.join(', ')}]`).toJSON();
  const resources = Object.entries<{ Type: string; DependsOn?: string[] }>(template['Resources']);
  for (const [type, atOnce] of Object.entries({ RecordSet: 7, ListenerCertificate: 5 })) {
    const own = new Map(resources.filter(([, { Type }]) => Type.endsWith(type)));
    const awaited = new Set([...own.values()].flatMap(({ DependsOn = [] }) => DependsOn.filter((id) => own.has(id))));
    assert.equal(own.size - awaited.size, atOnce, type);
  }
});

test('CloudFormation changes no resource, also none of a domain, before it has checked the version', () => {
  const template = templateWith(`${FIRST}, others: [{ domain: a.org, zone: Z1, apex: true, www: main }]`);
  const waiting = new Set(Object.keys(template.findResources('Custom::EverswarmVersion')));
  const others = Object.entries(template.toJSON()['Resources']).filter(([id]) => !id.startsWith('SwarmVersion'));
  // A resource waits for each resource that it names. The loop also visits the resources that it adds.
  for (const awaited of waiting) {
    for (const [id, resource] of others) if (JSON.stringify(resource).includes(`"${awaited}"`)) waiting.add(id);
  }
  assert.deepEqual(
    others.map(([id]) => id).filter((id) => !waiting.has(id)),
    [],
  );
});
