import { dnsCodeOf, NO_RECORD_CODES } from './name-servers.ts';
import { unusableDomainError } from './unusable.ts';

interface CaaRecord {
  readonly issue?: string | undefined;
  readonly issuewild?: string | undefined;
}

/** `resolveCaa` of `node:dns/promises`: rejects with an error that has a `code`. */
export type ResolveCaa = (name: string) => Promise<readonly CaaRecord[]>;

/**
 * The names with which a CAA record allows ACM. Source: https://docs.aws.amazon.com/acm/latest/userguide/setup-caa.html
 */
const AMAZON = ['amazon.com', 'amazontrust.com', 'awstrust.com', 'amazonaws.com'];

/**
 * Refuses a domain whose CAA records in DNS don't allow ACM to issue a certificate for it or its wildcard. The records
 * of the domain itself decide, or else those of the nearest parent domain that has any (RFC 8659). If DNS doesn't
 * answer, nothing is refused.
 * @throws DeploymentError `UnusableDomain`
 */
export async function checkAuthority(domain: string, resolveCaa: ResolveCaa): Promise<void> {
  const labels = domain.split('.');
  for (const name of labels.map((_, at) => labels.slice(at).join('.'))) {
    const records = await readCaaRecords(name, resolveCaa);
    if (records === undefined) return;
    if (records.length === 0) continue;
    // Both CAA tags must allow Amazon: `issue` is for the domain, and also for wildcards if there is no `issuewild`.
    const tags = (['issue', 'issuewild'] as const).filter((tag) =>
      excludesAmazon(records.flatMap((record) => record[tag] ?? [])),
    );
    if (tags.length === 0) return;
    const remedy = `${tags.map((tag) => `\`0 ${tag} "amazon.com"\``).join(' and ')} as a further value of that record`;
    throw unusableDomainError(
      'domain',
      domain,
      `can't get a certificate: the CAA record of ${name} doesn't allow Amazon`,
      remedy,
    );
  }
}

/** Whether the values of a CAA tag exclude Amazon. A value may have parameters after a semicolon. */
function excludesAmazon(values: readonly string[]): boolean {
  return values.length > 0 && !values.some((value) => AMAZON.includes(value.replace(/;.*/, '').trim().toLowerCase()));
}

/** Reads the CAA records of one name. Returns `undefined` if DNS doesn't answer. */
async function readCaaRecords(name: string, resolveCaa: ResolveCaa): Promise<readonly CaaRecord[] | undefined> {
  try {
    return await resolveCaa(name);
  } catch (error) {
    return NO_RECORD_CODES.has(dnsCodeOf(error)) ? [] : undefined;
  }
}
