import { CloudFormationClient } from '@aws-sdk/client-cloudformation';
import { CloudWatchLogsClient } from '@aws-sdk/client-cloudwatch-logs';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { EC2Client, type EC2ClientConfig } from '@aws-sdk/client-ec2';
import { ECRClient } from '@aws-sdk/client-ecr';
import { Route53Client } from '@aws-sdk/client-route-53';
import { S3Client } from '@aws-sdk/client-s3';
import { SecretsManagerClient } from '@aws-sdk/client-secrets-manager';
import { SSMClient } from '@aws-sdk/client-ssm';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import type { Clock } from '../../base/clock.ts';
import { TAG } from '../../base/names.ts';
import type { Timestamp } from '../../base/time.ts';
import type { BilledUnits } from '../../spec/cost/stored-items.ts';
import { tagOf } from '../calls/aws-fields.ts';

export type LeftoverKind =
  | 'disk'
  | 'volume'
  | 'snapshot'
  | 'address'
  | 'bucket'
  | 'repository'
  | 'secret'
  | 'table'
  | 'table backup'
  | 'DNS record'
  | 'log group';

/** Something in AWS that has outlived its cluster. */
export type Leftover = {
  readonly kind: LeftoverKind;
  /** The resource's ID or name in AWS. */
  readonly id: string;
  /** What the resource holds, in a few words. */
  readonly what: string;
  readonly bytes?: number | undefined;
  readonly billed: readonly BilledUnits[];
  /** When the resource's lock expires. @default it has no lock */
  readonly lockedUntil?: Timestamp | undefined;
  /** For a copy, the Region of the cluster that it was copied from. @default the resource is no copy */
  readonly copiedFrom?: string | undefined;
  /** True for a snapshot of the hourly schedule. @default false */
  readonly isHourlyBackup?: boolean;
} & LeftoverRemovalOrReason;

/** Either the function that deletes a leftover, or the reason why it stays. */
export type LeftoverRemovalOrReason =
  | { /** @throws AWS's errors */ remove(): Promise<unknown>; readonly stays?: undefined }
  | { readonly stays: string; readonly remove?: undefined };

/** The AWS clients for one Region of an account. */
export type RegionAccess = ReturnType<typeof createRegionAccess>;

export type RegionOptions = Pick<EC2ClientConfig, 'credentials' | 'endpoint' | 'profile' | 'maxAttempts'> & {
  readonly region: string;
  readonly requestHandler: NonNullable<EC2ClientConfig['requestHandler']>;
};

export function createRegionAccess(options: RegionOptions, clock: Clock) {
  return {
    options,
    region: options.region,
    clock,
    cloudformation: new CloudFormationClient(options),
    dynamo: DynamoDBDocumentClient.from(new DynamoDBClient(options)),
    ec2: new EC2Client(options),
    ecr: new ECRClient(options),
    logs: new CloudWatchLogsClient(options),
    route53: new Route53Client(options),
    s3: new S3Client(options),
    secrets: new SecretsManagerClient(options),
    ssm: new SSMClient(options),
  };
}

/** The Region from which a backup or a secret was copied; `undefined`: it is no copy. */
export function copySourceRegionOf({ region }: RegionAccess, tags: Parameters<typeof tagOf>[0]): string | undefined {
  const origin = tagOf(tags, TAG.region);
  return origin === region ? undefined : origin;
}

/** Reads all pages of a paginated call, and returns their items as one list. */
export async function collectPages<Page, Item>(
  pages: AsyncIterable<Page>,
  itemsOf: (page: Page) => readonly Item[] | undefined,
): Promise<Item[]> {
  const items: Item[] = [];
  for await (const page of pages) items.push(...(itemsOf(page) ?? []));
  return items;
}
