import { DescribeCertificateCommand } from '@aws-sdk/client-acm';
import { isNotFound } from '../../../aws/errors.ts';
import { isCoveredByCertificate } from '../../../cluster/addresses/secure-hosts.ts';
import type { DomainTools } from './domain-tools.ts';
import { type DomainRemedy, unusableDomainError } from './unusable.ts';

export interface WantedCertificate {
  readonly domain: string;
  /** The certificate's ARN. */
  readonly certificate: string;
  /** ARN of the stack, with its Region and account. */
  readonly stackId: string;
  /** The host names that the certificate must cover for the redirect between the domain and its `www`. @default none */
  readonly needed?: readonly string[];
}

/** The most characters for a certificate's names, because the answer to CloudFormation may have only 4,096 bytes. */
const MAX_NAMES_LENGTH = 3_000;

/**
 * Refuses an ACM certificate that the load balancer can't use, or that doesn't cover the domain.
 * @returns the host names and wildcards that the certificate covers
 * @throws DeploymentError `UnusableDomain`; AWS's errors
 */
export async function checkCertificate(
  { domain, certificate, stackId, needed = [] }: WantedCertificate,
  { acm }: Pick<DomainTools, 'acm'>,
): Promise<readonly string[]> {
  const refuse = (found: string, remedy: DomainRemedy) =>
    unusableDomainError('certificate', certificate, found, remedy);
  const [region, account] = stackId.split(':').slice(3, 5);
  const useAnotherCertificate: DomainRemedy = {
    text: `a certificate from the stack's Region and account (\`aws acm list-certificates --region ${region}\`)`,
    namesCommand: true,
  };
  if (certificate.split(':')[3] !== region)
    throw refuse(`is not in ${region}, the stack's Region`, useAnotherCertificate);
  if (certificate.split(':')[4] !== account)
    throw refuse(`is not in the stack's account ${account}`, useAnotherCertificate);
  const { Certificate } = await acm
    .send(new DescribeCertificateCommand({ CertificateArn: certificate }))
    .catch((error: unknown) => {
      throw isNotFound(error) ? refuse('does not exist', useAnotherCertificate) : error;
    });
  const { Status, DomainName = '', SubjectAlternativeNames = [] } = Certificate ?? {};
  if (Status !== 'ISSUED') {
    throw refuse(`is not issued: its status is ${Status}`, 'an issued one, or wait until ACM has validated it');
  }
  const names = [...new Set([DomainName, ...SubjectAlternativeNames].map((name) => name.toLowerCase()))];
  if (!names.some((name) => coversDomain(name, domain))) {
    throw refuse(`is for ${names.join(', ')}`, `a certificate for *.${domain}, and for ${domain} if you need it`);
  }
  const lacking = needed.filter((host) => !isCoveredByCertificate(host, names));
  if (lacking.length > 0) {
    throw refuse(
      `doesn't cover ${lacking.join(' and ')}`,
      `a certificate for ${domain} and *.${domain}, or no \`www\``,
    );
  }
  if (names.join(',').length > MAX_NAMES_LENGTH)
    throw refuse(`has ${names.length} long names`, 'a certificate with fewer names');
  return names;
}

/** Whether a name of a certificate covers the domain, or a name below it. A wildcard covers one level. */
function coversDomain(name: string, domain: string): boolean {
  return name === domain || name.endsWith(`.${domain}`) || name === `*.${domain.slice(domain.indexOf('.') + 1)}`;
}
