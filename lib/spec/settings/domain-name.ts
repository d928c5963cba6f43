import { domainToASCII } from 'node:url';
import type { SpecPath, SpecProblems } from '../read/problems.ts';

/**
 * The domain names that a load balancer accepts: only letters after the last dot, and at most 128 characters, of which
 * `*.` takes two. Source: ELB API Reference, `HostHeaderConditionConfig`.
 */
const DOMAIN = /^(?=.{1,126}$)(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]{2,63}$/;
const EXAMPLE = 'a name such as example.com';

/** Reads a domain name, and normalizes it to lower case without a final dot. Returns `undefined` if it was refused. */
export function readDomain(value: unknown, path: SpecPath, problems: SpecProblems): string | undefined {
  const name = typeof value === 'string' ? value.trim().toLowerCase().replace(/\.$/, '') : '';
  if (DOMAIN.test(name)) return name;
  problems.add(path, value ?? undefined, value === null ? 'is empty' : 'is not a domain name', suggestDomainName(name));
  return undefined;
}

/** Suggests a valid spelling of a refused domain name, e.g. `xn--bcher-kva.example` for `bücher.example`. */
function suggestDomainName(name: string): string {
  const bare = name.replace(/^[a-z]+:\/\//, '').replace(/[:/].*$/, '');
  const asciiName = domainToASCII(bare.replace(/^\*\./, ''));
  if (DOMAIN.test(asciiName))
    return bare.startsWith('*.') ? `${asciiName}, which includes the names below it` : asciiName;
  if (/(?:^|\.)xn--[a-z0-9-]+$/.test(asciiName)) {
    return 'a domain that ends with letters from a to z, because load balancers accept no other';
  }
  return EXAMPLE;
}
