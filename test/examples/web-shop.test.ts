import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { renderInput } from '../../lab/region/events/target-input.ts';
import { SWARM_EVENT_SOURCE } from '../../lib/cluster/swarm-events.ts';
import { bundleStack } from '../../lib/services/project/read-stack.ts';
import { synthesisedExample } from './synthesised.ts';

test('the Compose file of the example can be deployed', async () => {
  const path = fileURLToPath(new URL('../../examples/web-shop/compose.yaml', import.meta.url));
  const read = (name: string) => readFile(name).catch(() => undefined);
  const { problems } = await bundleStack({ paths: [path], stack: 'shop', environment: {}, read });
  assert.deepEqual(problems.all, []);
});

test('the example synthesises with a balancer, a bucket, an alarm, a chat and an operator', async () => {
  const template = await synthesisedExample('web-shop', 'WebShop');
  template.hasResourceProperties('AWS::ElasticLoadBalancingV2::LoadBalancer', { Scheme: 'internet-facing' });
  const [pager, ...otherTopics] = Object.keys(template.findResources('AWS::SNS::Topic'));
  assert.deepEqual(otherTopics, []);
  for (const MetricName of ['QuorumMargin', 'SecondsToWhole']) {
    template.hasResourceProperties('AWS::CloudWatch::Alarm', {
      Namespace: 'Everswarm',
      MetricName,
      Dimensions: [{ Name: 'Cluster', Value: 'shop' }],
      AlarmActions: [{ Ref: pager }],
    });
  }
  const [rule] = Object.values(template.findResources('AWS::Events::Rule')).filter(
    ({ Properties }) => Properties.EventPattern?.source?.[0] === SWARM_EVENT_SOURCE,
  );
  const { InputPathsMap: paths, InputTemplate } = rule?.['Properties'].Targets[0].InputTransformer ?? {};
  const text = 'Action Held: 10.60.0.10 in shop: run "everswarm resume" \\o/';
  const event = { source: SWARM_EVENT_SOURCE, detail: { cluster: 'shop', text } };
  const posted = renderInput({ kind: 'transformer', paths, template: InputTemplate }, event, { name: '', arn: '' });
  assert.deepEqual(JSON.parse(posted), { text });
  template.hasResourceProperties('AWS::Events::ApiDestination', { InvocationEndpoint: { Ref: 'ChatWebhook' } });
  template.hasParameter('ChatWebhook', { NoEcho: true });
  template.resourceCountIs('Custom::EverswarmDeployment', 1);
  const outputs = Object.keys(template.findOutputs('*'));
  for (const name of ['Status', 'ReconcileNow', 'ManagerShell', 'Docker']) assert.ok(outputs.includes(name), name);
});
