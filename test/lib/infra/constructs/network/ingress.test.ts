import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Stack } from 'aws-cdk-lib';
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions';
import * as ec2 from 'aws-cdk-lib/aws-ec2';
import { ListenerAction } from 'aws-cdk-lib/aws-elasticloadbalancingv2';
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam';
import { NetworkChoiceError } from '../../../../../lib/infra/constructs/network/network.ts';
import { SelfHealingSwarm } from '../../../../../lib/infra/constructs/self-healing-swarm.ts';
import type { SelfHealingSwarmProps } from '../../../../../lib/infra/constructs/self-healing-swarm-props.ts';
import { covers, statementsOf } from '../policy.ts';
import { declared, stackOf, templateOf, testApp } from '../synth.ts';

const PLAIN = `
cluster: demo
network: { cidr: 10.42.2.0/23, zones: 2, subnetMask: 24 }
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.2.10, 10.42.3.10, 10.42.3.11] } }
`;
const SPEC = declared(`${PLAIN}ingress: {}`);
const template = templateOf({ spec: SPEC });
const BALANCER = 'AWS::ElasticLoadBalancingV2::LoadBalancer';
const local = (rest: string) =>
  `arn:\${AWS::Partition}:elasticloadbalancing:\${AWS::Region}:\${AWS::AccountId}:${rest}`;

/** The machines are in the private subnets. */
function inOwnVpc(choices: Partial<SelfHealingSwarmProps> = {}): Template {
  const stack = new Stack(testApp(), 'Shop', { env: { account: '111122223333', region: 'eu-west-1' } });
  const vpc = new ec2.Vpc(stack, 'Vpc', {
    ipAddresses: ec2.IpAddresses.cidr('10.42.0.0/16'),
    availabilityZones: ['eu-west-1a', 'eu-west-1b'],
    subnetConfiguration: [
      { name: 'Public', subnetType: ec2.SubnetType.PUBLIC, cidrMask: 24 },
      { name: 'Private', subnetType: ec2.SubnetType.PRIVATE_WITH_EGRESS, cidrMask: 24 },
    ],
  });
  new SelfHealingSwarm(stack, 'Swarm', { spec: SPEC, vpc, ...choices });
  return Template.fromStack(stack);
}

test('a spec without `ingress` has no load balancer, and no right to read one', () => {
  const { Resources, Outputs } = templateOf({ spec: declared(PLAIN) }).toJSON();
  assert.doesNotMatch(JSON.stringify([Resources, Outputs]), /elasticloadbalancing/i);
});

test('the load balancer answers everybody on port 80, with 404 until a service has an address', () => {
  template.hasResourceProperties(BALANCER, { Scheme: 'internet-facing', Type: 'application' });
  template.hasResourceProperties('AWS::ElasticLoadBalancingV2::Listener', {
    Port: 80,
    Protocol: 'HTTP',
    DefaultActions: [{ Type: 'fixed-response', FixedResponseConfig: { StatusCode: '404', ContentType: 'text/plain' } }],
  });
  template.hasResourceProperties('AWS::EC2::SecurityGroup', {
    SecurityGroupIngress: [Match.objectLike({ CidrIp: '0.0.0.0/0', FromPort: 80, ToPort: 80 })],
  });
  assert.match(JSON.stringify(template.findOutputs('Address')), /http:\/\/.*DNSName/);
});

test('the load balancer reaches the managers on every port but those of SSH, Docker and Swarm', () => {
  const rules = Object.values(template.findResources('AWS::EC2::SecurityGroupIngress'))
    .map((rule) => rule['Properties'])
    .filter(({ SourceSecurityGroupId: source }) => JSON.stringify(source).includes('SwarmIngress'));
  const isOpen = (port: number) => rules.some(({ FromPort, ToPort }) => FromPort <= port && port <= ToPort);
  const closed = Array.from({ length: 65_535 }, (_, index) => index + 1).filter((port) => !isOpen(port));
  assert.deepEqual(closed, [22, 2375, 2376, 2377, 7946]);
  for (const { GroupId, IpProtocol } of rules) {
    assert.match(JSON.stringify(GroupId), /SwarmNetworkManagers/);
    assert.equal(IpProtocol, 'tcp');
  }
});

