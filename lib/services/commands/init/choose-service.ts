import { shortList } from '../../../base/text/few.ts';
import { listPublicPorts } from '../../compose/ports.ts';
import { isOnManager, socketOf } from '../../compose/proxies/recognise.ts';
import { labelsOfAll } from '../../compose/proxies/routes.ts';
import { fieldAt, findUnsetVariables, itemsOf } from '../../compose/values/tree.ts';
import {
  APPLICATION_NAMES,
  FRONT_END_NAMES,
  findPrivateKind,
  isProxyService,
  isSideService,
  mayRunTool,
} from '../../compose/visitors/kinds.ts';
import { type EntrancePlan, planEntrance } from '../../compose/visitors/plan-entrance.ts';
import {
  findInternalHost,
  findObstacleToAddress,
  isOpenAnyway,
  type ProposedAddress,
} from '../../compose/visitors/proposed-address.ts';
import type { ServiceFacts } from '../../compose/visitors/service-facts.ts';
import {
  describeToolBehind,
  findWebPorts,
  isUsualWebPort,
  onlyRedirects,
  speaksTls,
} from '../../compose/visitors/web-port.ts';
import { findProtection } from './find-protection.ts';

/** The service that gets the project's URL. If `doubt` is set, it says why the user must be asked first. */
type ChosenService =
  | { readonly service: ServiceFacts; readonly doubt?: undefined }
  | { readonly service: ServiceFacts | undefined; readonly doubt: string };

/** The services that `everswarm init` makes public, or only proposes if it has a doubt. */
export type EntryServiceChoice = ChosenService & {
  /** What happens to the project's proxy. @default there is no proxy, or it works like any web server */
  readonly plan?: EntrancePlan | undefined;
  /** The URLs that the plan offers. The first is that of `service`. @default the files name no URL */
  readonly offered?: readonly ProposedAddress[];
};

/**
 * `init` scores the services to find the one for visitors. The best must lead by this many points, or the user is
 * asked, because the choice would be a guess.
 */
const CLEAR_LEAD = 2;

interface ChoiceOptions {
  /** Whether the user has chosen a host with `--host`. @default false */
  readonly isHostTyped?: boolean;
  /**
   * A file that `docker compose` reads but `deploy` doesn't, and the services with that file, if it can be read.
   * @default none
   */
  readonly override?: { readonly path: string; readonly services: readonly ServiceFacts[] | undefined } | undefined;
}

/**
 * Chooses the services that get URLs. Each choice has a doubt unless any visitor could reach its services before.
 * @param services the services that `deploy` deploys
 */
export function chooseEntryService(
  services: readonly ServiceFacts[],
  { isHostTyped = false, override }: ChoiceOptions = {},
): EntryServiceChoice {
  const choice = proposeServices(services, planEntrance(services, { isHostTyped }));
  if (choice.doubt !== undefined) return choice;
  const names = (choice.offered ?? [choice]).map(({ service }) => service.name);
  const findFirstProtection = (all: readonly ServiceFacts[]): string | undefined => {
    const plan = planEntrance(all, { isHostTyped });
    return all.flatMap((service) => (names.includes(service.name) && findProtection(service, plan, all)) || [])[0];
  };
  const unreadable = "which `init` can't read, a port may be closed";
  const ofOverride = override && (override.services ? findFirstProtection(override.services) : unreadable);
  const doubt = findFirstProtection(services) ?? (ofOverride && `with ${override.path}, ${ofOverride}`);
  return { ...choice, ...withDoubt(doubt) };
}

/**
 * Returns the project's own Caddy, if it works unchanged only on the ports 80 and 443 of a cluster with one machine.
 * @param typedService the value of `--service`, which may choose another service instead
 */
export function findDirectProxy(
  { plan }: EntryServiceChoice,
  typedService: string | undefined,
): ServiceFacts | undefined {
  if (plan?.kind !== 'keep' || plan.entrance.kind !== 'direct') return undefined;
  const { service } = plan.address;
  return (typedService ?? service.name) === service.name && service.host === undefined ? service : undefined;
}

function proposeServices(services: readonly ServiceFacts[], plan: EntrancePlan | undefined): EntryServiceChoice {
  if (plan === undefined) return chooseByScore(services, []);
  if (plan.kind === 'keep') {
    const { service } = plan.address;
    return { service, plan, offered: [plan.address], ...withDoubt(doubtKeptProxy(plan, services)) };
  }
  const usable = plan.addresses.filter(isUsable);
  const withheld = plan.addresses.filter((address) => !isUsable(address));
  const scored = chooseByScore(services, withheld);
  if (isEntranceBesideRoutes(scored, plan)) return { ...scored, plan };
  const routed = usable.map(({ service }) => service);
  const score = (address: ProposedAddress): number => {
    const isPartOfSite = address.path !== '';
    const isInternal = findInternalHost(address) !== undefined;
    return scoreService(address.service, routed) - (isPartOfSite ? 100 : 0) - (isInternal ? 200 : 0);
  };
  const offered = usable.toSorted((address, other) => score(other) - score(address));
  const [main] = offered;
  if (main === undefined) return { ...scored, plan };
  return { service: main.service, plan, offered };
}

