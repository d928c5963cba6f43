import { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import { CloudWatchLogsClient } from '@aws-sdk/client-cloudwatch-logs';
import { DescribeInstanceTypeOfferingsCommand } from '@aws-sdk/client-ec2';
import { FreeTierClient } from '@aws-sdk/client-freetier';
import { S3Client } from '@aws-sdk/client-s3';
import { SQSClient } from '@aws-sdk/client-sqs';
import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts';
import { type AwsClients, clientOptions, createAwsClients } from '../../lib/aws/clients.ts';
import { errorMessage } from '../../lib/aws/errors.ts';
import { CliError } from '../../lib/cli/cli-error.ts';
import { EXIT } from '../../lib/cli/exit-codes.ts';
import type { MachineType } from './announcement.ts';
import { ZONES } from './cluster/spec.ts';

/** Region, credentials and endpoint come from the environment, as for the command line and the CDK. */
export interface Clients extends AwsClients {
  readonly cloudformation: CloudFormationClient;
  readonly freeTier: FreeTierClient;
  readonly logs: CloudWatchLogsClient;
  readonly s3: S3Client;
  readonly sqs: SQSClient;
  readonly sts: STSClient;
}

export function createClients(): Clients {
  return {
    ...createAwsClients(),
    cloudformation: new CloudFormationClient(),
    freeTier: new FreeTierClient({ ...clientOptions({}), maxAttempts: 1 }),
    logs: new CloudWatchLogsClient(),
    s3: new S3Client(),
    sqs: new SQSClient(),
    sts: new STSClient(),
  };
}

export interface Account {
  readonly id: string;
  readonly region: string;
  /** ARN of the user or role that runs this. */
  readonly caller: string;
}

/** @throws CliError without a Region; AWS's errors */
export async function readAccount({ sts }: Pick<Clients, 'sts'>): Promise<Account> {
  const region = await sts.config.region().catch((error: unknown) => {
    throw new CliError(EXIT.aws, `can't find the AWS Region: ${errorMessage(error)}`, 'Set --region or AWS_REGION.');
  });
  const { Account: id = '', Arn: caller = '' } = await sts.send(new GetCallerIdentityCommand());
  return { id, region, caller };
}

/** @throws CliError for the account's root user */
export function refuseRoot({ caller }: Account): void {
  if (!caller.endsWith(':root')) return;
  const found = "the run assumes roles, which AWS doesn't allow the account's root user";
  throw new CliError(EXIT.failed, found, 'Sign in as an IAM user or a role with the rights of an administrator.');
}

/** The first zones that offer the instance type. @throws CliError if there are too few */
export async function findZones({ ec2 }: Pick<Clients, 'ec2'>, type: MachineType): Promise<readonly string[]> {
  const { InstanceTypeOfferings = [] } = await ec2.send(
    new DescribeInstanceTypeOfferingsCommand({
      LocationType: 'availability-zone',
      Filters: [{ Name: 'instance-type', Values: [type] }],
    }),
  );
  const zones = InstanceTypeOfferings.flatMap(({ Location }) => Location ?? []).toSorted();
  if (zones.length >= ZONES) return zones.slice(0, ZONES);
  const problem = `${zones.length} zones of this Region offer ${type}, but the cluster needs ${ZONES}`;
  throw new CliError(EXIT.failed, problem, 'Choose another Region with --region.');
}