test('in private subnets, only the VPC reaches the load balancer, unless it gets public ones', () => {
  inOwnVpc().hasResourceProperties(BALANCER, {
    Scheme: 'internal',
    Subnets: [1, 2].map((zone) => ({ Ref: Match.stringLikeRegexp(`^VpcPrivateSubnet${zone}`) })),
  });
  const ingressSubnets = { subnetType: ec2.SubnetType.PUBLIC };
  const open = inOwnVpc({ ingressSubnets });
  open.hasResourceProperties(BALANCER, {
    Scheme: 'internet-facing',
    Subnets: [1, 2].map((zone) => ({ Ref: Match.stringLikeRegexp(`^VpcPublicSubnet${zone}`) })),
  });
  open.hasResourceProperties('Custom::EverswarmDeployment', { Deployment: { ingress: { isInternal: false } } });
});

test('private subnets and a single one are refused for the load balancer', () => {
  const cases: [ec2.SubnetSelection, RegExp][] = [
    [{ subnetType: ec2.SubnetType.PRIVATE_WITH_EGRESS }, /contains private subnets.*SubnetType\.PUBLIC/],
    [{ subnetType: ec2.SubnetType.PUBLIC, availabilityZones: ['eu-west-1a'] }, /selects 1 subnets.*at least two/],
  ];
  for (const [ingressSubnets, message] of cases) {
    assert.throws(
      () => inOwnVpc({ ingressSubnets }),
      (error) => error instanceof NetworkChoiceError && message.test(error.message),
    );
  }
});

const warningsIn = (stack: Stack) =>
  Annotations.fromStack(stack)
    .findWarning('*', Match.stringLikeRegexp('load balancer'))
    .map(({ entry }) => String(entry.data));

test('subnets without the zone of a manager get a warning', () => {
  const spec = declared(`
cluster: demo
network: { cidr: 10.42.0.0/22 }
ingress: {}
groups:
  managers: { flavor: swarm-manager, allocation: { logicalIds: [10.42.0.10, 10.42.1.10, 10.42.2.10] } }
`);
  const stack = new Stack(testApp(), 'Shop', { env: { account: '111122223333', region: 'eu-west-1' } });
  const availabilityZones = ['eu-west-1a', 'eu-west-1b', 'eu-west-1c'];
  const subnetConfiguration = [{ name: 'Public', subnetType: ec2.SubnetType.PUBLIC, cidrMask: 24 }];
  const ipAddresses = ec2.IpAddresses.cidr('10.42.0.0/16');
  const vpc = new ec2.Vpc(stack, 'Vpc', { ipAddresses, availabilityZones, subnetConfiguration });
  new SelfHealingSwarm(stack, 'Swarm', { spec, vpc, ingressSubnets: { subnets: vpc.publicSubnets.slice(0, 2) } });
  assert.match(
    warningsIn(stack).join(),
    /^ingressSubnets has subnets only in .* no requests to 10\.42\.2\.10\. Select/,
  );
});

test('subnets that are too small for a load balancer get a warning', () => {
  const small = PLAIN.replace('subnetMask: 24', 'subnetMask: 28').replace(/\[10.*\]/, '[10.42.2.10]');
  assert.match(warningsIn(stackOf({ spec: declared(`${small}ingress: {}`) })).join(), /^network\.subnetMask is 28\./);
});

