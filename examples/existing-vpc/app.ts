import { readFileSync } from 'node:fs';
import { App, Stack } from 'aws-cdk-lib';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import { addOutputs, parseSpec, SelfHealingSwarm } from 'everswarm';

// The CDK can look up a VPC only in an account and Region that it knows. These are the ones of your credentials.
const { CDK_DEFAULT_ACCOUNT: account = '', CDK_DEFAULT_REGION: region = '' } = process.env;
const stack = new Stack(new App(), 'Shop', { env: { account, region }, suppressTemplateIndentation: true });

const vpc = Vpc.fromLookup(stack, 'Vpc', { isDefault: true }); // or { vpcId: 'vpc-…' }
const swarm = new SelfHealingSwarm(stack, 'Swarm', { spec: parseSpec(readFileSync('swarm.yaml', 'utf8')), vpc });
addOutputs(stack, swarm);
