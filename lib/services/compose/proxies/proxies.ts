import { ADDRESS_LABELS } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { wantsAddress } from '../checks/address-labels.ts';
import type { ProxyFiles } from '../results.ts';
import { networkKeysOf } from '../swarm/networks.ts';
import type { Translation } from '../translation.ts';
import { fieldAt, servicesOfTree, type TreeFields } from '../values/tree.ts';
import { publishedTargets, writeHostLabelLines } from './address-lines.ts';
import { isOnManager, type OwnProxy, recogniseProxy, socketOf } from './recognise.ts';
import type { ProxyName, ProxyRoute } from './route.ts';
import { labelsOfAll, readProxyRoutes } from './routes.ts';
import { unlabelledSitesNote } from './unlabelled-sites.ts';

interface Member {
  readonly name: string;
  readonly service: TreeFields;
  readonly own: OwnProxy | undefined;
  /**
   * The routes that the service declares for a reverse proxy, including the passwords and IP lists that the proxy
   * applies to all routes.
   */
  readonly routes: readonly ProxyRoute[];
  readonly hasAddress: boolean;
}

const DOCS = '(`everswarm docs proxies`)';
const ON_MANAGER = 'the constraint node.role==manager';
/**
 * For each reverse proxy that discovers containers by their labels or variables, the setup that the warning recommends
 * instead, because it works across the machines of a Swarm.
 */
const SWARM_ALTERNATIVES: Readonly<Record<ProxyName, string>> = {
  Traefik: `Traefik's Swarm provider on a manager, with the labels under \`deploy.labels\` ${DOCS}`,
  'caddy-docker-proxy': `Caddy on a manager, with the labels under \`deploy.labels\` ${DOCS}`,
  'nginx-proxy': `a proxy whose settings name the services ${DOCS}`,
};

/** Warns about a proxy that works on one computer, but not in a cluster (docs/apps/proxies.md). It changes nothing. */
export const proxies: Translation = {
  translate(tree, { results: { proxyFiles = new Map() } }) {
    const members = listProxyMembers(tree, proxyFiles);
    const kinds = members.flatMap(({ own: ownProxy, routes }) =>
      [ownProxy?.finds?.proxy ?? [], routes.map((one) => one.proxy)].flat(),
    );
    const issuers = members.flatMap((one) => {
      const isDirect = !one.hasAddress && publishedTargets(one.service, ['host']).includes(443);
      return warnOfOwnCertificates(one, members).map((warning) => ({
        name: one.name,
        warning,
        isDirect,
        note: describeUnlabelledSites(one, members, proxyFiles.get(one.name)),
      }));
    });
    const warnings = [
      ...[...new Set(kinds)].flatMap((kind) => warnOfUndiscoveredServices(kind, members, tree)),
      ...issuers.flatMap(({ warning, isDirect }) => (isDirect ? [] : warning)),
      ...members.flatMap(warnOfBypassedProtection),
    ];
    const notes = members.flatMap((one) => describeSocketMount(one, members));
    return { warnings, notes, ...(issuers.length > 0 && { results: { issuers } }) };
  },
};

/**
 * Lists the services with the routes that they declare for a reverse proxy. Each route also gets the passwords and IP
 * lists from that proxy's own settings.
 */
export function listProxyMembers(tree: TreeFields, proxyFiles: ReadonlyMap<string, ProxyFiles>): readonly Member[] {
  const services = servicesOfTree(tree).map(([, service]) => service);
  const isForServices = services.some((one) => readProxyRoutes(one).some(({ isOnService }) => isOnService));
  const projectFacts = { labels: labelsOfAll(services), hasSocket: services.some(socketOf), isForServices };
  const recognisedServices = servicesOfTree(tree).map(([name, service]) => {
    const files = proxyFiles.get(name);
    const hasAddress = wantsAddress(service);
    return { name, service, hasAddress, own: files && recogniseProxy(service, files, projectFacts) };
  });
  const ownProxies = recognisedServices.flatMap(({ own: ownProxy }) => ownProxy ?? []);
  const middlewares = new Map([
    ...projectFacts.labels,
    ...ownProxies.flatMap((ownProxy) => [...(ownProxy.middlewares ?? [])]),
  ]);
  const withProxyRestrictions = (route: ProxyRoute): ProxyRoute => {
    const before = ownProxies.flatMap(({ finds, guards }) => (finds?.proxy === route.proxy ? guards : []));
    return { ...route, guards: [...new Set([...route.guards, ...before])] };
  };
  const all = recognisedServices.map((one) => ({
    ...one,
    routes: readProxyRoutes(one.service, middlewares).map(withProxyRestrictions),
  }));
  // VIRTUAL_HOST normally declares a route for nginx-proxy. But if the project has labels for another proxy and no
  // nginx-proxy, it is just a setting of the application.
  const isMeant = ({ proxy }: ProxyRoute): boolean =>
    proxy !== 'nginx-proxy' || ownProxies.some(({ finds }) => finds?.proxy === proxy);
  const hasOthers = all.some(({ routes }) => routes.some(isMeant));
  return hasOthers ? all.map((one) => ({ ...one, routes: one.routes.filter(isMeant) })) : all;
}