test('the controller creates rules only on its listener, and changes only what has its tag', () => {
  const allowing = (action: string, resource: string) =>
    statementsOf(template, 'SwarmControllerReconcileRole').filter((one) =>
      covers(one, `elasticloadbalancing:${action}`, resource),
    );
  const listener = Object.keys(template.findResources('AWS::ElasticLoadBalancingV2::Listener'))[0];
  const balancer = Object.keys(template.findResources(BALANCER))[0];
  const [group, rule] = [
    local('targetgroup/everswarm-0a1b/1'),
    local(`listener-rule/\${${balancer}.LoadBalancerFullName}/1/2`),
  ];
  const requested = { StringEquals: { 'aws:RequestTag/everswarm:cluster': 'demo' } };
  const owned = { StringEquals: { 'aws:ResourceTag/everswarm:cluster': 'demo' } };
  for (const [action, resource, conditions] of [
    ['CreateRule', `\${${listener}}`, requested],
    ['CreateTargetGroup', group, requested],
    ['RegisterTargets', group, owned],
    ['DeregisterTargets', group, owned],
    ['DeleteTargetGroup', group, owned],
    ['ModifyRule', rule, owned],
    ['SetRulePriorities', rule, undefined],
    ['DeleteRule', rule, owned],
  ] as const) {
    assert.deepEqual(
      allowing(action, resource).map((one) => one.conditions),
      [conditions],
      action,
    );
  }
  assert.deepEqual(allowing('CreateRule', local('listener/app/other/1/2')), []);
  for (const action of ['DeleteRule', 'SetRulePriorities']) {
    assert.deepEqual(allowing(action, local('listener-rule/app/other/1/2/3')), [], action);
  }
  assert.deepEqual(allowing('DeleteTargetGroup', local('targetgroup/other/1')), []);
  for (const action of ['DeleteLoadBalancer', 'ModifyListener', 'RemoveTags']) {
    assert.deepEqual(allowing(action, '*'), [], action);
  }
  for (const resource of [group, rule, `\${${listener}}`]) {
    assert.deepEqual(
      allowing('AddTags', resource).map(({ conditions }) => conditions),
      [{ StringEquals: { 'elasticloadbalancing:CreateAction': ['CreateRule', 'CreateTargetGroup'] } }],
    );
  }
});

test('an update without `ingress` removes the policies last, so that the deployment can remove the addresses', () => {
  // CloudFormation deletes what is no longer in the template after all updates. A changed role would lose them before.
  for (const { Properties } of Object.values(template.findResources('AWS::IAM::Role'))) {
    assert.doesNotMatch(JSON.stringify(Properties), /SwarmIngress/);
  }
  const needed = Object.values(template.findResources('Custom::EverswarmDeployment'))[0]?.['DependsOn'];
  for (const type of [BALANCER, 'AWS::ElasticLoadBalancingV2::Listener', 'AWS::IAM::ManagedPolicy']) {
    for (const id of Object.keys(template.findResources(type))) assert.ok(needed.includes(id), id);
  }
});

test('operators, deployers and the dashboard see the addresses, and a deployer may wake the controller', () => {
  const stack = new Stack(testApp(), 'Test');
  const swarm = new SelfHealingSwarm(stack, 'Swarm', { spec: SPEC });
  swarm.grantOperate(new Role(stack, 'Operator', { assumedBy: new AccountRootPrincipal() }));
  swarm.grantDeploy(new Role(stack, 'Deployer', { assumedBy: new AccountRootPrincipal() }));
  const made = Template.fromStack(stack);
  const actionsOf = (role: string) => statementsOf(made, role).flatMap(({ actions }) => actions);
  for (const role of ['Operator', 'Deployer', 'SwarmConsoleLookRole', 'SwarmConsoleOrdersRole']) {
    assert.deepEqual(
      actionsOf(role)
        .filter((action) => action.startsWith('elasticloadbalancing:'))
        .map((action) => action.split(':')[1]),
      ['DescribeRules', 'DescribeTags', 'DescribeTargetGroups', 'DescribeTargetHealth'],
      role,
    );
  }
  assert.ok(actionsOf('Deployer').includes('lambda:InvokeFunction'));
});

test('the controller learns the ports of listeners that the user adds, because a site may redirect to them', () => {
  const stack = new Stack(testApp(), 'Shop');
  const { ingress } = new SelfHealingSwarm(stack, 'Swarm', { spec: SPEC });
  ingress?.balancer.addListener('Admin', { port: 8080, defaultAction: ListenerAction.fixedResponse(200) });
  const withPorts = (otherPorts: unknown) => ({ Deployment: { ingress: { otherPorts } } });
  Template.fromStack(stack).hasResourceProperties('Custom::EverswarmDeployment', withPorts(['8080']));
  template.hasResourceProperties('Custom::EverswarmDeployment', withPorts(Match.absent()));
});
