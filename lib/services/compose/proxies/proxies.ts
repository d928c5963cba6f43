import { ADDRESS_LABELS } from '../../../base/names.ts';
import { shortList } from '../../../base/text/few.ts';
import { publishedTargets } from '../ports.ts';
import type { BypassedProtection, TranslationResults } from '../results.ts';
import { networkKeysOf } from '../swarm/networks.ts';
import type { Translation } from '../translation.ts';
import { fieldAt, itemsOf, listTree, mapServices, type TreeFields, textTree, withFields } from '../values/tree.ts';
import { writeHostLabelLines } from '../visitors/address-lines.ts';
import {
  type EntrancePlan,
  findServerOfHelper,
  planEntrance,
  proposeLabelledAddresses,
  proposeProxyAddress,
} from '../visitors/plan-entrance.ts';
import { deriveServiceFacts, type ServiceFacts } from '../visitors/service-facts.ts';
import { isOnManager, socketOf } from './recognise.ts';
import type { ProxyName } from './route.ts';
import { unlabelledSitesNote } from './unlabelled-sites.ts';

interface Member extends ServiceFacts {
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
  translate(tree, { results: { proxyFiles, loopback } }) {
    const members = deriveServiceFacts(withLoopbackExposed(tree, loopback), proxyFiles).map((one) => ({
      ...one,
      hasAddress: one.host !== undefined,
    }));
    const plan = planEntrance(members);
    const kinds = members.flatMap(({ proxy: ownProxy, routes }) =>
      [ownProxy?.finds?.proxy ?? [], routes.map((one) => one.proxy)].flat(),
    );
    const issuers = members.flatMap((one) => {
      const isDirect = publishedTargets(one.tree, ['host']).includes(443);
      return warnOfOwnCertificates(one, members, plan).map((warning) => ({
        name: one.name,
        warning,
        isDirect,
        note: describeUnlabelledSites(one, members),
      }));
    });
    const bypassedProtections = members.flatMap(findBypassedProtections);
    const warnings = [
      ...[...new Set(kinds)].flatMap((kind) => warnOfUndiscoveredServices(kind, members, tree)),
      ...issuers.flatMap(({ warning, isDirect }) => (isDirect ? [] : warning)),
      ...bypassedProtections.map(({ warning }) => warning),
    ];
    const notes = members.flatMap((one) => describeSocketMount(one, members));
    const results = {
      ...(issuers.length > 0 && { issuers }),
      ...(bypassedProtections.length > 0 && { bypassedProtections }),
    };
    return { warnings, notes, results };
  },
};

/**
 * Adds the ports that were published only on 127.0.0.1 to each service's `expose`. An earlier translation has removed
 * them from `ports`, but the advice needs them, because they show at which port a service listens.
 */
function withLoopbackExposed(tree: TreeFields, loopback: TranslationResults['loopback']): TreeFields {
  return mapServices(tree, (service, name) => {
    const ports = (loopback?.get(name) ?? []).map(({ target, protocol }) =>
      textTree(`${target}/${protocol}`, service.place),
    );
    return withFields(service, { expose: listTree([...itemsOf(fieldAt(service, 'expose')), ...ports], service.place) });
  });
}

function describeUnlabelledSites({ name, proxy: ownProxy, files }: Member, members: readonly Member[]) {
  if (members.some(({ hasAddress }) => hasAddress)) return undefined;
  const proxy = { name, hosts: ownProxy?.hosts ?? [], settings: [...(files?.texts.values() ?? [])] };
  return unlabelledSitesNote(
    proxy,
    members.map((one) => one.name),
  );
}

function discoversOnlyOwnMachine({ proxy: ownProxy }: Member): boolean {
  return ownProxy?.finds?.where === 'machine';
}

function joinNames(members: readonly ServiceFacts[]): string {
  return shortList(members.map(({ name }) => name));
}

/**
 * Warns about the services that a reverse proxy such as Traefik discovers by their labels on one computer, but won't
 * discover in a Swarm, and suggests the labels that give them a URL instead.
 */
function warnOfUndiscoveredServices(kind: ProxyName, members: readonly Member[], tree: TreeFields): readonly string[] {
  const discoveringProxies = members.filter(({ proxy: ownProxy }) => ownProxy?.finds?.proxy === kind);
  const proxy = discoveringProxies.find((one) => !discoversOnlyOwnMachine(one)) ?? discoveringProxies[0];
  const others = members
    .filter((one) => !discoveringProxies.includes(one))
    .map((one) => ({ ...one, routes: one.routes.filter((route) => route.proxy === kind) }));
  const isFound = ({ tree: service, routes }: Member): boolean =>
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
  const issuers = members.filter(({ proxy: ownProxy }) => ownProxy?.certificates !== undefined);
  const addresses = proposeLabelledAddresses(members).filter(({ service }) =>
    undiscovered.some(({ name }) => name === service.name),
  );
  const isGuarded = addresses.some(({ restrictions }) => restrictions.length > 0);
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
  return [[first.join(' '), ...writeHostLabelLines(addresses), last].join('\n')];
}

