import { readFileSync } from 'node:fs';
import { App, CfnOutput, Stack } from 'aws-cdk-lib';
import { InstanceClass, InstanceSize, InstanceType } from 'aws-cdk-lib/aws-ec2';
import {
  Credentials,
  DatabaseInstance,
  DatabaseInstanceEngine,
  DatabaseSecret,
  PostgresEngineVersion,
} from 'aws-cdk-lib/aws-rds';
import { addOutputs, parseSpec, SelfHealingSwarm } from 'everswarm';

const stack = new Stack(new App(), 'Shop', { suppressTemplateIndentation: true });
const swarm = new SelfHealingSwarm(stack, 'Swarm', { spec: parseSpec(readFileSync('swarm.yaml', 'utf8')) });
addOutputs(stack, swarm);

// Secrets Manager generates the password, so the template doesn't contain it.
const login = new DatabaseSecret(stack, 'Login', { username: 'shop' });
const database = new DatabaseInstance(stack, 'Database', {
  engine: DatabaseInstanceEngine.postgres({ version: PostgresEngineVersion.VER_17 }),
  instanceType: InstanceType.of(InstanceClass.T4G, InstanceSize.MICRO),
  allocatedStorage: 20,
  databaseName: 'shop',
  credentials: Credentials.fromSecret(login),
  storageEncrypted: true,
  vpc: swarm.vpc,
  vpcSubnets: { subnets: [...swarm.subnets] },
  publiclyAccessible: false,
});
database.connections.allowDefaultPortFrom(swarm, 'From the machines of the Swarm');

new CfnOutput(stack, 'Deploy', {
  description: 'Deploys compose.yaml, and passes the login of the database to its services',
  value: [
    `DATABASE="$(aws secretsmanager get-secret-value --region ${stack.region} --secret-id ${login.secretArn}`,
    '--query SecretString --output text)" npx --no everswarm deploy shop',
  ].join(' '),
});
