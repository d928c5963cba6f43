/** What only the old server needs once the load balancer has taken over: a replaced proxy, its helper, its network. */

import { parseMountEntry } from '../../compose/mounts/binds.ts';
import { listPublicPorts } from '../../compose/ports.ts';
import { labelsOfAll } from '../../compose/proxies/routes.ts';
import { networkKeysOf } from '../../compose/swarm/networks.ts';
import { fieldAt, itemsOf, textsIn } from '../../compose/values/tree.ts';
import type { EntrancePlan } from '../../compose/visitors/plan-entrance.ts';
import type { ServiceFacts } from '../../compose/visitors/service-facts.ts';
import { findServiceByHost } from '../../compose/visitors/web-port.ts';

/** A network that the Compose files use, but don't create. */
export interface ExternalNetwork {
  /** The network's key below `networks`. */
  readonly key: string;
  /** The network's name in Docker. */
  readonly name: string;
}

interface PublishedProject {
  readonly plan: EntrancePlan | undefined;
  readonly services: readonly ServiceFacts[];
  /** The services that get their URLs in this run of `init`. */
  readonly published: readonly ServiceFacts[];
}

/** The ports for visitors, and that of Traefik's dashboard. A proxy with another port may also forward mail or SSH. */
const WEB_PORTS = [80, 443, 8080];

/** Lists the proxy that gets no more visitors, and the helpers such as certbot, unless another service uses them. */
export function listIdleServices({ plan, services, published }: PublishedProject): readonly string[] {
  if (plan === undefined) return [];
  const hasUrl = ({ name }: ServiceFacts): boolean => published.some((service) => service.name === name);
  const helpers = services.filter(({ proxy }) => proxy?.certificates?.isHelper);
  if (plan.kind === 'keep') return hasUrl(plan.address.service) ? selectUnused(helpers, services) : [];
  const { proxy, addresses } = plan;
  if (proxy === undefined || hasUrl(proxy) || !addresses.every(({ service }) => hasUrl(service))) return [];
  const hasOtherRoutes = labelsOfAll(services.map(({ tree }) => tree)).some(([name]) =>
    /^traefik\.(tcp|udp)\./.test(name),
  );
  const servesOnlyWeb =
    !hasOtherRoutes && listPublicPorts(proxy.tree).every(({ target }) => WEB_PORTS.includes(target));
  return servesOnlyWeb ? selectUnused([proxy, ...helpers], services) : [];
}

function selectUnused(idle: readonly ServiceFacts[], services: readonly ServiceFacts[]): readonly string[] {
  const names = idle.map(({ name }) => name);
  const others = services.filter(({ name }) => !names.includes(name));
  const textsAt = (...fields: readonly string[]): readonly string[] =>
    others
      .flatMap(({ tree }) => fields.flatMap((field) => fieldAt(tree, field) ?? []))
      .flatMap(textsIn)
      .map(({ text }) => text);
  const linked = textsAt('links', 'volumes_from', 'network_mode').flatMap((text) => text.split(':'));
  const settings = [...textsAt('environment', 'command'), ...others.map((other) => other.settings)].join('\n');
  const called = [...settings.matchAll(/:\/\/([\w.-]+)|([\w.-]+):\d/g)].map(([, host, withPort]) => host ?? withPort);
  const isCalled = [...linked, ...called].some((host = '') =>
    names.includes(findServiceByHost(host, services)?.name ?? ''),
  );
  // A mail server or a broker may use the certificates too, and its owner must decide what replaces them.
  const certificates = idle.flatMap(listMounts).filter(({ target }) => /letsencrypt|certs?\b|acme/.test(target));
  const isShared = others
    .filter(({ proxy }) => proxy === undefined)
    .flatMap(listMounts)
    .some(({ source }) => certificates.some((mount) => mount.source === source));
  return isCalled || isShared ? [] : names;
}

const listMounts = ({ tree }: ServiceFacts) => itemsOf(fieldAt(tree, 'volumes')).map(parseMountEntry);

/** Lists the external networks through which a proxy has reached the services that now have URLs of their own. */
export function listProxyNetworks(
  { plan, published }: PublishedProject,
  external: readonly ExternalNetwork[],
): readonly ExternalNetwork[] {
  if (plan?.kind === 'keep') return [];
  const joinedBy = ({ tree }: ServiceFacts) => external.filter(({ key }) => networkKeysOf(tree).includes(key));
  const found = published.flatMap((service) => {
    const joined = joinedBy(service);
    const isRouted = plan?.addresses.some((address) => address.service.name === service.name) === true;
    if (plan?.proxy !== undefined) {
      const ofProxy = joinedBy(plan.proxy);
      return isRouted ? joined.filter((network) => ofProxy.includes(network)) : [];
    }
    const named = labelsOfAll([service.tree]).filter(([label]) => NETWORK_LABEL.test(label));
    if (named.length > 0) return joined.filter(({ name }) => named.some(([, value]) => value === name));
    // Without a published port, a service can only have got its visitors through a network.
    const hadProxy = isRouted || itemsOf(fieldAt(service.tree, 'ports')).length === 0;
    return hadProxy && joined.length === 1 ? joined : [];
  });
  return [...new Set(found)];
}

const NETWORK_LABEL = /^(traefik\.(docker|swarm)\.network|caddy_ingress_network)$/;
