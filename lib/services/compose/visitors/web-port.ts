import { parseImageName } from '../../docker/image-name.ts';
import { DATABASE_PORTS } from '../../docker/programs.ts';
import { fieldAt, fieldsOf, textsOf } from '../values/tree.ts';
import { findPrivateKind, isOperatorTool, isProxyService } from './kinds.ts';
import type { ServiceFacts } from './service-facts.ts';

const WEB_PORTS = [80, 8080, 3000, 8000, 5000, 4000, 4200, 5173, 8081, 8888];
const TLS_PORTS = [443, 4443, 8443, 9443];
/** The usual ports of VNC, of debuggers, and of tools that reload a page in the browser. */
export const DEBUG_PORTS = [5900, 9229, 9230, 5005, 2345, 9003, 35729, 24678];
/**
 * Ports at which a service is assumed not to speak HTTP: the usual ports of FTP, SSH, mail, LDAP, databases, queues,
 * VNC, debuggers, gRPC, VPNs and games.
 */
const NON_HTTP_PORTS = [
  ...[21, 22, 2222, 25, 110, 143, 465, 587, 993, 995, 1025, 389, 636, 445],
  ...DATABASE_PORTS,
  ...DEBUG_PORTS,
  ...[8883, 50051, 500, 1194, 4500, 51820, 25565, 27015],
];

export const isUsualWebPort = (port: number): boolean => WEB_PORTS.includes(port);

export const maySpeakHttp = (port: number): boolean => ![...TLS_PORTS, ...NON_HTTP_PORTS].includes(port);

export function speaksTls({ ports }: ServiceFacts): boolean {
  return ports.some(({ target, outside, reach }) => reach === 'open' && (target === 443 || outside === 443));
}

/**
 * Finds the ports in the container at which a service most likely speaks HTTP. If the files are clear, that is one
 * port.
 */
export function findWebPorts(service: ServiceFacts): readonly number[] {
  const { ports, routes, tree } = service;
  const routed = routes.filter(({ protocol }) => protocol === 'http');
  const main = routed.some(({ paths }) => servesRootPath(paths))
    ? routed.filter(({ paths }) => servesRootPath(paths))
    : routed;
  const labelled = [...new Set(main.flatMap(({ port }) => port ?? []))];
  if (labelled.length > 0) return labelled;
  if (routed.length < routes.length) return [];
  const check = textsOf(fieldAt(tree, 'healthcheck', 'test')).join(' ');
  const checked = Number(/http:\/\/(?:localhost|127\.0\.0\.1):(\d+)/.exec(check)?.[1]);
  const udp = ports.filter(({ protocol }) => protocol !== 'tcp').map(({ target }) => target);
  const isOther = (port: number) => !maySpeakHttp(port) || udp.includes(port);
  let candidates = ports.filter(({ target, outside }) => outside !== 443 && (target === checked || !isOther(target)));
  // If the service publishes any port to the outside, only its published ports remain candidates for the URL, because
  // its other ports are not meant for visitors.
  if (ports.some(({ reach }) => reach === 'open') && routes.length === 0) {
    candidates = candidates.filter(({ reach }) => reach === 'open');
  }
  const preferences: readonly ((port: (typeof ports)[number]) => boolean)[] = [
    ({ reach }) => reach !== 'exposed',
    ({ outside }) => outside === 80,
    ({ target }) => target === 80,
    ({ target }) => isUsualWebPort(target),
    ({ target }) => target === checked,
    ({ outside = 0 }) => isUsualWebPort(outside),
  ];
  for (const prefers of preferences) if (candidates.some(prefers)) candidates = candidates.filter(prefers);
  // The images of nginx, httpd and WordPress expose only port 80. A proxy then takes that port by itself, so the
  // service's labels for the proxy often name no port.
  const exposesOnly80 = ['nginx', 'httpd', 'wordpress'].includes(parseImageName(service.image).name);
  if (candidates.length === 0 && routes.length > 0 && exposesOnly80) return [80];
  return [...new Set(candidates.map(({ target }) => target))];
}

const servesRootPath = (paths: readonly string[]): boolean => paths.length === 0 || paths.includes('/');

