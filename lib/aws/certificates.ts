/** Gets a certificate for a domain whose DNS is outside Route 53. All functions throw AWS's errors. */
import { createHash } from 'node:crypto';
import {
  type ACMClient,
  DescribeCertificateCommand,
  paginateListCertificates,
  RequestCertificateCommand,
} from '@aws-sdk/client-acm';
import type { Clock } from '../base/clock.ts';
import { SECOND } from '../base/time.ts';
import { pollUntil } from '../base/waiting.ts';
import { IncompleteAnswerError } from './calls/incomplete-answer.ts';
import { isAwsError } from './errors.ts';

/** A DNS record that proves to ACM who owns a domain. */
export interface ValidationRecord {
  readonly type: string;
  readonly name: string;
  readonly value: string;
}

/** Finds the ARN of a certificate from ACM for a domain and its wildcard. An issued certificate is preferred. */
export async function findDomainCertificate(client: ACMClient, domain: string): Promise<string | undefined> {
  let pending: string | undefined;
  for await (const page of paginateListCertificates(
    { client },
    { CertificateStatuses: ['ISSUED', 'PENDING_VALIDATION'] },
  )) {
    for (const {
      CertificateArn,
      Status,
      Type,
      SubjectAlternativeNameSummaries: names = [],
    } of page.CertificateSummaryList ?? []) {
      if (Type !== 'AMAZON_ISSUED' || !names.includes(domain) || !names.includes(`*.${domain}`)) continue;
      if (Status === 'ISSUED') return CertificateArn;
      pending ??= CertificateArn;
    }
  }
  return pending;
}

/** Requests a certificate for a domain and its wildcard, and waits until ACM shows its DNS records. @returns its ARN */
export async function requestDomainCertificate(client: ACMClient, domain: string, clock: Clock): Promise<string> {
  const { CertificateArn } = await client.send(
    new RequestCertificateCommand({
      DomainName: domain,
      SubjectAlternativeNames: [`*.${domain}`],
      ValidationMethod: 'DNS',
      // ACM lists a new certificate only after a delay. For an hour, this token leads to the same certificate.
      IdempotencyToken: createHash('sha256').update(domain).digest('hex').slice(0, 32),
    }),
  );
  if (CertificateArn === undefined) throw new IncompleteAnswerError('RequestCertificate', 'CertificateArn');
  const isShown = () =>
    readValidationRecords(client, CertificateArn).then(
      (records) => (records?.length === 0 ? undefined : true),
      (error: unknown) => (isAwsError(error) ? undefined : Promise.reject(error)),
    );
  await pollUntil(isShown, { clock, interval: 2 * SECOND, maxAttempts: 15 });
  return CertificateArn;
}

/** Lists the DNS records for which a certificate waits. Returns `undefined` if it waits for no such records. */
export async function readValidationRecords(
  client: ACMClient,
  CertificateArn: string,
): Promise<readonly ValidationRecord[] | undefined> {
  const { Certificate } = await client.send(new DescribeCertificateCommand({ CertificateArn }));
  const { Status, DomainValidationOptions: names = [] } = Certificate ?? {};
  if (Status !== 'PENDING_VALIDATION' || names.some(({ ValidationMethod }) => ValidationMethod === 'EMAIL'))
    return undefined;
  const records = names.flatMap(({ ResourceRecord }) => ResourceRecord ?? []);
  // A domain and its wildcard share one record.
  const distinct = new Map(records.map((record) => [record.Name, record]));
  return [...distinct.values()].map(({ Type = 'CNAME', Name = '', Value = '' }) => ({
    type: Type,
    name: Name,
    value: Value,
  }));
}