function joinsOtherStacks(service: TreeFields, tree: TreeFields): boolean {
  return networkKeysOf(service).some((key) => ['external', 'name'].some((one) => fieldAt(tree, 'networks', key, one)));
}

function warnOfOwnCertificates(
  issuer: Member,
  members: readonly Member[],
  plan: EntrancePlan | undefined,
): readonly string[] {
  const { certificates } = issuer.proxy ?? {};
  const routed = members.filter(({ routes, proxy: ownProxy }) => routes.length > 0 && ownProxy?.finds === undefined);
  // Skips the warning that a proxy gets its own TLS certificates in two cases. If a proxy sees only its own machine's
  // containers, the warning of `warnOfUndiscoveredServices` already mentions the certificates. And if all services
  // behind the proxy have their own URL at the load balancer, the proxy's certificates don't matter.
  const needsNoWarning =
    routed.length > 0 && (members.some(discoversOnlyOwnMachine) || routed.every(({ hasAddress }) => hasAddress));
  if (certificates === undefined || needsNoWarning || (certificates.isOptional && issuer.hasAddress)) return [];
  const { step, isHelper } = certificates;
  const front = isHelper ? findServerOfHelper(members) : issuer;
  const cause =
    `${issuer.name} gets certificates by itself, ` +
    'but the internet reaches only the load balancer, which has its own.';
  if (front === undefined) return [`${cause} Leave it out, and give your web server a URL ${DOCS}`];
  const steps = isHelper
    ? `Leave it out, and let ${front.name} ${step}`
    : `To use the load balancer's certificates, ${step}`;
  if (front.host !== undefined) return [`${cause} ${steps} ${DOCS}`];
  if (plan?.kind !== 'bypass' || plan.proxy !== front) {
    const lines = writeHostLabelLines([proposeProxyAddress(front, members)]);
    return [[`${cause} ${steps} ${DOCS}. For a public URL, add:`, ...lines].join('\n')];
  }
  const remaining = plan.addresses.filter(({ service }) => service.host === undefined);
  const leaveOut = `${front.name} only routes, so leave out ${joinNames([...new Set([front, issuer])])} ${DOCS}`;
  if (remaining.length > 0)
    return [[`${cause} ${leaveOut}. For public URLs, add:`, ...writeHostLabelLines(remaining)].join('\n')];
  // All services behind the proxy have their own URLs, so the proxy is idle and needs no warning. The exception is a
  // proxy with a helper such as certbot, because it may not start without the helper's certificate.
  return isHelper ? [`${cause} ${leaveOut}`] : [];
}

/** Finds the passwords and IP lists of a proxy that the load balancer's URL for a service bypasses or breaks. */
function findBypassedProtections({
  name,
  routes,
  hasAddress,
  addressLists,
  proxy: ownProxy,
}: Member): readonly BypassedProtection[] {
  if (!hasAddress) return [];
  const lists = addressLists.map(({ description, edit }) => {
    const found = `sees each request come from a private IP address, so ${description} admits all clients or none`;
    const warning = `${name} ${found}. To let it read X-Forwarded-For, ${edit} ${DOCS}`;
    return { service: name, warning, found, remedy: `the address in X-Forwarded-For: ${edit} ${DOCS}` };
  });
  // Lists the proxy's passwords and IP lists that visitors bypass when the load balancer sends them straight to this
  // service. Nothing is bypassed if this service is the proxy itself, because the requests then still pass through it.
  const guards = ownProxy?.finds === undefined ? [...new Set(routes.flatMap((route) => route.guards))] : [];
  if (guards.length === 0) return lists;
  const open = `open to everybody, without ${guards.join(', and ')}`;
  const accept = `If that is right, remove what it declares for ${routes[0]?.proxy}`;
  const warning = `the URL of ${name} is ${open}. ${accept}`;
  const remedy = `a URL for the proxy instead ${DOCS}, or a private host (\`everswarm docs private\`). ${accept}`;
  return [...lists, { service: name, warning, found: `would get a URL that is ${open}`, remedy }];
}

function describeSocketMount(member: Member, members: readonly Member[]): readonly string[] {
  const { name, tree: service, proxy: ownProxy } = member;
  const path = socketOf(service);
  if (path === undefined || ownProxy?.certificates?.isHelper) return [];
  // Finds the proxies that use this service's Docker socket: the service itself, or a proxy without a socket, which
  // reaches Docker through this service.
  const socketUsers = members.filter(
    (one) => one.proxy?.finds !== undefined && (one === member || !socketOf(one.tree)),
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
