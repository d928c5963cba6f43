import { ACMClient } from '@aws-sdk/client-acm';
import { DescribeAddressesCommand, paginateDescribeInstances } from '@aws-sdk/client-ec2';
import { FreeTierClient, GetAccountPlanStateCommand } from '@aws-sdk/client-freetier';
import { paginateListHostedZones, Route53Client } from '@aws-sdk/client-route-53';
import { GetServiceQuotaCommand, ServiceQuotasClient } from '@aws-sdk/client-service-quotas';
import { type AwsClients, type AwsOptions, clientOptions, createAwsClients } from './clients.ts';
import type { DomainClients } from './domain-clients.ts';

/** The clients that read an account before it has a cluster. All functions here throw AWS's errors. */
export interface AccountClients extends DomainClients, Pick<AwsClients, 'ec2' | 'ssm'> {
  readonly quotas: ServiceQuotasClient;
  /** @default the account's plan is not checked */
  readonly freeTier?: FreeTierClient;
}

export function createAccountClients(awsOptions: AwsOptions): AccountClients {
  const options = clientOptions(awsOptions);
  const { ec2, ssm } = createAwsClients(awsOptions);
  const quotas = new ServiceQuotasClient(options);
  // Nothing depends on the plan, so `init` doesn't wait for retries where a firewall blocks this one host.
  const freeTier = new FreeTierClient({ ...options, maxAttempts: 1 });
  return { ec2, ssm, quotas, freeTier, acm: new ACMClient(options), route53: new Route53Client(options) };
}

/** Reads whether the account is on AWS's free plan, and the dollars that are left of a new account's credits. */
export async function readAccountPlan(client: FreeTierClient) {
  const plan = await client.send(new GetAccountPlanStateCommand({}));
  return {
    isFree: plan.accountPlanType === 'FREE',
    credits: plan.accountPlanRemainingCredits?.amount,
    endsAt: plan.accountPlanExpirationDate,
  };
}

export async function readEc2Quota({ quotas }: AccountClients, QuotaCode: string): Promise<number> {
  const { Quota } = await quotas.send(new GetServiceQuotaCommand({ ServiceCode: 'ec2', QuotaCode }));
  return Quota?.Value ?? Number.POSITIVE_INFINITY;
}

/**
 * Counts the Elastic IPs that use up the quota, which leaves out the account's own ranges and those of AWS services.
 */
export async function countElasticIps({ ec2 }: AccountClients): Promise<number> {
  const { Addresses = [] } = await ec2.send(new DescribeAddressesCommand({}));
  return Addresses.filter(
    ({ PublicIpv4Pool = 'amazon', ServiceManaged }) => PublicIpv4Pool === 'amazon' && !ServiceManaged,
  ).length;
}

/** Lists the instance type of each On-Demand instance that is running or starting. */
export async function readRunningTypes({ ec2: client }: AccountClients): Promise<readonly string[]> {
  const Filters = [{ Name: 'instance-state-name', Values: ['pending', 'running'] }];
  const types: string[] = [];
  for await (const { Reservations = [] } of paginateDescribeInstances({ client, pageSize: 1000 }, { Filters })) {
    const onDemand = Reservations.flatMap(({ Instances = [] }) => Instances).filter(
      (instance) => !instance.InstanceLifecycle,
    );
    types.push(...onDemand.flatMap(({ InstanceType }) => InstanceType ?? []));
  }
  return types;
}

export interface PublicZone {
  readonly id: string;
  /** The zone's domain name, without the final dot. */
  readonly name: string;
}

/** Lists the public hosted zones that contain a domain, the most specific zone first. */
export async function readPublicZones(
  { route53: client }: AccountClients,
  domain: string,
): Promise<readonly PublicZone[]> {
  const zones: PublicZone[] = [];
  for await (const { HostedZones = [] } of paginateListHostedZones({ client }, {})) {
    for (const { Id = '', Name = '', Config } of HostedZones) {
      const zone = { id: Id.replace('/hostedzone/', ''), name: Name.replace(/\.$/, '') };
      if (Config?.PrivateZone !== true && `.${domain}`.endsWith(`.${zone.name}`)) zones.push(zone);
    }
  }
  return zones.sort((a, b) => b.name.length - a.name.length);
}
