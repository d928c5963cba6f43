/**
 * The part `aws` holds the calls to AWS that the other parts share. They begin with the clients in this file.
 *
 * Read on in `store/store.ts` for the cluster's table, and in `ssm/run-command.ts` for commands to machines. `errors.ts`
 * says what an error of AWS means, and `boot/boot.ts` renders the script with which a machine boots.
 */

import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { EC2Client, type EC2ClientConfig } from '@aws-sdk/client-ec2';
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

/** The timeouts of a client's requests, in milliseconds. */
export interface RequestTimeouts {
  readonly connectionTimeout: number;
  readonly requestTimeout: number;
  readonly throwOnRequestTimeout: true;
}

/** How the command line reaches AWS (`sign-in/`). Lambda functions set none of this, and get the SDK's defaults. */
export interface AwsOptions {
  readonly region?: string | undefined;
  readonly profile?: string | undefined;
  /** The provider that all clients share, so that a command signs in only once. */
  readonly credentials?: EC2ClientConfig['credentials'];
  /** Adds the user's proxy and trusted certificates to the settings of one client's connections. */
  readonly connect?: (timeouts: RequestTimeouts) => RequestTimeouts;
  /** Runs each call with all its attempts. `operation` is AWS's name for the call, such as `GetParameter`. */
  readonly aroundCall?: (<T>(operation: string, call: () => Promise<T>) => Promise<T>) | undefined;
}

interface ClientLimits {
  readonly maxAttempts: number;
  readonly requestHandler: RequestTimeouts;
}

/**
 * The settings for an SDK client. An empty Region counts as given, so that `--region "$UNSET"` fails instead of reaching
 * the default Region.
 */
export function clientOptions(
  { region, profile, credentials, connect }: AwsOptions,
  limits: ClientLimits = CALL_LIMITS,
) {
  return {
    maxAttempts: limits.maxAttempts,
    requestHandler: connect?.(limits.requestHandler) ?? limits.requestHandler,
    ...(region !== undefined && { region }),
    ...(profile !== undefined && { profile }),
    ...(credentials !== undefined && { credentials }),
  };
}

export function createSdkClient<Client extends { readonly middlewareStack: object }>(
  Kind: new (settings: ReturnType<typeof clientOptions>) => Client,
  options: AwsOptions,
  limits?: ClientLimits,
): Client {
  const client = new Kind(clientOptions(options, limits));
  const { aroundCall } = options;
  if (aroundCall === undefined) return client;
  // The stacks of all clients differ only in the types of their inputs and outputs, which this middleware passes on.
  (client.middlewareStack as SSMClient['middlewareStack']).add(
    (next, { commandName = '' }) =>
      (args) =>
        aroundCall(commandName.replace(/Command$/, ''), () => next(args)),
    // In this step, the request has its idempotency token already, but is signed again for each repetition.
    { step: 'build', priority: 'low', name: 'everswarmAroundCall' },
  );
  return client;
}

/** Creates the SDK clients. What `options` doesn't set comes from the environment. */
export function createAwsClients(options: AwsOptions = {}): AwsClients {
  const ec2 = createSdkClient(EC2Client, options);
  const { credentials } = ec2.config;
  return {
    ec2,
    ec2In: (region) => new EC2Client({ ...clientOptions(options), credentials, region, maxAttempts: 2 }),
    ssm: createSdkClient(SSMClient, options),
    balancer: createSdkClient(ElasticLoadBalancingV2Client, options),
    lambda: createSdkClient(LambdaClient, options),
    dynamo: DynamoDBDocumentClient.from(createSdkClient(DynamoDBClient, options)),
  };
}
