import { errorMessage, isAwsError } from '../../../aws/errors.ts';
import type { Account } from '../../init/account/account.ts';
import type { AskPerson } from './interview.ts';

export interface OfferedCertificate {
  /** The certificate's ARN, if the user wants a certificate and AWS has accepted the request. */
  readonly certificate?: string;
  readonly notes: readonly string[];
}

/** Offers to request a certificate for a domain that has no zone in Route 53. */
export async function offerCertificate(
  { account, askPerson }: { readonly account: Account | undefined; readonly askPerson: AskPerson },
  domain: string,
): Promise<OfferedCertificate> {
  if (account === undefined || (await account.zoneOf(domain)) !== undefined) return { notes: [] };
  const explanation =
    `For HTTPS, \`init\` can request a free certificate for ${domain} and *.${domain}. That creates the certificate ` +
    `in your AWS account, in ${account.region}. You then add one record at your DNS provider.`;
  if (!(await askPerson(explanation, 'Request the certificate now?'))) return { notes: [] };
  try {
    return { certificate: await account.requestCertificate(domain), notes: [] };
  } catch (error) {
    if (!isAwsError(error)) throw error;
    const retry = `To try again, run \`everswarm init --domain ${domain}\`.`;
    return { notes: [`The request for a certificate failed: ${errorMessage(error).replace(/\.$/, '')}. ${retry}`] };
  }
}
