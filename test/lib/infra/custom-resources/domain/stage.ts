import type { StackResourceSummary, StackStatus } from '@aws-sdk/client-cloudformation';
import { ElasticLoadBalancingV2Client } from '@aws-sdk/client-elastic-load-balancing-v2';
import { lookUp } from '../../../../../lab/region/route-53/lookup.ts';
import type { RegionSettings } from '../../../../../lab/region/settings.ts';
import { handleDomainRequest } from '../../../../../lib/infra/custom-resources/domain/handle-domain.ts';
import { domainRegion } from '../../../../lab/region/support/domain-region.ts';
import { given } from '../../../../lab/region/support/lab-region.ts';
import { fakeCloudFormation } from '../../../../support/fake-aws.ts';
import { ANSWERS, request } from '../cluster/requests.ts';

/** An account with the zone `example.com`, the world's DNS, and the stack that sends the requests. */
export async function domainStage(settings: Partial<RegionSettings> = {}) {
  const lab = await domainRegion(settings);
  const { clock, certificates, world, dns } = lab;
  const zone = lab.zoneId.replace('/hostedzone/', '');
  const stack = { status: 'CREATE_IN_PROGRESS' as StackStatus, resources: [] as StackResourceSummary[] };
  const cloudformation = fakeCloudFormation((command) =>
    command === 'DescribeStacksCommand'
      ? { $metadata: {}, Stacks: [{ StackName: 'demo', CreationTime: new Date(0), StackStatus: stack.status }] }
      : { $metadata: {}, StackResourceSummaries: stack.resources },
  );
  /** Codes with which DNS fails, by name. */
  const dnsErrors = new Map<string, string>([['com', 'ENODATA']]);

  async function resolveNs(name: string): Promise<readonly string[]> {
    const { isMissing, records } = lookUp(world, `${name}.`, 'NS');
    const code = dnsErrors.get(name) ?? (isMissing ? 'ENOTFOUND' : records.length === 0 ? 'ENODATA' : undefined);
    if (code !== undefined) throw Object.assign(new Error(`queryNs ${code} ${name}`), { code });
    return records.map(({ value }) => value.slice(0, -1));
  }

  async function resolveCaa(name: string) {
    const { records } = lookUp(world, `${name}.`, 'CAA');
    const code = dnsErrors.get(`CAA ${name}`) ?? (records.length === 0 ? 'ENODATA' : undefined);
    if (code !== undefined) throw Object.assign(new Error(`queryCaa ${code} ${name}`), { code });
    return records.map(({ value }) => ({ [value.split(' ')[1] ?? '']: value.split('"')[1] }));
  }

  /** Sends the request as CloudFormation does. @returns the names of the certificate, or why the domain was refused */
  async function check(
    properties: Record<string, unknown>,
    type: 'Create' | 'Update' | 'Delete' = 'Create',
    previous?: Record<string, unknown>,
  ) {
    let isAnswered = false;
    const work = handleDomainRequest({
      event: { ...request(type, properties), ...(previous && { OldResourceProperties: previous }) },
      clock,
      put: async () => {
        isAnswered = true;
        return 200;
      },
      answerHosts: ANSWERS,
      route53: dns,
      acm: certificates,
      balancer: new ElasticLoadBalancingV2Client(lab.client),
      cloudformation,
      resolveNs,
      resolveCaa,
    });
    await clock.run(() => isAnswered, 60_000);
    const outcome = await work;
    return outcome.status === 'SUCCESS' ? (outcome.data['Hosts'] ?? '') : outcome.reason;
  }

  /** @param names the first is the certificate's own */
  async function certificateFor(names: readonly string[], isIssued = true): Promise<string> {
    const [DomainName, ...SubjectAlternativeNames] = names;
    const asked = { DomainName, SubjectAlternativeNames, ValidationMethod: 'DNS' } as const;
    const { CertificateArn } = await certificates.requestCertificate(asked);
    const { Certificate } = await certificates.describeCertificate({ CertificateArn });
    for (const { ResourceRecord } of isIssued ? (Certificate?.DomainValidationOptions ?? []) : []) {
      await lab.change('UPSERT', given(ResourceRecord?.Name), [given(ResourceRecord?.Value)], 'CNAME');
    }
    return given(CertificateArn);
  }

  return { ...lab, zone, stack, dnsErrors, check, certificateFor, resolveNs, resolveCaa };
}
