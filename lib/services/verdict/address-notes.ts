import type { IngressDeployment } from '../../spec/spec.ts';
import type { FollowedAddress } from '../model/outcome.ts';
import { isShutOut } from './ask-address.ts';

/**
 * Returns notes about what a release could not check from this computer, for URLs that nevertheless count as working.
 */
export function listAddressNotes(
  addresses: readonly FollowedAddress[],
  ingress: IngressDeployment | undefined,
): readonly string[] {
  const unreached = addresses.filter((one) => !one.isChecked && !isShutOut(one) && one.whyUnfinished === undefined);
  return [
    ...describeUncheckedUrls(unreached, ingress),
    ...addresses.flatMap(describeUnfinishedVisit),
    ...addresses.flatMap(describeIpRangeChecks),
  ];
}

function describeUnfinishedVisit(address: FollowedAddress): readonly string[] {
  const { service, whyUnfinished } = address;
  if (whyUnfinished === undefined) return [];
  return [`could not check the page of ${service}, because ${whyUnfinished}. ${describeOtherEvidence([address])}`];
}

function describeIpRangeChecks(address: FollowedAddress): readonly string[] {
  const { service, withoutKey } = address;
  if (isShutOut(address)) return [`${service} refuses this computer's IP address. ${describeOtherEvidence([address])}`];
  if (withoutKey !== 'admitted') return [];
  return [
    `${service} admits this computer's IP address, so only the load balancer's rules show that it refuses others`,
  ];
}

function describeUncheckedUrls(
  addresses: readonly FollowedAddress[],
  ingress: IngressDeployment | undefined,
): readonly string[] {
  if (ingress === undefined)
    return addresses.map(
      ({ service, urls, reason }) => `could not check ${urls.join(', ') || `the URL of ${service}`}: ${reason}`,
    );
  const urls = addresses.flatMap((one) => one.urls);
  if (urls.length === 0) return [];
  const what = `${urls.join(', ')} ${urls.length === 1 ? 'was' : 'were'} not checked`;
  return [`${what}, because this computer can't reach ${ingress.dnsName}. ${describeOtherEvidence(addresses)}`];
}

function describeOtherEvidence(addresses: readonly FollowedAddress[]): string {
  return addresses.every(({ isVisited }) => isVisited)
    ? "A manager's request inside the cluster gets an answer"
    : "The load balancer's own health checks pass";
}
