import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Match } from 'aws-cdk-lib/assertions';
import { covers, OWN_PROFILE, statementsOf } from '../policy.ts';
import { declared, templateOf } from '../synth.ts';

const RESOURCE = 'Custom::EverswarmDeployment';
const template = templateOf();
const PARAMETERS = `arn:\${AWS::Partition}:ssm:\${AWS::Region}:\${AWS::AccountId}:parameter`;

test('the function answers CloudFormation itself, and knows the table and the reconciler', () => {
  template.hasResourceProperties(RESOURCE, {
    ServiceToken: { 'Fn::GetAtt': [Match.stringLikeRegexp('^SwarmDeploymentHandlerFunction'), 'Arn'] },
  });
  template.hasResourceProperties('AWS::Lambda::Function', {
    Timeout: 900,
    Environment: {
      Variables: Match.objectLike({
        EVERSWARM_CLUSTER: 'demo',
        EVERSWARM_TABLE: { Ref: Match.stringLikeRegexp('^SwarmStoreTable') },
        EVERSWARM_RECONCILE_FUNCTION: { Ref: Match.stringLikeRegexp('^SwarmControllerReconcileFunction') },
      }),
    },
  });
});

test('the resource contains the spec as text, and the deployed launch templates and subnets', () => {
  const [resource] = Object.values(template.findResources(RESOURCE));
  const { Cluster, Spec, Deployment } = resource?.['Properties'] ?? {};
  assert.equal(Cluster, 'demo');
  assert.deepEqual(JSON.parse(Spec), declared());
  assert.deepEqual(Object.keys(Deployment.launchTemplates), ['managers', 'workers']);
  for (const { id, version } of Object.values<{ id: { Ref: string }; version: unknown }>(Deployment.launchTemplates)) {
    assert.deepEqual(version, { 'Fn::GetAtt': [id.Ref, 'LatestVersionNumber'] });
  }
  assert.deepEqual(
    Deployment.subnets.map((subnet: { cidr: string }) => subnet.cidr),
    ['10.42.0.0/24', '10.42.1.0/24', '10.42.2.0/24'],
  );
});

/** Resources that only monitor: no machine and no function needs them. */
const MONITORING = /^AWS::(CloudWatch|SNS)::/;

test('the resource is created last and deleted first, except for monitoring', () => {
  const [resource] = Object.values(template.findResources(RESOURCE));
  const needed: unknown[] = resource?.['DependsOn'];
  const others = Object.entries<{ Type: string }>(template.toJSON()['Resources'])
    .filter(([, { Type }]) => Type !== RESOURCE && !MONITORING.test(Type))
    .map(([id]) => id);
  assert.deepEqual(
    others.filter((id) => !needed.includes(id)),
    [],
  );
});

test('CloudFormation doesn’t wait an hour for a function that can’t answer', () => {
  template.hasResourceProperties(RESOURCE, { ServiceTimeout: '2100' });
});

test('the function can find images, wake the reconciler, and terminate only machines of the cluster', () => {
  const statements = statementsOf(template, 'SwarmDeploymentHandlerRole');
  const actionsOf = (sid: string) => statements.find((statement) => statement.sid === sid);
  assert.deepEqual(actionsOf('FindImages')?.resources, [
    `arn:\${AWS::Partition}:ssm:\${AWS::Region}::parameter/aws/service/*`,
  ]);
  assert.match(String(actionsOf('Wake')?.resources), /^\$\{SwarmControllerReconcileFunction\w+\.Arn\}$/);
  assert.deepEqual(actionsOf('Own')?.actions.toSorted(), ['ec2:GetConsoleOutput', 'ec2:TerminateInstances']);
  assert.deepEqual(actionsOf('Own')?.conditions, OWN_PROFILE);
  const elsewhere = statements.filter((statement) => statement.resources.includes('*'));
  for (const action of elsewhere.flatMap((statement) => statement.actions)) assert.match(action, /^ec2:Describe/);
});

test('the function can read only the image parameters that the spec names', () => {
  const spec = declared(`
cluster: demo
network: { cidr: 10.42.0.0/16 }
groups:
  managers:
    flavor: swarm-manager
    allocation: { logicalIds: [10.42.0.10, 10.42.1.10, 10.42.2.10] }
    ami: { parameter: /golden/ami, docker: preinstalled }
`);
  const statements = statementsOf(templateOf({ spec }), 'SwarmDeploymentHandlerRole');
  const readable = (name: string) =>
    statements.some((statement) => covers(statement, 'ssm:GetParameter', `${PARAMETERS}/${name}`));
  assert.deepEqual([readable('golden/ami'), readable('golden/password')], [true, false]);
});