const REDIRECT = /(return\s+30\d|rewrite(rule)?\s+\S+|redir(ect)?(\s+\S+){0,2})\s+"?https:|scheme https|redirections/i;

export function redirectsToHttps({ settings, tree }: ServiceFacts): boolean {
  return REDIRECT.test([settings, ...textsOf(fieldAt(tree, 'command'))].join('\n'));
}

const SERVES_HTTP = /\blisten\s+(\S*:)?80(80)?\b|^\s*(:80\b|http:\/\/)/m;

/**
 * Whether a service may answer plain HTTP only with a redirect to HTTPS, as Caddy does by default. The load balancer
 * forwards requests as plain HTTP, so visitors would be redirected forever.
 */
export function onlyRedirects(service: ServiceFacts): boolean {
  const { ports, settings, proxy } = service;
  if (proxy?.certificates !== undefined && !proxy.certificates.isHelper) return true;
  if (!speaksTls(service)) return false;
  if (redirectsToHttps(service)) return true;
  const hasHttp3 = ports.some(({ target, protocol }) => target === 443 && protocol === 'udp');
  return findWebPorts(service).length === 0 || ((hasHttp3 || isProxyService(service)) && !SERVES_HTTP.test(settings));
}

/**
 * Finds the services that a proxy forwards requests to, by searching the proxy's configuration files for `name:port`.
 */
export function findUpstreams(
  { settings }: ServiceFacts,
  services: readonly ServiceFacts[],
): readonly { service: ServiceFacts; port: number }[] {
  return [...settings.matchAll(/(?<![\w.-])([\w.-]+):(\d{2,5})\b/g)].flatMap(([, host = '', port]) => {
    const service = findServiceByHost(host, services);
    return service === undefined ? [] : [{ service, port: Number(port) }];
  });
}

/** Lists the services to which a proxy forwards requests, by its settings or by their labels. */
export function listServicesBehind(proxy: ServiceFacts, services: readonly ServiceFacts[]): readonly ServiceFacts[] {
  const named = [...proxy.settings.matchAll(/(?:\bproxy_pass\s+https?:\/\/|\b(?:reverse_proxy|server)\s+)([\w.-]+)/g)];
  const behind = [
    ...findUpstreams(proxy, services).map(({ service }) => service),
    ...named.flatMap(([, host = '']) => findServiceByHost(host, services) ?? []),
    ...(proxy.proxy?.finds === undefined ? [] : services.filter(({ routes }) => routes.length > 0)),
  ];
  return [...new Set(behind)].filter(({ name }) => name !== proxy.name);
}

/** Finds the one service that other containers reach under a name, which may also be a `container_name` or an alias. */
export function findServiceByHost(host: string, services: readonly ServiceFacts[]): ServiceFacts | undefined {
  const named = services.find(({ name }) => name === host);
  if (named !== undefined) return named;
  const links = services.flatMap(({ tree }) => textsOf(fieldAt(tree, 'links')));
  const [only, ...others] = services.filter(({ name, tree }) => {
    const aliases = [...fieldsOf(fieldAt(tree, 'networks')).values()].map((network) => fieldAt(network, 'aliases'));
    const fields = [fieldAt(tree, 'container_name'), fieldAt(tree, 'hostname'), ...aliases];
    return fields.flatMap(textsOf).includes(host) || links.includes(`${name}:${host}`);
  });
  return others.length === 0 ? only : undefined;
}

/** Says which admin tool a proxy may lead to, in words that follow the proxy's name. */
export function describeToolBehind(service: ServiceFacts, services: readonly ServiceFacts[]): string | undefined {
  if (!isProxyService(service)) return undefined;
  const others = services.filter((other) => other !== service);
  const upstreamNames = [...service.needs, ...listServicesBehind(service, services).map(({ name }) => name)];
  const isAlone = others.every((other) => findPrivateKind(other) !== undefined);
  const tool = others.find((other) => isOperatorTool(other) && (isAlone || upstreamNames.includes(other.name)));
  return tool && `may lead to ${tool.name}, which is ${findPrivateKind(tool)}`;
}