/** A whole site is worth its URL even if the labels leave out a further route, which `init` then names. */
function isUsable(address: ProposedAddress): boolean {
  return findObstacleToAddress(address.path === '' ? { ...address, missed: [] } : address) === undefined;
}

/** Whether visitors come in through a service without routes, such as a frontend or an nginx with a port of its own. */
function isEntranceBesideRoutes(
  { service, doubt }: ChosenService,
  { proxy, addresses }: Extract<EntrancePlan, { kind: 'bypass' }>,
): boolean {
  if (service === undefined || service === proxy || listPublicPorts(service.tree).length === 0) return false;
  if (addresses.some((address) => address.service === service)) return false;
  // Without a known proxy, this one may stand in front of the routed services, so a doubt is no reason to go around it.
  return doubt === undefined || (proxy === undefined && isProxyService(service));
}

const withDoubt = (doubt: string | undefined) => (doubt === undefined ? {} : { doubt });

function describeOwnHttps({ name }: ServiceFacts): string {
  return `${name} serves HTTPS itself, so its port for HTTP may only redirect`;
}

function doubtKeptProxy(
  { address, entrance }: Extract<EntrancePlan, { kind: 'keep' }>,
  services: readonly ServiceFacts[],
): string | undefined {
  const { service } = address;
  const { name, proxy } = service;
  if (entrance.kind === 'none') return describeOwnHttps(service);
  const internalHost = findInternalHost(address);
  if (internalHost !== undefined) return `${name} serves ${internalHost}, which is a host of a private network`;
  const [limit] = [...(proxy?.limits ?? []), ...listUnknownMiddlewares(service, services)];
  if (limit !== undefined) return `${name} has settings that may depend on the visitor's IP address: ${limit}`;
  const objection = findsAllServices(service, services)
    ? describeToolBehind(service, services)
    : findObjection(service, services);
  if (objection !== undefined) return `${name} ${objection}`;
  return entrance.kind === 'balancer' && entrance.protocol === 'http' ? findDoubt(service, services) : undefined;
}

/** A login service or a plugin may let private addresses pass, and Traefik will see no others. */
function listUnknownMiddlewares({ proxy }: ServiceFacts, services: readonly ServiceFacts[]): readonly string[] {
  if (proxy?.server !== 'Traefik') return [];
  const labels = [...(proxy.middlewares ?? []), ...labelsOfAll(services.map(({ tree }) => tree))];
  return labels.flatMap(([label]) => {
    if (label.includes('.clientauth')) return 'client certificates';
    const name = /\.middlewares\.([^.]+)\.(forwardauth|plugin|ratelimit)\b/.exec(label)?.[1];
    return name === undefined ? [] : `the middleware ${name}`;
  });
}

/** Whether a proxy that reads labels is set up for a Swarm, so that it finds each service that has a route. */
function findsAllServices({ proxy, tree }: ServiceFacts, services: readonly ServiceFacts[]): boolean {
  const routes = services.flatMap((service) => service.routes);
  return proxy?.finds?.where === 'swarm' && isOnManager(tree) && routes.every(({ isOnService }) => isOnService);
}

/** @param withheld the URLs that can't take the place of a proxy's routes */
function chooseByScore(services: readonly ServiceFacts[], withheld: readonly ProposedAddress[]): ChosenService {
  const objectTo = (candidate: ServiceFacts): string | undefined => {
    const address = withheld.find(({ service }) => service === candidate);
    if (address === undefined) return findObjection(candidate, services);
    const isPublicAlready = isOpenAnyway(address) && candidate.routes.every(({ guards }) => guards.length === 0);
    return isPublicAlready ? findObjection(candidate, services) : findObstacleToAddress(address);
  };
  const serving = services.filter(
    (candidate) => findWebPorts(candidate).length > 0 || candidate.routes.length > 0 || speaksTls(candidate),
  );
  const objections = new Map(serving.map((candidate) => [candidate, objectTo(candidate)]));
  const candidates = serving.filter((candidate) => objections.get(candidate) === undefined);
  const scores = new Map(candidates.map((candidate) => [candidate, scoreService(candidate, candidates)]));
  const score = (candidate: ServiceFacts): number => scores.get(candidate) ?? 0;
  const ranked = candidates.toSorted((candidate, other) => score(other) - score(candidate));
  const [best] = ranked;
  const unknownPortDoubt = best !== undefined && isProxyService(best) ? undefined : describeUnknownPort(services);
  if (unknownPortDoubt !== undefined) return { service: undefined, doubt: unknownPortDoubt };
  if (best === undefined) {
    // Lists why no service can get the public URL. Proxies come before admin tools and databases, because a proxy's
    // reason says more about the project.
    const reasons = serving
      .toSorted((candidate, other) => Number(!findPrivateKind(other)) - Number(!findPrivateKind(candidate)))
      .map((candidate) => `${candidate.name} ${objections.get(candidate)}`);
    const doubt = reasons.length > 2 ? `${reasons[0]}, and no other service is for visitors` : reasons.join(', and ');
    return { service: undefined, doubt: doubt || 'no service names a port for HTTP' };
  }
  const closeCandidates = ranked.filter((candidate) => score(best) - score(candidate) < CLEAR_LEAD);
  if (closeCandidates.length > 1) {
    return {
      service: best,
      doubt: `visitors may come to any of ${shortList(closeCandidates.map(({ name }) => name))}`,
    };
  }
  if (onlyRedirects(best)) return { service: best, doubt: describeOwnHttps(best) };
  const doubt = findDoubt(best, services);
  return doubt === undefined ? { service: best } : { service: best, doubt };
}

