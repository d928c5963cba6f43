import { shortList } from '../../../base/text/few.ts';
import { socketOf } from '../../compose/proxies/recognise.ts';
import { fieldAt, findUnsetVariables, itemsOf, textsOf } from '../../compose/values/tree.ts';
import {
  APPLICATION_NAMES,
  FRONT_END_NAMES,
  findPrivateKind,
  isOperatorTool,
  isProxyService,
  isSideService,
  mayRunTool,
} from './kinds.ts';
import type { ServiceFacts } from './service-facts.ts';
import { findWebPorts, isUsualWebPort, servesRootPath, speaksTls } from './web-port.ts';

/**
 * The service that `everswarm init` gives the project's public URL. If `doubt` is set, it says why the user must be
 * asked first, and `service` is only a proposal.
 */
export type EntryServiceChoice =
  | { readonly service: ServiceFacts; readonly port?: undefined; readonly doubt?: undefined }
  | { readonly service: ServiceFacts | undefined; readonly port?: number; readonly doubt: string };

/**
 * `init` scores the services to find the one for visitors. The best must lead by this many points, or the user is
 * asked, because the choice would be a guess.
 */
const CLEAR_LEAD = 2;

/** Chooses the service that gets the project's URL. @param services the services that `deploy` deploys */
export function chooseEntryService(services: readonly ServiceFacts[]): EntryServiceChoice {
  const serving = services.filter(
    (candidate) => findWebPorts(candidate).length > 0 || candidate.routes.length > 0 || speaksTls(candidate),
  );
  const objections = new Map(serving.map((candidate) => [candidate, findObjection(candidate, services)]));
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
  if (onlyRedirects(best)) {
    const doubt = `${best.name} serves HTTPS itself, so its port for HTTP may only redirect`;
    // The best candidate is a proxy whose HTTP port may only redirect, so one of the proxy's upstream services is
    // proposed for the public URL instead. Port 9000 is skipped, because it is mostly PHP's FastCGI and not HTTP.
    const upstream = findUpstreams(best, services).find(
      ({ service, port }) => port !== 9000 && !findPrivateKind(service),
    );
    // Checks whether the proxy's settings have a password or an IP filter. If so, no service behind the proxy is
    // proposed for the public URL, because the load balancer would reach that service without the proxy's protection.
    const restrictsAccess = /auth_(basic|request)|basic_?auth|forward_auth|(remote|client)_ip|\ballow\s+\d/.test(
      best.settings,
    );
    return restrictsAccess ? { service: undefined, doubt } : { service: ranked[1], ...upstream, doubt };
  }
  const doubt = findDoubt(best, services);
  return doubt === undefined ? { service: best } : { service: best, doubt };
}

/**
 * Returns why `init` must not give this service the public URL without asking the user, or `undefined` if nothing
 * speaks against it. The text follows the service's name in a sentence, e.g. `is a mail catcher`.
 */
function findObjection(service: ServiceFacts, services: readonly ServiceFacts[]): string | undefined {
  const { routes, needs, proxy } = service;
  const readsLabels = proxy?.finds !== undefined || (isProxyService(service) && socketOf(service.tree) !== undefined);
  if (readsLabels && routes.length === 0) return 'is a proxy that reads labels';
  const kind = findPrivateKind(service);
  if (kind !== undefined) return `is ${kind}`;
  const [guard] = routes.flatMap(({ guards }) => guards);
  if (guard !== undefined) return `would lose ${guard}`;
  if (!isProxyService(service)) return undefined;
  const others = services.filter((other) => other !== service);
  const upstreamNames = [...needs, ...findUpstreams(service, services).map((other) => other.service.name)];
  const isAlone = others.every((other) => findPrivateKind(other) !== undefined);
  const tool = others.find((other) => isOperatorTool(other) && (isAlone || upstreamNames.includes(other.name)));
  return tool && `may lead to ${tool.name}, which is ${findPrivateKind(tool)}`;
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
    [-4, routes.length > 0 && !routes.some(({ paths }) => servesRootPath(paths))],
  ];
  return points.reduce((sum, [worth, counts]) => sum + (counts ? worth : 0), 0);
}

const REDIRECT = /(return\s+30\d|rewrite(rule)?\s+\S+|redir(ect)?(\s+\S+){0,2})\s+"?https:|scheme https|redirections/i;

const SERVES_HTTP = /\blisten\s+(\S*:)?80(80)?\b|^\s*(:80\b|http:\/\/)/m;

/**
 * Whether a service may answer plain HTTP only with a redirect to HTTPS, which never ends behind the load balancer.
 * Caddy redirects by default.
 */
function onlyRedirects(service: ServiceFacts): boolean {
  const { ports, settings, proxy, tree } = service;
  if (proxy?.certificates !== undefined && !proxy.certificates.isHelper) return true;
  if (!speaksTls(service)) return false;
  if (REDIRECT.test([settings, ...textsOf(fieldAt(tree, 'command'))].join('\n'))) return true;
  const hasHttp3 = ports.some(({ target, protocol }) => target === 443 && protocol === 'udp');
  return hasHttp3 || findWebPorts(service).length === 0 || (isProxyService(service) && !SERVES_HTTP.test(settings));
}

/**
 * Finds the services that a proxy forwards requests to, by searching the proxy's configuration files for `name:port`.
 */
function findUpstreams(
  { settings }: ServiceFacts,
  services: readonly ServiceFacts[],
): readonly { service: ServiceFacts; port: number }[] {
  return [...settings.matchAll(/(?<![\w.-])([\w.-]+):(\d{2,5})\b/g)].flatMap(([, host, port]) => {
    const service = services.find(({ name }) => name === host);
    return service === undefined ? [] : [{ service, port: Number(port) }];
  });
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
  const { name, ports, routes } = service;
  const webPorts = findWebPorts(service);
  if (webPorts.length === 0) return `the files don't say at which port ${name} speaks HTTP`;
  if (webPorts.length > 1) return `${name} may speak HTTP at any of its ports ${shortList(webPorts.map(String))}`;
  if (routes.length > 0) {
    const paths = routes.flatMap((route) => route.paths);
    return routes.some((route) => servesRootPath(route.paths))
      ? undefined
      : `${name} is public only at ${shortList(paths)}`;
  }
  const others = services.filter((other) => other !== service);
  const main = others.find(
    (other) => other.published.length > 0 && !isSideService(other) && findPrivateKind(other) === undefined,
  );
  if (isSideService(service) && main !== undefined) return `${name} may be an admin tool for ${main.name}`;
  if (mayRunTool(service)) return `the command of ${name} may start a tool without a login`;
  // Looks for another service through which visitors may be meant to come in: a service with a reverse proxy's routing
  // labels, or a proxy that publishes a port.
  const otherEntryService = others.find(
    (other) => other.routes.length > 0 || (isProxyService(other) && other.published.length > 0),
  );
  const reach = ports.filter(({ target }) => webPorts.includes(target)).map((port) => port.reach);
  if (reach.includes('open')) return undefined;
  if (otherEntryService !== undefined && isProxyService(otherEntryService))
    return `${name} is only reached through ${otherEntryService.name}`;
  return reach.includes('local') || (webPorts.every(isUsualWebPort) && otherEntryService === undefined)
    ? undefined
    : `${name} publishes no port`;
}
