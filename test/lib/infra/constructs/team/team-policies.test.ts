import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CreateGroupCommand, CreateUserCommand, PutUserPolicyCommand } from '@aws-sdk/client-iam';
import { Stack } from 'aws-cdk-lib';
import { Template } from 'aws-cdk-lib/assertions';
import { Group, User } from 'aws-cdk-lib/aws-iam';
import { provision } from '../../../../../lab/cloudformation/provision.ts';
import { updateStack } from '../../../../../lab/cloudformation/update-stack.ts';
import { IAM_QUOTAS, policySize } from '../../../../../lab/region/iam/quotas.ts';
import { SelfHealingSwarm } from '../../../../../lib/infra/constructs/self-healing-swarm.ts';
import { createStage } from '../../../../lab/cloudformation/support/stage.ts';
import { iamPart } from '../policies/iam-part.ts';
import { declared, testApp } from '../synth.ts';

const [CLUSTER, STACK, REGION] = ['c'.repeat(30), 'S'.repeat(128), 'ap-southeast-2'];
const spec = declared(`cluster: ${CLUSTER}
network: { cidr: 10.42.0.0/16 }
ingress: {}
notify: { email: [ops@example.com] }
roles: { shop: {} }
volumes: { backup: { lock: 5d, copyTo: ap-northeast-1 } }
groups:
  managers:
    flavor: swarm-manager
    allocation: { logicalIds: [10.42.0.10] }
    ami: { parameter: /${'p'.repeat(900)}, docker: install }
`);

test('the policies fit IAM with the longest names, also for users and groups, and keep their ARNs', async (t) => {
  const app = testApp({ '@aws-cdk/aws-iam:minimizePolicies': false });
  const [own, other] = [new Stack(app, STACK), new Stack(app, 'People')];
  const swarm = new SelfHealingSwarm(own, 'Swarm', { spec });
  const [ada, ops] = [User.fromUserName(own, 'Ada', 'ada'), Group.fromGroupName(own, 'Ops', 'ops')];
  for (const person of [ada, ops, new User(other, 'Bo'), new Group(other, 'Devs')]) {
    for (const grant of [swarm.grantView, swarm.grantDeploy, swarm.grantOperate, swarm.grantDeleteVolumes]) {
      grant.call(swarm, person).assertSuccess();
    }
  }
  const all = Object.entries(iamPart(Template.fromStack(own).toJSON(), STACK, REGION));
  const Resources = Object.fromEntries(all.filter(([id]) => id.startsWith('SwarmPolicies')));
  Template.fromStack(other).resourceCountIs('AWS::IAM::ManagedPolicy', 5);
  assert.deepEqual(own.dependencies, []);

  const { clients, options } = createStage();
  await clients.iam.send(new CreateUserCommand({ UserName: 'ada' }));
  await clients.iam.send(new CreateGroupCommand({ GroupName: 'ops' }));
  const stack = await provision(options({ Resources }, { stackName: STACK }));
  const next = JSON.parse(JSON.stringify(Resources).replace(/-session-\w{12}/g, '-session-0123456789ab'));
  assert.notDeepEqual(next, Resources);
  const updated = await updateStack({ ...options({ Resources: next }, { stackName: STACK }), stack });
  for (const name of ['view', 'deploy', 'operate']) {
    const arn = `arn:aws:iam::123456789012:policy/everswarm-${CLUSTER}-${REGION}-${name}`;
    const find = ({ resources }: typeof stack) => resources.find(({ identity }) => identity?.physicalId === arn);
    assert.ok(find(stack));
    const { Users, Groups, PolicyDocument } = Object(find(updated)?.properties);
    assert.deepEqual([Users, Groups], [['ada'], ['ops']]);
    const inline = { UserName: 'ada', PolicyName: name, PolicyDocument: JSON.stringify(PolicyDocument) };
    await assert.rejects(clients.iam.send(new PutUserPolicyCommand(inline)), /size of 2048 bytes exceeded/);
    const size = policySize(inline.PolicyDocument.replaceAll('arn:aws:', 'arn:aws-us-gov:'));
    t.diagnostic(`${name}: ${size} characters`);
    assert.ok(size <= IAM_QUOTAS.managedCharacters, `${name} has ${size} characters in GovCloud`);
  }
});

test('the policy operate may tag disks, and fits IAM with the longest usual names', async () => {
  const name = `everswarm-${CLUSTER}`;
  const stack = new Stack(testApp(), name);
  new SelfHealingSwarm(stack, 'Swarm', { spec });
  const all = Object.entries(iamPart(Template.fromStack(stack).toJSON(), name, REGION));
  const Resources = Object.fromEntries(all.filter(([id]) => id.startsWith('SwarmPoliciesOperate')));
  const { resources } = await provision(createStage().options({ Resources }, { stackName: name }));
  const document = JSON.stringify(Object(resources[0]?.properties).PolicyDocument);
  assert.match(document, /everswarm:last-use/);
  const size = policySize(document.replaceAll('arn:aws:', 'arn:aws-us-gov:'));
  assert.ok(size <= IAM_QUOTAS.managedCharacters, `${size} characters`);
});