function describeUnlabelledSites(
  { name, own: ownProxy }: Member,
  members: readonly Member[],
  files: ProxyFiles | undefined,
) {
  if (members.some(({ hasAddress }) => hasAddress)) return undefined;
  const proxy = { name, hosts: ownProxy?.hosts ?? [], settings: [...(files?.texts.values() ?? [])] };
  return unlabelledSitesNote(
    proxy,
    members.map((one) => one.name),
  );
}

function discoversOnlyOwnMachine({ own: ownProxy }: Member): boolean {
  return ownProxy?.finds?.where === 'machine';
}

function joinNames(members: readonly Member[]): string {
  return shortList(members.map(({ name }) => name));
}

/**
 * Warns about the services that a reverse proxy such as Traefik discovers by their labels on one computer, but won't
 * discover in a Swarm, and suggests the labels that give them a URL instead.
 */
function warnOfUndiscoveredServices(kind: ProxyName, members: readonly Member[], tree: TreeFields): readonly string[] {
  const discoveringProxies = members.filter(({ own: ownProxy }) => ownProxy?.finds?.proxy === kind);
  const proxy = discoveringProxies.find((one) => !discoversOnlyOwnMachine(one)) ?? discoveringProxies[0];
  const others = members
    .filter((one) => !discoveringProxies.includes(one))
    .map((one) => ({ ...one, routes: one.routes.filter((route) => route.proxy === kind) }));
  const isFound = ({ service, routes }: Member): boolean =>
    routes.some(({ isOnService }) => isOnService) &&
    (proxy === undefined ? joinsOtherStacks(service, tree) : !discoversOnlyOwnMachine(proxy));
  const undiscovered = others.filter((one) => one.routes.length > 0 && !one.hasAddress && !isFound(one));
  const isLocalProxy = proxy !== undefined && discoversOnlyOwnMachine(proxy);
  const local = `${proxy?.name} finds only the containers of its own machine, so requests for`;
  if (undiscovered.length === 0) {
    if (!isLocalProxy || others.some(({ hasAddress }) => hasAddress)) return [];
    return [
      `${local} other containers fail. Give their services the label ${ADDRESS_LABELS.host}, or use ${SWARM_ALTERNATIVES[kind]}`,
    ];
  }
  if (proxy !== undefined && !isLocalProxy) {
    const remedy = `Move them to \`deploy.labels\`, and name the port in them ${DOCS}`;
    return [
      `${proxy.name} asks the Swarm for services, so it misses the \`labels\` of ${joinNames(undiscovered)}. ${remedy}`,
    ];
  }
  const declared = kind === 'nginx-proxy' ? 'VIRTUAL_HOST gives' : `the labels for ${kind} give`;
  const issuers = members.filter(({ own: ownProxy }) => ownProxy?.certificates !== undefined);
  const isGuarded = undiscovered.some(({ routes }) => routes.some(({ guards }) => guards.length > 0));
  const first = [
    proxy === undefined
      ? `${declared} ${joinNames(undiscovered)} no URL. ` +
        `The files have no ${kind}, and one elsewhere may miss containers on other machines.`
      : `${local} ${joinNames(undiscovered)} can fail.`,
    ...(issuers.length === 0
      ? []
      : [`The load balancer has the certificates, so ${joinNames(issuers)} need not get any.`]),
    'For a public URL without the proxy, add:',
  ];
  const last = `To keep ${isGuarded ? 'passwords and IP lists' : 'a proxy'}, use ${SWARM_ALTERNATIVES[kind]}`;
  return [[first.join(' '), ...writeHostLabelLines(undiscovered), last].join('\n')];
}

function joinsOtherStacks(service: TreeFields, tree: TreeFields): boolean {
  return networkKeysOf(service).some((key) => ['external', 'name'].some((one) => fieldAt(tree, 'networks', key, one)));
}

