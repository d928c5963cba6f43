import { shortList } from '../../../base/text/few.ts';
import { listPublicPorts } from '../../compose/ports.ts';
import { findEditForVisitorAddress } from '../../compose/proxies/address-lists.ts';
import { writeHostLabelLines } from '../../compose/visitors/address-lines.ts';
import { describeLostFeatures, listOwnTimeouts } from '../../compose/visitors/lost-features.ts';
import type { EntrancePlan } from '../../compose/visitors/plan-entrance.ts';
import { findObstacleToAddress, isOpenAnyway, type ProposedAddress } from '../../compose/visitors/proposed-address.ts';
import type { ServiceFacts } from '../../compose/visitors/service-facts.ts';
import { listServicesBehind } from '../../compose/visitors/web-port.ts';

const DOCS = '(`everswarm docs proxies`)';

/** The URLs that a plan has computed, whether `init` offers them or not. */
export function listPlannedAddresses(plan: EntrancePlan | undefined): readonly ProposedAddress[] {
  if (plan === undefined) return [];
  return plan.kind === 'keep' ? [plan.address] : plan.addresses;
}

/**
 * Says what differs from the old server once these services have URLs: what they no longer get from the proxy, and
 * which routes are left.
 * @param chosen the names of the services that get URLs
 */
export function describeBypass(
  plan: EntrancePlan | undefined,
  chosen: readonly string[],
  services: readonly ServiceFacts[],
): readonly string[] {
  if (plan === undefined) return [];
  if (plan.kind === 'keep') {
    const proxy = plan.address.service;
    if (chosen.includes(proxy.name)) return describePrivateAddresses(proxy);
    const behind = listServicesBehind(proxy, services);
    const names = chosen.filter((name) => behind.some((service) => service.name === name));
    const although = plan.reason === undefined ? '' : `, although ${plan.reason}`;
    return names.map((name) => `The address of ${name} bypasses ${proxy.name}${although} ${DOCS}.`);
  }
  const isChosen = ({ service }: ProposedAddress): boolean => chosen.includes(service.name);
  // Features that all routes share are named once, for the chosen services.
  const named = new Set(plan.addresses.filter(isChosen).flatMap(({ features }) => features));
  const withoutNamedFeatures = (address: ProposedAddress): ProposedAddress => ({
    ...address,
    features: address.features.filter((feature) => !named.has(feature)),
  });
  const left = plan.addresses.filter((address) => !isChosen(address));
  return [
    ...plan.addresses.filter(isChosen).flatMap(describeLosses),
    ...(left.length > 0 ? [describeRoutesLeft(left.map(withoutNamedFeatures))] : []),
  ];
}

function describePrivateAddresses({ name, settings }: ServiceFacts): readonly string[] {
  const edit = findEditForVisitorAddress(settings);
  if (edit === undefined) return [];
  return [`${name} will pass a private IP address on as each visitor's. If your app needs the real one, ${edit}.`];
}

/** A service that gets a URL, and its port for HTTP in the container. */
interface PublishedService {
  readonly service: ServiceFacts;
  readonly port: number;
}

/** Says which features of the project's proxies end behind the load balancer. */
export function describeFeaturesThatEnd(
  plan: EntrancePlan | undefined,
  published: readonly PublishedService[],
): readonly string[] {
  return describeLostFeatures(
    published.flatMap(({ service }) => [
      ...(findAddressOf(service, plan)?.features ?? []),
      ...listOwnTimeouts(service),
    ]),
  );
}

export function findAddressOf({ name }: ServiceFacts, plan: EntrancePlan | undefined): ProposedAddress | undefined {
  return listPlannedAddresses(plan).find(({ service }) => service.name === name);
}

/** Says once that a proxy outside the Compose files stays behind, if labels or a port on 127.0.0.1 point to one. */
export function describeOutsideProxy(
  plan: EntrancePlan | undefined,
  published: readonly PublishedService[],
): readonly string[] {
  const labelled = published
    .flatMap(({ service }) => findAddressOf(service, plan) ?? [])
    .filter((address) => !isOpenAnyway(address))
    .map(({ service }) => service.name);
  if (plan?.kind === 'bypass' && plan.proxy === undefined && labelled.length > 0) {
    return [
      `The proxy in front of ${shortList(labelled)} is not in the Compose files, so \`init\` can't see ` +
        'its own settings, such as a password for all sites, an IP list or files that it serves. ' +
        `The new URLs are open to everybody ${DOCS}.`,
    ];
  }
  const [local] = published.flatMap((one) => findLoopbackEntrance(one, plan) ?? []);
  if (local === undefined) return [];
  return [
    `${local.service.name} publishes its port ${local.port} only on 127.0.0.1, so your old server may have ` +
      'a web server such as nginx in front of it. That web server stays behind, with the files that it serves ' +
      '(such as /static), its passwords and its IP lists, and the new URL is open to everybody. ' +
      `To keep them, add the web server as a service ${DOCS}.`,
  ];
}

/** Finds the port through which a service's visitors have entered the project so far, if that port is on the loopback. */
function findLoopbackEntrance(
  published: PublishedService,
  plan: EntrancePlan | undefined,
): PublishedService | undefined {
  const { service, port } = published;
  if (listPublicPorts(service.tree).some(({ target }) => target === port)) return undefined;
  const proxy = plan?.kind === 'bypass' && findAddressOf(service, plan) !== undefined ? plan.proxy : undefined;
  if (proxy === undefined) return service.loopback.includes(port) ? published : undefined;
  const [proxyPort] = proxy.loopback;
  return proxyPort === undefined || listPublicPorts(proxy.tree).length > 0
    ? undefined
    : { service: proxy, port: proxyPort };
}

function describeLosses({
  service: { name },
  restrictions,
  rewrites,
  extras,
  missed,
}: ProposedAddress): readonly string[] {
  return [
    ...[...restrictions, ...rewrites, ...extras].map(
      (loss) => `The address of ${name} bypasses the proxy, and so ${loss}.`,
    ),
    ...(missed.length > 0 ? [`The address of ${name} leaves out its routes for ${shortList(missed)} ${DOCS}.`] : []),
  ];
}

function describeRoutesLeft(addresses: readonly ProposedAddress[]): string {
  const names = shortList(addresses.map(({ service }) => service.name));
  const reasons = addresses.flatMap((address) => {
    const obstacle = findObstacleToAddress(address);
    return obstacle === undefined ? [] : [`${address.service.name} ${obstacle}`];
  });
  const because = reasons.length === 0 ? '' : `, because ${reasons.join(', and ')}`;
  const lead = `The routes to ${names} get no address${because} ${DOCS}. To publish them anyway, add:`;
  return [lead, ...writeHostLabelLines(addresses)].join('\n');
}
