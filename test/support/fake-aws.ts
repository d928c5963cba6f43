import {
  CloudFormationClient,
  type ServiceInputTypes as CloudFormationInput,
  type ServiceOutputTypes as CloudFormationOutput,
} from '@aws-sdk/client-cloudformation';
import {
  DynamoDBClient,
  type ServiceInputTypes as DynamoInput,
  type ServiceOutputTypes as DynamoOutput,
} from '@aws-sdk/client-dynamodb';
import {
  EC2Client,
  type ServiceInputTypes as Ec2Input,
  type ServiceOutputTypes as Ec2Output,
} from '@aws-sdk/client-ec2';
import {
  type ServiceInputTypes as BalancerInput,
  type ServiceOutputTypes as BalancerOutput,
  ElasticLoadBalancingV2Client,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import {
  LambdaClient,
  type ServiceInputTypes as LambdaInput,
  type ServiceOutputTypes as LambdaOutput,
} from '@aws-sdk/client-lambda';
import {
  SSMClient,
  type ServiceInputTypes as SsmInput,
  type ServiceOutputTypes as SsmOutput,
} from '@aws-sdk/client-ssm';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';

/** Answers a command by its name, e.g. `DescribeInstancesCommand`. */
export type Respond<Input, Output> = (command: string, input: Input) => Output;

const OPTIONS = { region: 'us-east-1', credentials: { accessKeyId: 'test', secretAccessKey: 'test' } };
const AT_ONCE = { step: 'initialize', name: 'fake', priority: 'high' } as const;

/** Real SDK clients whose calls end before serialisation: no network, no retries. */
export function fakeEc2(respond: Respond<Ec2Input, Ec2Output>, region = OPTIONS.region): EC2Client {
  const client = new EC2Client({ ...OPTIONS, region });
  client.middlewareStack.add(
    (_, context) => async (args) => ({ output: respond(String(context['commandName']), args.input), response: {} }),
    AT_ONCE,
  );
  return client;
}

/** EC2 in a Region in which the account has nothing. */
export function emptyEc2In(region: string): EC2Client {
  return fakeEc2(() => ({ $metadata: {} }), region);
}

export function fakeCloudFormation(respond: Respond<CloudFormationInput, CloudFormationOutput>): CloudFormationClient {
  const client = new CloudFormationClient(OPTIONS);
  client.middlewareStack.add(
    (_, context) => async (args) => ({ output: respond(String(context['commandName']), args.input), response: {} }),
    AT_ONCE,
  );
  return client;
}

export function fakeDynamo(respond: Respond<DynamoInput, DynamoOutput>): DynamoDBDocumentClient {
  const client = new DynamoDBClient(OPTIONS);
  client.middlewareStack.add(
    (_, context) => async (args) => ({ output: respond(String(context['commandName']), args.input), response: {} }),
    AT_ONCE,
  );
  return DynamoDBDocumentClient.from(client);
}

export function fakeBalancer(respond: Respond<BalancerInput, BalancerOutput>): ElasticLoadBalancingV2Client {
  const client = new ElasticLoadBalancingV2Client(OPTIONS);
  client.middlewareStack.add(
    (_, context) => async (args) => ({ output: respond(String(context['commandName']), args.input), response: {} }),
    AT_ONCE,
  );
  return client;
}

export function fakeSsm(respond: Respond<SsmInput, SsmOutput>): SSMClient {
  const client = new SSMClient(OPTIONS);
  client.middlewareStack.add(
    (_, context) => async (args) => ({ output: respond(String(context['commandName']), args.input), response: {} }),
    AT_ONCE,
  );
  return client;
}

export function fakeLambda(respond: Respond<LambdaInput, LambdaOutput>): LambdaClient {
  const client = new LambdaClient(OPTIONS);
  client.middlewareStack.add(
    (_, context) => async (args) => ({ output: respond(String(context['commandName']), args.input), response: {} }),
    AT_ONCE,
  );
  return client;
}

/** An error as the SDK throws it. */
export function awsError(code: string, httpStatusCode = 400): Error {
  return Object.assign(new Error(`${code} it is`), { name: code, $metadata: { httpStatusCode } });
}
