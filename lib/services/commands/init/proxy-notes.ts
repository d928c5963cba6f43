import { shortList } from '../../../base/text/few.ts';
import { listPublicPorts } from '../../compose/ports.ts';
import { writeHostLabelLines } from '../../compose/visitors/address-lines.ts';
import { describeLostFeatures, listOwnTimeouts } from '../../compose/visitors/lost-features.ts';
import type { EntrancePlan } from '../../compose/visitors/plan-entrance.ts';
import { findObstacleToAddress, isOpenAnyway, type ProposedAddress } from '../../compose/visitors/proposed-address.ts';
import type { ServiceFacts } from '../../compose/visitors/service-facts.ts';
import { findUpstreams } from '../../compose/visitors/web-port.ts';

const DOCS = '(`everswarm docs proxies`)';

/** The URLs that a plan has computed, whether `init` offers them or not. */
export function listPlannedAddresses(plan: EntrancePlan | undefined): readonly ProposedAddress[] {
  if (plan === undefined) return [];
  return plan.kind === 'keep' ? [plan.address] : plan.addresses;
}

/** Says what the user must change in a proxy that stays, so that the proxy works behind the load balancer. */
export function explainKeptProxy(plan: EntrancePlan | undefined, services: readonly ServiceFacts[]): readonly string[] {
  if (plan?.kind !== 'keep') return [];
  const { name, proxy } = plan.address.service;
  const helper = services.find((service) => service.proxy?.certificates?.isHelper);
  const step = proxy?.certificates?.step ?? 'let it serve HTTP without a redirect to HTTPS';
  const leaveOut = helper === undefined ? '' : `, and leave out ${helper.name}`;
  const stays = plan.reason === undefined ? '' : `Visitors must pass ${name}, because ${plan.reason}. `;
  const needsStep = proxy?.finds === undefined || proxy.certificates !== undefined;
  const change = `The load balancer has the certificates, so change ${name}: ${step}${leaveOut}`;
  return [needsStep ? `${stays}${change} ${DOCS}.` : `${stays}See \`everswarm docs proxies\`.`];
}

/**
 * Says what differs from the old server once these services have URLs: what they no longer get from the proxy, which
 * routes are left, and what happens to the proxy.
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
    if (chosen.includes(proxy.name)) return explainKeptProxy(plan, services);
    const behind = [
      ...findUpstreams(proxy, services).map(({ service }) => service),
      ...services.filter(({ routes }) => routes.length > 0),
    ];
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
    ...(left.length > 0
      ? [describeRoutesLeft(left.map(withoutNamedFeatures))]
      : describeIdleProxy(plan.proxy, services)),
  ];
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

/** `init` leaves the proxy in the file, because the same file must keep working on the old server. */
function describeIdleProxy(proxy: ServiceFacts | undefined, services: readonly ServiceFacts[]): readonly string[] {
  if (proxy === undefined) return [];
  const helpers = services.filter((service) => service.proxy?.certificates?.isHelper);
  const names = [proxy, ...helpers].map(({ name }) => name).join(' and ');
  return [
    `The load balancer takes over these routes and HTTPS from ${proxy.name}, which gets no visitors in the cluster. ` +
      `To deploy without ${names}, give ${helpers.length === 0 ? 'it' : 'each'} \`profiles: [proxy]\`. ` +
      'Your old server then needs `docker compose --profile proxy up`.',
  ];
}