function warnOfOwnCertificates(issuer: Member, members: readonly Member[]): readonly string[] {
  const { certificates } = issuer.own ?? {};
  const routed = members.filter(({ routes, own: ownProxy }) => routes.length > 0 && ownProxy?.finds === undefined);
  // Skips the warning that a proxy gets its own TLS certificates in two cases. If a proxy sees only its own machine's
  // containers, the warning of `warnOfUndiscoveredServices` already mentions the certificates. And if all services
  // behind the proxy have their own URL at the load balancer, the proxy's certificates don't matter.
  const needsNoWarning =
    routed.length > 0 && (members.some(discoversOnlyOwnMachine) || routed.every(({ hasAddress }) => hasAddress));
  if (certificates === undefined || needsNoWarning || (certificates.isOptional && issuer.hasAddress)) return [];
  const { step, port, isHelper } = certificates;
  const findServiceOnPort = (wantedPort: number) =>
    members.find((one) => one !== issuer && publishedTargets(one.service).includes(wantedPort));
  const front = isHelper ? (findServiceOnPort(443) ?? findServiceOnPort(80)) : issuer;
  const cause =
    `${issuer.name} gets certificates by itself, ` +
    'but the internet reaches only the load balancer, which has its own.';
  if (front === undefined) return [`${cause} Leave it out, and give your web server a URL ${DOCS}`];
  const steps = isHelper
    ? `Leave it out, and let ${front.name} ${step}`
    : `To use the load balancer's certificates, ${step}`;
  if (front.hasAddress) return [`${cause} ${steps} ${DOCS}`];
  const hosts = listServedHosts(front, routed);
  const route = { hosts, paths: [], port, protocol: port === 443 ? 'https' : 'http', rewrites: [] };
  const lines = writeHostLabelLines([{ ...front, routes: [{ ...route, guards: front.own?.ipLists ?? [] }] }]);
  return [[`${cause} ${steps} ${DOCS}. For a public URL, add:`, ...lines].join('\n')];
}

function listServedHosts({ own: ownProxy }: Member, routed: readonly Member[]): readonly string[] {
  const hosts = [...(ownProxy?.hosts ?? []), ...routed.flatMap(({ routes }) => routes.flatMap((one) => one.hosts))];
  // A proxy that discovers services by their labels, but has no host name in this project, is assumed to serve other
  // stacks. Their host names are unknown, so the advice shows a wildcard as an example.
  const servesOtherStacks = hosts.length === 0 && ownProxy?.finds !== undefined;
  return servesOtherStacks ? ['*.example.com'] : hosts;
}

/** Warns if the load balancer's URL for a service bypasses or breaks the passwords and IP lists of a proxy. */
function warnOfBypassedProtection({ name, routes, hasAddress, own: ownProxy }: Member): readonly string[] {
  if (!hasAddress) return [];
  const lists = [...new Set(ownProxy?.ipLists)].map(
    (list) =>
      `${name} sees each request come from a private IP address, ` +
      `so ${list} admits all clients or none. Let it read X-Forwarded-For ${DOCS}`,
  );
  // Lists the proxy's passwords and IP lists that visitors bypass when the load balancer sends them straight to this
  // service. Nothing is bypassed if this service is the proxy itself, because the requests then still pass through it.
  const guards = ownProxy?.finds === undefined ? [...new Set(routes.flatMap((route) => route.guards))] : [];
  if (guards.length === 0) return lists;
  const remedy = `If that is right, remove what it declares for ${routes[0]?.proxy}`;
  return [...lists, `the URL of ${name} is open to everybody, without ${guards.join(', and ')}. ${remedy}`];
}

function describeSocketMount(member: Member, members: readonly Member[]): readonly string[] {
  const { name, service, own: ownProxy } = member;
  const path = socketOf(service);
  if (path === undefined || ownProxy?.certificates?.isHelper) return [];
  // Finds the proxies that use this service's Docker socket: the service itself, or a proxy without a socket, which
  // reaches Docker through this service.
  const socketUsers = members.filter(
    (one) => one.own?.finds !== undefined && (one === member || !socketOf(one.service)),
  );
  if (socketUsers.some(discoversOnlyOwnMachine)) return [];
  if (socketUsers.length > 0) {
    return isOnManager(service) ? [] : [`${name} needs ${ON_MANAGER}: only a manager knows the Swarm's services`];
  }
  const hasLabels = members.some(({ routes }) => routes.some(({ isOnService }) => !isOnService));
  const remedy = `. If it asks for the Swarm's services instead, it needs ${ON_MANAGER}`;
  const found = `${name} sees only the containers of its own machine through ${path}, also on a manager`;
  return [hasLabels || isOnManager(service) ? found : `${found}${remedy}`];
}
