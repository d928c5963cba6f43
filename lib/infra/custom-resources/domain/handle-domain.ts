import { isDeepStrictEqual } from 'node:util';
import { type CloudFormationClient, DescribeStacksCommand } from '@aws-sdk/client-cloudformation';
import type { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import * as z from 'zod';
import { type ResourceOutcome, sendAnswer, toFailureOutcome } from '../cloudformation/answer.ts';
import { type IncomingRequest, receiveRequest } from '../cloudformation/incoming.ts';
import { type DeploymentRequest, invalidProperties } from '../cloudformation/request.ts';
import { readResources } from '../cloudformation/stack-resources.ts';
import { checkAuthority } from './check-authority.ts';
import { checkCertificate } from './check-certificate.ts';
import { checkZone } from './check-zone.ts';
import type { DomainTools } from './domain-tools.ts';
import { plainName } from './plain-name.ts';
import { redirectPriorities } from './redirect-priorities.ts';
import { UnusableDomainError, unusableDomainError } from './unusable.ts';

interface DomainInvocation extends DomainTools, IncomingRequest {
  readonly balancer: ElasticLoadBalancingV2Client;
}

const REDIRECTS = z.object({ Listener: z.string(), Domains: z.array(z.string()) });

const PROPERTIES = z.object({
  Domain: z.string(),
  Zone: z.string().optional(),
  /** Names of the records that the stack creates in the zone. */
  Records: z.array(z.string()).default([]),
  Certificate: z.string().optional(),
  /** The host names that the certificate must cover for the redirect between the domain and its `www`. */
  Needed: z.array(z.string()).default([]),
  Place: z.literal('others').optional(),
});
type Properties = z.output<typeof PROPERTIES>;

/** The further domains in Route 53, which share one resource. */
const ZONES = z.object({ Zones: z.array(PROPERTIES) });

type OwnStack = Awaited<ReturnType<typeof readOwnStack>>;

/**
 * Answers a request for `Custom::EverswarmDomain`. It refuses a domain for which the load balancer would get no certificate
 * or no requests. The attribute `Hosts` has the names that the certificate covers, separated by commas.
 *
 * A rollback returns to a domain that was accepted before. Nothing is refused then, because the stack would be stuck.
 *
 * For `Custom::EverswarmRedirects`, the attribute `Priorities` has a number for each of its domains.
 *
 * The function only reads, so it doesn't need to know who sent the request.
 */
export async function handleDomainRequest(invocation: DomainInvocation): Promise<ResourceOutcome> {
  const request = receiveRequest(invocation);
  const outcome = await serve(request, invocation);
  await sendAnswer(request, request.PhysicalResourceId ?? 'domain', outcome, invocation);
  return outcome;
}

async function serve(request: DeploymentRequest, tools: DomainInvocation): Promise<ResourceOutcome> {
  if (request.RequestType === 'Delete') return { status: 'SUCCESS', data: {} };
  try {
    const redirects = REDIRECTS.safeParse(request.ResourceProperties).data;
    if (redirects !== undefined) {
      const priorities = await redirectPriorities(tools.balancer, redirects.Listener, redirects.Domains);
      return { status: 'SUCCESS', data: { Priorities: priorities.join(',') } };
    }
    const zones = ZONES.safeParse(request.ResourceProperties).data?.Zones;
    if (zones !== undefined) {
      await checkChangedZones(zones, request, tools);
      return { status: 'SUCCESS', data: {} };
    }
    const properties = PROPERTIES.safeParse(request.ResourceProperties);
    if (!properties.success) throw invalidProperties(properties.error);
    const hosts = await checkAndListHosts(
      properties.data,
      await readOwnStack(tools.cloudformation, request.StackId),
      tools,
    );
    return { status: 'SUCCESS', data: { Hosts: hosts.join(',') } };
  } catch (error) {
    return toFailureOutcome(error);
  }
}

/** Leaves out the domains that the stack serves as they are, so that one lapsed domain can't block every deployment. */
async function checkChangedZones(
  zones: readonly Properties[],
  request: DeploymentRequest,
  tools: DomainTools,
): Promise<void> {
  const stack = await readOwnStack(tools.cloudformation, request.StackId);
  const previous = ZONES.safeParse(request.OldResourceProperties).data?.Zones;
  // A new resource has no previous list of domains. But after an upgrade from 0.7.0, which had one resource for each
  // domain, the stack already serves domains. So a domain then counts as unchanged if the stack has its DNS records.
  const isUnchanged = (zone: Properties) =>
    previous?.some((other) => isDeepStrictEqual(other, zone)) ??
    zone.Records.every((name) => isRecordOfOthers(stack.records.get(name)));
  for (const zone of zones.filter((candidate) => !isUnchanged(candidate))) {
    await checkAndListHosts({ ...zone, Place: 'others' }, stack, tools);
  }
}

/** Tells by CloudFormation's logical ID whether a DNS record belongs to a domain in `ingress.others`. */
function isRecordOfOthers(record: string | undefined): boolean {
  return record?.includes('IngressOthers') === true;
}

/** Checks a domain, and returns the names that its certificate covers. @throws DeploymentError `UnusableDomain` */
async function checkAndListHosts(
  { Domain: domain, Zone: zone, Records: records, Certificate: certificate, Needed: needed, Place: place }: Properties,
  { id: stackId, isRollback, records: stackRecords }: OwnStack,
  tools: DomainTools,
): Promise<readonly string[]> {
  const defaultHosts = [domain, `*.${domain}`];
  try {
    if (certificate !== undefined) return await checkCertificate({ domain, certificate, stackId, needed }, tools);
    if (zone !== undefined) {
      refuseMove(domain, stackRecords.get(`*.${domain}`), place);
      await checkZone({ domain, zone, records: records.filter((name) => !stackRecords.has(name)) }, tools);
      // The CAA check is skipped if the stack already has the domain's wildcard record, because it then has the
      // certificate too.
      if (!stackRecords.has(`*.${domain}`)) await checkAuthority(domain, tools.resolveCaa);
    }
  } catch (error) {
    if (isRollback) return defaultHosts;
    if (place === undefined || !(error instanceof UnusableDomainError)) throw error;
    throw new UnusableDomainError(error.refusal, `ingress.others[${domain}]`);
  }
  return defaultHosts;
}

/**
 * Refuses to move a domain into `ingress.others` in `swarm.yaml`, or out of it. Its DNS records would be new resources,
 * which CloudFormation would create beside the previous ones, and Route 53 refuses that.
 * @param record CloudFormation's logical ID of the domain's record, if the stack has one
 */
function refuseMove(domain: string, record: string | undefined, place: Properties['Place']): void {
  if (record === undefined || isRecordOfOthers(record) === (place === 'others')) return;
  const remedy = place === undefined ? 'it under `others`, which needs no first domain' : 'it as the first domain';
  throw unusableDomainError('domain', domain, "can't move, because it would lose its records", remedy);
}

/**
 * Reads whether the stack is rolling back, and which DNS records it has created.
 * @returns `records`: CloudFormation's logical IDs of the stack's records in Route 53, by their names
 * @throws AWS's errors
 */
async function readOwnStack(
  cloudformation: CloudFormationClient,
  id: string,
): Promise<{ readonly id: string; readonly isRollback: boolean; readonly records: ReadonlyMap<string, string> }> {
  const { Stacks } = await cloudformation.send(new DescribeStacksCommand({ StackName: id }));
  const resources = await readResources({ cloudformation, id });
  const records = resources.flatMap(({ ResourceType, PhysicalResourceId = '', LogicalResourceId = '' }) =>
    ResourceType === 'AWS::Route53::RecordSet' ? [[plainName(PhysicalResourceId), LogicalResourceId] as const] : [],
  );
  return {
    id,
    isRollback: Stacks?.[0]?.StackStatus?.startsWith('UPDATE_ROLLBACK') === true,
    records: new Map(records),
  };
}
