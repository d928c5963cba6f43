import { App, CfnOutput, Duration } from 'aws-cdk-lib';
import * as ec2 from 'aws-cdk-lib/aws-ec2';
import * as events from 'aws-cdk-lib/aws-events';
import * as targets from 'aws-cdk-lib/aws-events-targets';
import * as iam from 'aws-cdk-lib/aws-iam';
import * as sqs from 'aws-cdk-lib/aws-sqs';
import { z } from 'zod';
import { SwarmStack } from '../../../lib/infra/constructs/swarm-stack.ts';
import { smallCluster } from './spec.ts';

/** The CDK app of `npm run verify:aws`: a small cluster, a role for each policy, and what the trial machines need. */
const app = new App();
const context = (name: string): string => z.string().parse(app.node.tryGetContext(name));
const stack = new SwarmStack(app, {
  spec: smallCluster(context('cluster'), context('instanceType'), context('generation')),
  ebsKeys: z.string().optional().parse(app.node.tryGetContext('ebsKeys'))?.split(',') ?? [],
  availabilityZones: context('zones').split(','),
});
const { swarm } = stack;

for (const [name, policy] of Object.entries({ Deployer: swarm.policies.deploy, Operator: swarm.policies.operate })) {
  const role = new iam.Role(stack, name, { assumedBy: new iam.AccountRootPrincipal(), managedPolicies: [policy] });
  new CfnOutput(stack, `${name}Arn`, { value: role.roleArn });
}

// The controller ignores the trial machines, because their instance profile is not the cluster's.
const profile = new iam.CfnInstanceProfile(stack, 'TrialProfile', { roles: [swarm.roleOf('swarm-worker').roleName] });
const group = new ec2.SecurityGroup(stack, 'TrialGroup', { vpc: swarm.vpc, description: 'Trial machines: no way in' });
const queue = new sqs.Queue(stack, 'TrialEvents', { retentionPeriod: Duration.hours(1) });
new events.Rule(stack, 'TrialRule', {
  eventPattern: { source: ['aws.ec2'], detailType: ['EC2 Instance State-change Notification'] },
  targets: [new targets.SqsQueue(queue)],
});
new CfnOutput(stack, 'TrialProfileArn', { value: profile.attrArn });
new CfnOutput(stack, 'TrialSecurityGroupId', { value: group.securityGroupId });
new CfnOutput(stack, 'TrialQueueUrl', { value: queue.queueUrl });
