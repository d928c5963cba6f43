import { readPublicZones } from '../../../aws/account.ts';
import { readValidationRecords } from '../../../aws/certificates.ts';
import { isAwsError } from '../../../aws/errors.ts';
import { checkAuthority } from '../../../infra/custom-resources/domain/check-authority.ts';
import { checkCertificate } from '../../../infra/custom-resources/domain/check-certificate.ts';
import { checkZone } from '../../../infra/custom-resources/domain/check-zone.ts';
import { UnusableDomainError } from '../../../infra/custom-resources/domain/unusable.ts';
import { dnsRecordNames } from '../../../spec/settings/ingress.ts';
import type { AccountCheck, AccountTools, AccountVerdict } from './finding.ts';

/** Checks the domain's certificate or Route 53 zone in advance, in the same way as `cdk deploy` will. */
export const checkDomain: AccountCheck = async ({ ingress }, tools) => {
  if (ingress?.domain === undefined) return undefined;
  const { domain, zone, certificate } = ingress;
  try {
    if (certificate !== undefined) {
      const stackId = `arn:aws:cloudformation:${tools.region}:${certificate.split(':')[4]}:stack`;
      return {
        state: 'ok',
        text: `a certificate for ${(await checkCertificate({ domain, certificate, stackId }, tools)).join(', ')}`,
      };
    }
    if (zone === undefined) return await adviseOnMissingZone(domain, tools);
    await checkZone({ domain, zone, records: dnsRecordNames(domain, ingress.apex === true) }, tools);
    await checkAuthority(domain, tools.resolveCaa);
    return { state: 'ok', text: `${domain} is in the zone ${zone}` };
  } catch (error) {
    if (!(error instanceof UnusableDomainError)) throw error;
    const pending = certificate === undefined ? undefined : await adviseOnValidation(certificate, tools);
    if (pending !== undefined) return pending;
    const listCommand =
      zone === undefined
        ? `aws acm list-certificates --region ${tools.region}`
        : `aws route53 list-hosted-zones --query "HostedZones[].[Id,Name]"`;
    const { problem: text, namesCommand } = error;
    return namesCommand ? { state: 'problem', text } : { state: 'problem', text, command: listCommand };
  }
};

async function adviseOnValidation(certificate: string, { acm }: AccountTools): Promise<AccountVerdict | undefined> {
  const records = await readValidationRecords(acm, certificate).catch((error: unknown) =>
    isAwsError(error) ? undefined : Promise.reject(error),
  );
  if (records === undefined) return undefined;
  if (records.length === 0) {
    return {
      state: 'problem',
      text: "AWS doesn't show the certificate's DNS record yet. Run `everswarm init` again in a minute",
    };
  }
  const text =
    'the certificate is not issued yet. Before `npx cdk deploy`, add the following at your DNS provider, and keep it ' +
    'for renewals. To see whether AWS has found it, run `everswarm init` again:';
  return { state: 'problem', text, records };
}

async function adviseOnMissingZone(domain: string, tools: AccountTools): Promise<AccountVerdict> {
  const [nearest] = await readPublicZones(tools, domain);
  if (nearest !== undefined) {
    return {
      state: 'note',
      text: `for HTTPS, write \`ingress: { domain: ${domain}, zone: ${nearest.id}, apex: true }\` into swarm.yaml`,
    };
  }
  return {
    state: 'note',
    text:
      `no zone in Route 53 has ${domain}. For HTTPS, \`everswarm init --domain ${domain}\` offers a certificate. ` +
      `Or create a zone, and enter its name servers where the domain is:`,
    command: `aws route53 create-hosted-zone --name ${domain} --caller-reference ${domain}-${tools.clock.now()}`,
  };
}
