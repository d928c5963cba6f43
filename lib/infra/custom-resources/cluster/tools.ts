import type { EC2Client } from '@aws-sdk/client-ec2';
import type { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import type { LambdaClient } from '@aws-sdk/client-lambda';
import type { SSMClient } from '@aws-sdk/client-ssm';
import type { Store } from '../../../aws/store/store.ts';
import type { Clock } from '../../../base/clock.ts';

/**
 * The AWS clients, the DynamoDB table and the clock with which the Lambda function of the cluster's custom resource
 * works.
 */
export interface DeploymentTools {
  readonly cluster: string;
  readonly store: Store;
  readonly ec2: EC2Client;
  /** Creates an EC2 client for another Region. */
  readonly ec2In: (region: string) => EC2Client;
  readonly ssm: SSMClient;
  readonly balancer: ElasticLoadBalancingV2Client;
  readonly lambda: LambdaClient;
  /** The name or ARN of the controller's Lambda function. */
  readonly reconcileFunction: string;
  readonly clock: Clock;
  /** A unique name of this Lambda invocation, under which it takes the controller's lock (lease) in DynamoDB. */
  readonly owner: string;
}

/** How long the Lambda function may work on one CloudFormation request before it must send its response. */
export interface TimeLimit {
  /** When to stop waiting, milliseconds on the monotonic clock. */
  readonly giveUpAt: number;
  /** Aborted as soon as the request has been answered, even if work is left. */
  readonly signal: AbortSignal;
}
