/**
 * The part `aws` holds the calls to AWS that the other parts share. They begin with the clients in this file.
 *
 * Read on in `store/store.ts` for the cluster's table, and in `ssm/run-command.ts` for commands to machines. `errors.ts`
 * says what an error of AWS means, and `boot/boot.ts` renders the script with which a machine boots.
 */

import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { EC2Client } from '@aws-sdk/client-ec2';
import { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import { LambdaClient } from '@aws-sdk/client-lambda';
import { SSMClient } from '@aws-sdk/client-ssm';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { CALL_LIMITS } from './calls/call-limits.ts';

export interface AwsClients {
  readonly ec2: EC2Client;
  /** Creates an EC2 client for another Region. It gives up sooner, because no repair depends on it. */
  readonly ec2In: (region: string) => EC2Client;
  readonly ssm: SSMClient;
  readonly balancer: ElasticLoadBalancingV2Client;
  readonly lambda: LambdaClient;
  readonly dynamo: DynamoDBDocumentClient;
}

/** The command line's `--region` and `--profile`. What is `undefined` comes from the environment or `~/.aws/config`. */
export interface AwsOptions {
  readonly region?: string | undefined;
  readonly profile?: string | undefined;
}

/**
 * The Region and the profile for an SDK client. An empty text counts as given, so that `--region "$UNSET"` fails instead
 * of reaching the default Region.
 */
export function clientOptions({ region, profile }: AwsOptions): { region?: string; profile?: string } {
  return { ...(region !== undefined && { region }), ...(profile !== undefined && { profile }) };
}

/** Creates the SDK clients. Region, credentials and endpoint come from the environment. */
export function createAwsClients(awsOptions: AwsOptions = {}): AwsClients {
  const options = { ...CALL_LIMITS, ...clientOptions(awsOptions) };
  const ec2 = new EC2Client(options);
  // All EC2 clients share their credentials, so that a profile with MFA asks for its code only once.
  const { credentials } = ec2.config;
  return {
    ec2,
    ec2In: (region) => new EC2Client({ ...options, credentials, region, maxAttempts: 2 }),
    ssm: new SSMClient(options),
    balancer: new ElasticLoadBalancingV2Client(options),
    lambda: new LambdaClient(options),
    dynamo: DynamoDBDocumentClient.from(new DynamoDBClient(options)),
  };
}
