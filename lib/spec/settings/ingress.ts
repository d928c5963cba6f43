import * as z from 'zod';
import type { DraftSpec } from '../read/draft.ts';
import { allowed, patternSchema } from '../read/fields.ts';
import type { SpecPath, SpecProblems } from '../read/problems.ts';
import { readFields, readValue } from '../read/read-fields.ts';
import type { DomainSpec, IngressSpec } from '../spec.ts';
import { readDomain } from './domain-name.ts';

/** A domain that the load balancer serves over HTTPS, with a certificate from its Route 53 zone or a given one. */
export type SecureIngress = DomainSpec & { readonly domain: string } & (
    | { readonly zone: string; readonly certificate?: undefined }
    | { readonly zone?: undefined; readonly certificate: string }
  );

/** The schema of the section `ingress`. An empty section means the same as `ingress: {}`. */
export const INGRESS = z.record(
  z.string(),
  z.unknown(),
  allowed('`ingress: {}` for a load balancer, or no `ingress` for none'),
);

export const DOMAIN_FIELDS = {
  domain: z.unknown(),
  // The AWS CLI prints zone IDs with the prefix `/hostedzone/`, so users may paste that too.
  zone: patternSchema(
    /^(?:\/hostedzone\/)?Z[A-Z0-9]{1,31}$/,
    "the ID of the domain's hosted zone, such as Z0123456789ABC (`aws route53 list-hosted-zones`)",
  ).transform((id) => id.replace('/hostedzone/', '')),
  certificate: patternSchema(
    /^arn:aws[a-z-]*:acm:[a-z0-9-]+:\d{12}:certificate\/[\w-]+$/,
    'the ARN of a certificate in ACM (`aws acm list-certificates`)',
  ),
  apex: z.boolean(allowed('true or false')),
  www: z.enum(
    ['redirect', 'main'],
    allowed("`redirect` to send `www` to the domain's own name, or `main` to send that name to `www`"),
  ),
};

const OTHER = '{ domain: example.org, zone: Z0123456789ABC }';
const ONE_OTHER = z.record(z.string(), z.unknown(), allowed(`a domain with its zone or certificate, such as ${OTHER}`));

export const INGRESS_FIELDS = { ...DOMAIN_FIELDS, others: z.array(z.unknown(), allowed(`a list such as [${OTHER}]`)) };

const PATH: SpecPath = ['ingress'];

/** The longest domain for which ACM issues a certificate. Source: ACM API Reference, `RequestCertificate`. */
const MAX_ACM_DOMAIN_LENGTH = 64;
/** The maximum of a load balancer's certificates besides its default one. Source: AWS's quotas for ALBs. */
export const MAX_OTHER_DOMAINS = 25;
/** The longest domain that can have a redirect. With `www.`, it has the 128 characters that a listener rule allows. */
const MAX_WWW_DOMAIN_LENGTH = 124;

type DeclaredFields = Readonly<Record<string, unknown>>;

export function readIngressSpec(value: DeclaredFields, problems: SpecProblems): IngressSpec {
  const { others: list = [], ...fields } = readFields(INGRESS_FIELDS, [], value, PATH, problems);
  const first = readDomainSpec(fields, value, PATH, problems);
  if (list.length > MAX_OTHER_DOMAINS) {
    const found = `has ${list.length} domains, but a load balancer takes only ${MAX_OTHER_DOMAINS} further certificates`;
    const remedy = `at most ${MAX_OTHER_DOMAINS}. A \`certificate\` can have the names of several domains`;
    problems.add([...PATH, 'others'], undefined, found, remedy);
  }
  const names = new Set([first.domain]);
  const others = list.map((item, index) => {
    const path = [...PATH, 'others', index];
    const other = readOtherDomain(item, path, problems);
    if (other.domain !== undefined && names.has(other.domain)) {
      problems.add([...path, 'domain'], other.domain, 'is under `ingress` already', 'each domain once');
    }
    names.add(other.domain);
    return other;
  });
  return { ...first, ...(others.length > 0 && { others }) };
}

function readOtherDomain(item: unknown, path: SpecPath, problems: SpecProblems): DomainSpec {
  const value = readValue(ONE_OTHER, item, path, problems);
  if (value === undefined) return {};
  const fields = readFields(DOMAIN_FIELDS, [], value, path, problems);
  if (Object.hasOwn(value, 'domain')) return readDomainSpec(fields, value, path, problems);
  problems.add(path, undefined, 'has no `domain`', `an entry such as ${OTHER}`);
  return {};
}

