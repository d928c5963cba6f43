import type { AddressProblem } from '../../cluster/addresses/service-address.ts';
import { type ClusterFinding, findExplainingFinding, SYMPTOM } from '../../cluster/diagnosis/finding.ts';
import type { AddressOverview } from './address-overview.ts';
import type { IngressOverview } from './ingress-overview.ts';

/**
 * Counts the URLs that answer, as in `2 of 3 addresses answer`. A URL answers if at least one of its targets is
 * healthy.
 */
export function answersInWords({ balancer, addresses }: IngressOverview): string {
  if (balancer === undefined && !addresses?.length) return 'no load balancer';
  if (balancer?.unseen !== undefined) return `unknown: ${balancer.unseen}`;
  if (addresses === undefined) return 'unknown, because no manager has listed the services';
  if (addresses.length === 0) return 'no service has an address';
  if (addresses.every(({ state }) => state === 'unknown')) return 'unknown';
  const expected = addresses.filter(({ isScaledToZero }) => !isScaledToZero);
  if (expected.length === 0) return 'no running service has an address';
  const what = expected.length === 1 ? 'address answers' : 'addresses answer';
  return `${expected.filter(isAnswering).length} of ${expected.length} ${what}`;
}

/** Lists the URLs that should answer and don't, except those whose service is the subject of one of the findings. */
export function listSilentAddresses(
  { addresses = [] }: IngressOverview,
  findings: readonly ClusterFinding[] = [],
): readonly AddressOverview[] {
  const isExplained = ({ service, hasLeak }: AddressOverview) =>
    !hasLeak && findExplainingFinding(findings, SYMPTOM.service(service)) !== undefined;
  return addresses.filter((address) => !isAnswering(address) && !address.isScaledToZero && !isExplained(address));
}

export function isAnswering({ targets }: AddressOverview): boolean {
  return targets !== undefined && targets.healthy > 0;
}

/** Describes a mistake in a service's labels, such as `everswarm.host "shop" is not a host name`. */
export function describeAddressProblem({ place, value, found }: AddressProblem): string {
  return [place, ...(value === '' ? [] : [JSON.stringify(value)]), found].join(' ');
}