/**
 * Returns why `init` must not give this service the public URL without asking the user, or `undefined` if nothing
 * speaks against it. The text follows the service's name in a sentence, e.g. `is a mail catcher`.
 */
function findObjection(service: ServiceFacts, services: readonly ServiceFacts[]): string | undefined {
  const { routes, proxy } = service;
  const readsLabels = proxy?.finds !== undefined || (isProxyService(service) && socketOf(service.tree) !== undefined);
  if (readsLabels && routes.length === 0) return 'is a proxy that reads labels';
  const kind = findPrivateKind(service);
  if (kind !== undefined) return `is ${kind}`;
  return describeToolBehind(service, services);
}

function scoreService(service: ServiceFacts, candidates: readonly ServiceFacts[]): number {
  const { name, ports, routes, isBuilt } = service;
  const webPorts = findWebPorts(service);
  const webPortEntries = ports.filter(({ target }) => webPorts.includes(target));
  const isOffered = routes.length > 0 || speaksTls(service) || webPortEntries.some(({ reach }) => reach === 'open');
  const isMain = !isSideService(service);
  const isNeeded = candidates.some((candidate) => candidate.needs.includes(name) && !isSideService(candidate));
  const points: readonly (readonly [number, boolean])[] = [
    [5, isOffered],
    [3, !isOffered && webPortEntries.some(({ reach }) => reach === 'local')],
    [5, isProxyService(service) && isMain],
    [3, FRONT_END_NAMES.test(name) && isMain],
    [1, isBuilt || (APPLICATION_NAMES.test(name) && isMain)],
    [1, webPorts.some(isUsualWebPort)],
    [2, speaksTls(service) || webPortEntries.some(({ outside }) => outside === 80)],
    // A service gets 2 points as the likely main service if others are named after it, as `shop-search` is named after
    // `shop`.
    [2, candidates.some((candidate) => candidate.name.replace(/[-_][^-_]+$/, '') === name && candidate !== service)],
    [-2, isNeeded && !isProxyService(service)],
    [-3, !isMain],
  ];
  return points.reduce((sum, [worth, counts]) => sum + (counts ? worth : 0), 0);
}

/**
 * Returns a sentence about the first service whose published port depends on a variable that is not set. `init` then
 * asks the user, because that service may be the one that should get the public URL.
 */
function describeUnknownPort(services: readonly ServiceFacts[]): string | undefined {
  return services.flatMap((service) => {
    const [unset] = itemsOf(fieldAt(service.tree, 'ports')).flatMap(findUnsetVariables);
    const counts = unset !== undefined && service.published.length === 0 && findPrivateKind(service) === undefined;
    return counts && service.hasOtherPorts ? [`the port of ${service.name} needs the variable ${unset}`] : [];
  })[0];
}

function findDoubt(service: ServiceFacts, services: readonly ServiceFacts[]): string | undefined {
  const { name, ports } = service;
  const webPorts = findWebPorts(service);
  if (webPorts.length === 0) return `the files don't say at which port ${name} speaks HTTP`;
  if (webPorts.length > 1) return `${name} may speak HTTP at any of its ports ${shortList(webPorts.map(String))}`;
  const others = services.filter((other) => other !== service);
  const main = others.find(
    (other) => other.published.length > 0 && !isSideService(other) && findPrivateKind(other) === undefined,
  );
  if (isSideService(service) && main !== undefined) return `${name} may be an admin tool for ${main.name}`;
  if (mayRunTool(service)) return `the command of ${name} may start a tool without a login`;
  const isOpen = ports.some(({ target, reach }) => webPorts.includes(target) && reach === 'open');
  const proxy = others.find((other) => isProxyService(other) && other.published.length > 0);
  return isOpen || proxy === undefined ? undefined : `${name} is only reached through ${proxy.name}`;
}