function readDomainSpec(
  { domain: declaredDomain, ...fields }: Omit<DomainSpec, 'domain'> & { readonly domain?: unknown },
  value: DeclaredFields,
  path: SpecPath,
  problems: SpecProblems,
): DomainSpec {
  const domain = declaredDomain === undefined ? undefined : readDomain(declaredDomain, [...path, 'domain'], problems);
  checkFields(value, path, problems);
  if (domain === undefined) return fields;
  const tooLong = (what: string, remedy: string) => {
    problems.add([...path, 'domain'], domain, `has ${domain.length} characters, too many for ${what}`, remedy);
  };
  if (fields.zone !== undefined && domain.length > MAX_ACM_DOMAIN_LENGTH) {
    tooLong('a new certificate', `at most ${MAX_ACM_DOMAIN_LENGTH}, or a \`certificate\` of your own`);
  } else if (fields.www !== undefined && domain.length > MAX_WWW_DOMAIN_LENGTH) {
    tooLong('a redirect', `at most ${MAX_WWW_DOMAIN_LENGTH}, or no \`www\``);
  }
  if (fields.www !== undefined && domain.startsWith('www.')) {
    problems.add(
      [...path, 'domain'],
      domain,
      'already begins with `www.`, so the field `www` would add it twice',
      domain.slice('www.'.length),
    );
  }
  return { domain, ...fields };
}

/** Refuses a domain's fields that need or exclude each other. It checks only which fields are present. */
function checkFields(value: DeclaredFields, path: SpecPath, problems: SpecProblems): void {
  const has = (key: keyof DomainSpec) => Object.hasOwn(value, key);
  const refuse = (key: string, found: string, remedy: string) => {
    problems.add([...path, key], undefined, found, remedy);
  };
  const orphan = (['zone', 'certificate', 'apex', 'www'] as const).find(has);
  if (!has('domain')) {
    if (orphan !== undefined) refuse(orphan, 'is for a domain', '`domain` beside it, such as `domain: example.com`');
  } else if (has('zone') && has('certificate')) {
    const remedy = '`zone` if the DNS of the domain is in Route 53, or `certificate` if it is elsewhere';
    refuse('certificate', 'is beside `zone`, which creates a certificate', remedy);
  } else if (!has('zone') && !has('certificate')) {
    const remedy = '`zone` beside it if its DNS is in Route 53, or `certificate` if it is elsewhere';
    refuse('domain', 'has no certificate', remedy);
  } else if (value['apex'] === true && !has('zone')) {
    refuse('apex', 'creates a record in Route 53', '`zone` instead of `certificate`, or create the record yourself');
  } else if (has('www') && has('zone') && !has('apex')) {
    const remedy = '`apex: true` beside it, or `apex: false` if you have that record already';
    refuse('www', "needs a record for the domain's own name", remedy);
  }
}

/** Lists the main domain and then the other domains. The list is empty if the load balancer serves only HTTP. */
export function domainsOf({ others = [], ...first }: IngressSpec): readonly SecureIngress[] {
  return [first, ...others].flatMap((entry) => secureIngress(entry) ?? []);
}

export interface Redirect {
  readonly domain: string;
  readonly from: string;
  readonly to: string;
}

export function redirectOf({ domain, www }: DomainSpec): Redirect | undefined {
  if (domain === undefined || www === undefined) return undefined;
  const long = `www.${domain}`;
  return www === 'redirect' ? { domain, from: long, to: domain } : { domain, from: domain, to: long };
}

export function redirectsOf(ingress: IngressSpec): readonly Redirect[] {
  return domainsOf(ingress).flatMap((entry) => redirectOf(entry) ?? []);
}

/** Finds the most specific declared domain that is this host name or a parent of it. */
export function findDomainOfHost(host: string, ingress: IngressSpec): SecureIngress | undefined {
  return domainsOf(ingress)
    .filter(({ domain }) => host === domain || host.endsWith(`.${domain}`))
    .sort((a, b) => b.domain.length - a.domain.length)[0];
}

/** Narrows a domain to one with a zone or a certificate. Returns `undefined` if it has neither, or has no name. */
export function secureIngress({ zone, certificate, ...rest }: DomainSpec): SecureIngress | undefined {
  const { domain } = rest;
  if (domain === undefined) return undefined;
  if (zone !== undefined) return { ...rest, domain, zone };
  return certificate === undefined ? undefined : { ...rest, domain, certificate };
}

/** Refuses `ingress` unless the cluster has two zones, and managers to which the load balancer can send requests. */
export function checkIngressSpec({ ingress, network, groups }: DraftSpec, problems: SpecProblems): void {
  if (ingress === undefined) return;
  if (network?.zones === 1) {
    const remedy = '2 or 3 zones, or no `ingress`';
    problems.add(['network', 'zones'], 1, 'is too few for `ingress`: a load balancer needs two zones', remedy);
  }
  // Missing managers are reported only if every group's `flavor` is valid, because a group with an invalid `flavor` may
  // be meant as the managers.
  if (groups?.every(({ flavor }) => flavor !== undefined && flavor !== 'swarm-manager')) {
    const found = 'gives URLs to the services of a Swarm, but the cluster has no managers';
    problems.add(['ingress'], undefined, found, 'a group with `flavor: swarm-manager`, or no `ingress`');
  }
}

/** The names of the DNS records that the CloudFormation stack creates in the domain's Route 53 zone. */
export function dnsRecordNames(domain: string, apex: boolean): readonly string[] {
  return [`*.${domain}`, ...(apex ? [domain] : [])];
}
