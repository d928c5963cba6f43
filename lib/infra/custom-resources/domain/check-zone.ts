import { GetHostedZoneCommand, ListResourceRecordSetsCommand, type Route53Client } from '@aws-sdk/client-route-53';
import { errorCode } from '../../../aws/errors.ts';
import type { DomainTools } from './domain-tools.ts';
import { type Delegation, findNameServers } from './name-servers.ts';
import { plainName } from './plain-name.ts';
import { unusableDomainError } from './unusable.ts';

export interface WantedZone {
  readonly domain: string;
  /** ID of the hosted zone. */
  readonly zone: string;
  /** The names of the DNS records that the CloudFormation stack is about to create in the hosted zone. */
  readonly records: readonly string[];
}

/**
 * Refuses a Route 53 zone that public DNS doesn't use for the domain, because ACM could never validate the certificate.
 * It also refuses names that have a DNS record already.
 * @throws DeploymentError `UnusableDomain`; AWS's errors
 */
export async function checkZone(
  { domain, zone, records }: WantedZone,
  tools: Pick<DomainTools, 'route53' | 'resolveNs' | 'clock'>,
): Promise<void> {
  const { name, servers } = await readZone(tools.route53, zone, domain);
  if (domain !== name && !domain.endsWith(`.${name}`)) {
    const text = `the ID of the zone that has ${domain} (\`aws route53 list-hosted-zones\`)`;
    const remedy = { text, namesCommand: true } as const;
    throw unusableDomainError('zone', zone, `is the zone of ${name}, which does not contain ${domain}`, remedy);
  }
  const delegation = await findNameServers(domain, name, tools);
  const problem = findDelegationProblem(delegation, { name, servers });
  if (problem !== undefined) {
    const remedy =
      delegation.kind === 'servers' && delegation.name !== name
        ? `the zone of ${delegation.name}`
        : `a zone that DNS asks, or enter these name servers where ${name} is registered: ${servers.join(', ')}. ` +
          `Then wait until \`dig NS ${name}\` shows them`;
    throw unusableDomainError('zone', zone, problem, remedy);
  }
  for (const record of records) await refuseExistingRecord(tools.route53, zone, record);
}

interface ZoneSeen {
  readonly name: string;
  readonly servers: readonly string[];
}

async function readZone(route53: Route53Client, Id: string, domain: string): Promise<ZoneSeen> {
  const list = `\`aws route53 list-hosted-zones-by-name --dns-name ${domain}\` lists them`;
  try {
    const { HostedZone, DelegationSet } = await route53.send(new GetHostedZoneCommand({ Id }));
    if (HostedZone?.Config?.PrivateZone === true) {
      throw unusableDomainError('zone', Id, 'is a private zone, in which no certificate can be validated', {
        text: `a public one: ${list}`,
        namesCommand: true,
      });
    }
    return { name: plainName(HostedZone?.Name ?? ''), servers: (DelegationSet?.NameServers ?? []).map(plainName) };
  } catch (error) {
    if (errorCode(error) !== 'NoSuchHostedZone') throw error;
    throw unusableDomainError('zone', Id, 'does not exist in this account', {
      text: `the ID of a hosted zone: ${list}`,
      namesCommand: true,
    });
  }
}

/**
 * Says why public DNS doesn't use this Route 53 zone, for example because it asks other name servers. Returns
 * `undefined` if it does use the zone, or if no DNS server answered.
 */
function findDelegationProblem(delegation: Delegation, { name, servers }: ZoneSeen): string | undefined {
  switch (delegation.kind) {
    case 'unknown':
      return undefined;
    case 'none':
      return `is not in use: DNS has no name servers for ${name}`;
    case 'silent':
      return `is not in use: the name servers that DNS has for ${name} don't answer for it`;
    case 'servers':
      if (delegation.servers.some((server) => servers.includes(server))) return undefined;
      return `is not in use: DNS asks other name servers for ${delegation.name} (${delegation.servers.join(', ')})`;
  }
}

/** The record types that would send visitors elsewhere, or that can't exist beside an alias record. */
const CONFLICTING_TYPES: ReadonlySet<string | undefined> = new Set(['A', 'AAAA', 'CNAME']);

async function refuseExistingRecord(route53: Route53Client, HostedZoneId: string, record: string): Promise<void> {
  const { ResourceRecordSets = [] } = await route53.send(
    new ListResourceRecordSetsCommand({ HostedZoneId, StartRecordName: record }),
  );
  const types = ResourceRecordSets.filter(
    ({ Name = '', Type }) => plainName(Name) === record && CONFLICTING_TYPES.has(Type),
  );
  if (types.length === 0) return;
  const found = `has a record in the zone ${HostedZoneId} already (${types.map(({ Type }) => Type).join(', ')})`;
  const remedy = record.startsWith('*')
    ? 'another domain, delete the record, or keep it with `certificate` instead of `zone`'
    : 'no `apex`, or delete the record';
  throw unusableDomainError('domain', record, found, remedy);
}
