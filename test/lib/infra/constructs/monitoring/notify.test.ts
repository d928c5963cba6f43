import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Match, Template } from 'aws-cdk-lib/assertions';
import { AccountRootPrincipal, Role } from 'aws-cdk-lib/aws-iam';
import { declared, stackOf, templateOf } from '../synth.ts';

describe('a stack with `notify`', () => {
  const stack = stackOf({ spec: { ...declared(), notify: { email: ['ops@example.com'], chat: 'team-chat' } } });
  stack.swarm.grantOperate(new Role(stack, 'Operator', { assumedBy: new AccountRootPrincipal() }));
  const template = Template.fromStack(stack);

  it('encrypts the topic of an address', () => {
    const topic = { TopicName: Match.stringLikeRegexp('^everswarm-demo-mail-'), KmsMasterKeyId: 'alias/aws/sns' };
    template.resourcePropertiesCountIs('AWS::SNS::Topic', topic, 1);
  });

  it('lets only its function read the secret, and operators ask the function', () => {
    const policies = ['Role', 'Policy', 'ManagedPolicy'].flatMap((type) =>
      Object.entries(template.findResources(`AWS::IAM::${type}`)),
    );
    const having = (text: string) => policies.filter(([, one]) => JSON.stringify(one).includes(text)).map(([id]) => id);
    assert.match(having('secret:team-chat').join(), /^SwarmNotifyHandlerRole\w+$/);
    assert.match(having(':function:everswarm-demo-notify').sort().join(), /^Operator\w+,SwarmPoliciesOperate\w+$/);
  });

  it('keeps the alarms and their topic', () => {
    const actionsIn = (one: Template) =>
      Object.values(one.findResources('AWS::CloudWatch::Alarm')).map(({ Properties }) => Properties);
    const without = templateOf({ spec: { ...declared(), notify: undefined } });
    assert.deepEqual(actionsIn(template), actionsIn(without));
    assert.doesNotMatch(Object.keys(without.toJSON().Resources).join(), /Notify/);
  });
});
