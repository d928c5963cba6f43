import { shortList } from '../../base/text/few.ts';
import { chooseHostLabel } from './access.ts';
import { EVERY_HOST, type RequestedAddress } from './labels.ts';
import type { AddressProblem } from './service-address.ts';

/**
 * True if a certificate with these names is valid for every host that `host` stands for. A wildcard in a certificate
 * stands for one label. Source: RFC 6125, 6.4.3.
 * @param host an exact name or a wildcard, in lower case
 */
export function isCoveredByCertificate(host: string, secureHosts: readonly string[]): boolean {
  return secureHosts.includes(host) || secureHosts.includes(host.replace(/^[^.]+/, '*'));
}

export const NOT_COVERED = "is not covered by the load balancer's certificate";

/** Says that the load balancer's certificate doesn't cover one of the service's hosts. */
export function describeUncoveredHost(
  requested: RequestedAddress,
  host: string,
  secureHosts: readonly string[],
): AddressProblem {
  const { serviceId, service } = requested;
  const useCoveredHost = `a host name that it covers (${shortList([...new Set(secureHosts)])})`;
  const remedy = `${useCoveredHost}, or ${EVERY_HOST} for every other name, or cover it under \`ingress\` in swarm.yaml`;
  return { serviceId, service, place: chooseHostLabel(requested), value: host, found: NOT_COVERED, remedy };
}

/**
 * Matches public suffixes such as co.uk, below which people register domains. The pattern is only a guess for the
 * advice in a message, and the later check of the Route 53 zone catches a wrong guess.
 */
export const PUBLIC_SUFFIX = /^(?:[^.]+|(?:ac|com?|edu|gov|net?|org?)\.[a-z]{2})$/;

/**
 * Shows what to write in swarm.yaml so that the certificate covers a host. The text continues the remedy for an
 * uncovered host, has several lines, and ends without a full stop.
 */
export function explainHowToCoverHost(host: string, secureHosts: readonly string[]): string {
  const parent = host.slice(host.indexOf('.') + 1);
  const isApex = !host.startsWith('*') && (PUBLIC_SUFFIX.test(parent) || secureHosts.includes(`*.${host}`));
  const domain = isApex ? host : parent;
  const isDeclared = secureHosts.some((name) => name === domain || name.replace(/^[^.]+\./, '') === domain);
  const lines = isDeclared
    ? [`  certificate: ARN # of one for ${domain} and *.${domain}`]
    : [
        '  others:',
        `    - domain: ${domain}`,
        '      zone: ZONE_ID # aws route53 list-hosted-zones',
        ...(isApex ? ['      apex: true'] : []),
        `If its DNS is not in Route 53, write \`certificate: ARN\` in place of ${isApex ? '`zone` and `apex`' : '`zone`'}.`,
      ];
  return [':', ...lines, 'Then run `npx cdk deploy`'].join('\n  ');
}
