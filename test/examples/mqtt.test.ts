import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { synthesisedExample } from './synthesised.ts';

test('devices reach the broker through a load balancer of its own, which admits only their network', async () => {
  const template = await synthesisedExample('mqtt', 'Devices');
  template.hasResourceProperties('AWS::ElasticLoadBalancingV2::LoadBalancer', { Type: 'network' });
  template.hasResourceProperties('AWS::ElasticLoadBalancingV2::Listener', { Port: 1883, Protocol: 'TCP' });
  template.hasResourceProperties('AWS::ElasticLoadBalancingV2::TargetGroup', {
    Port: 1883,
    TargetType: 'ip',
    Targets: ['10.63.0.10', '10.63.1.10', '10.63.2.10'].map((Id) => ({ Id })),
  });
  const rules = Object.values(template.findResources('AWS::EC2::SecurityGroupIngress')).filter(
    ({ Properties }) => Properties.FromPort === 1883,
  );
  assert.deepEqual(
    rules.map((rule) => rule['Properties'].SourceSecurityGroupId['Fn::GetAtt'][0].replace(/[0-9A-F]+$/, '')),
    ['Clients'],
  );
  template.hasResourceProperties('AWS::EC2::SecurityGroup', {
    SecurityGroupIngress: [{ CidrIp: '203.0.113.0/24', FromPort: 1883, ToPort: 1883 }],
  });
});

test('the code on the page about other protocols gives a load balancer', async () => {
  const page = await readFile(new URL('../../docs/apps/other-protocols.md', import.meta.url), 'utf8');
  const [, block = ''] = /```js\n(.*?)```/s.exec(page) ?? [];
  const app = `
    import { readFileSync } from 'node:fs';
    import { App, Stack } from 'aws-cdk-lib';
    import { parseSpec, SelfHealingSwarm } from 'everswarm';
    const stack = new Stack(new App(), 'Devices', { suppressTemplateIndentation: true });
    stack.swarm = new SelfHealingSwarm(stack, 'Swarm', { spec: parseSpec(readFileSync('swarm.yaml', 'utf8')) });
    ${block}`;
  const template = await synthesisedExample({ name: 'mqtt', app }, 'Devices');
  template.hasResourceProperties('AWS::ElasticLoadBalancingV2::Listener', { Port: 1883, Protocol: 'TCP' });
  template.hasResourceProperties('AWS::EC2::SecurityGroupIngress', { FromPort: 1883 });
});
