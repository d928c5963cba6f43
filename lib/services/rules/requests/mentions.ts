/** Finds the host names by which a service reaches other services, as far as its settings show them. */

import { findHostsInCommand } from '../../compose/order/hosts.ts';
import type { TranslationResults } from '../../compose/results.ts';
import { containerOf, type ServiceSpec } from '../../docker/service-spec.ts';

/** Matches a variable whose whole value is a host, such as `UPSTREAM=web`. */
const HOST_VARIABLE = /^\w*(?:ADDR|ADDRESS|HOSTS|UPSTREAM|BACKEND|ENDPOINT|URL)=([\w.-]+)$/i;
const HTTP_URL = /\b(?:https?|wss?|grpc|h2c):\/\/(?:[^\s/@]{1,200}@)?([\w.-]+)(?::\d+)?(\/\w*)?/g;
/** A worker may answer at these paths, too. */
const MONITORING_PATH = /^\/(metrics|health|live|ready|ping)/;
/** Matches the directives with which nginx and Caddy name an upstream server. */
const PROXY_DIRECTIVE = /\b(?:\w{1,10}_pass|server|reverse_proxy|php_fastcgi|to|set[ \t]+\$\w+)[ \t]+([^;{\n]*)/g;

/** Swarm also resolves `tasks.web`, to the tasks of `web`. */
const toServiceName = (host: string): string => host.toLowerCase().replace(/^tasks\./, '');

function listSettings(spec: ServiceSpec): readonly string[] {
  const { Env, Command, Args } = containerOf(spec);
  return [...(Env ?? []), [...(Command ?? []), ...(Args ?? [])].join(' ')];
}

function findUrlHosts(text: string): readonly string[] {
  return [...text.matchAll(HTTP_URL)].flatMap(([, host = '', path = '']) => (MONITORING_PATH.test(path) ? [] : host));
}

/** Lists the hosts in a service's variables and command, whatever their protocol. */
export function listMentionedHosts(spec: ServiceSpec): readonly string[] {
  return listSettings(spec)
    .flatMap((text) => HOST_VARIABLE.exec(text)?.[1] ?? findHostsInCommand(text))
    .map(toServiceName);
}

/** Lists the hosts of the HTTP URLs in a service's variables and command. */
export function listRequestedHosts(spec: ServiceSpec): readonly string[] {
  return listSettings(spec).flatMap(findUrlHosts).map(toServiceName);
}

/** Lists the hosts to which a proxy's configuration files send requests. */
export function listUpstreamHosts(proxy: string, { proxyFiles }: TranslationResults): readonly string[] {
  const text = [...(proxyFiles?.get(proxy)?.texts.values() ?? [])].join('\n').replace(/(^|\s)#.*/g, '$1');
  const operands = [...text.matchAll(PROXY_DIRECTIVE)].flatMap(([, words = '']) => words.split(/[\s"']+/));
  const hosts = operands.flatMap((word) => /^([\w.-]+)(:[\d$]|$)/.exec(word)?.[1] ?? []);
  return [...hosts, ...findUrlHosts(text)].map(toServiceName);
}

export function listDependencies(name: string, { order }: TranslationResults): readonly string[] {
  return (order?.needs.get(name) ?? []).map(({ service }) => service.toLowerCase());
}

/** Whether a service asks Traefik, caddy-docker-proxy or nginx-proxy for requests. Those proxies don't use its name. */
export function hasProxyRoute(spec: ServiceSpec): boolean {
  const { Labels, Env } = containerOf(spec);
  const labels = { ...Labels, ...spec.Labels };
  const isEnabled = labels['traefik.enable'];
  const names = Object.keys(labels);
  if (isEnabled !== 'false' && names.some((name) => /^traefik\.(http|frontend)\./.test(name))) return true;
  return (
    names.some((name) => /^caddy(_\d+)?$/.test(name)) || (Env ?? []).some((one) => one.startsWith('VIRTUAL_HOST='))
  );
}
