import { labelsIn } from '../labels.ts';
import { fieldAt, type Tree, textOf } from '../values/tree.ts';
import { type DeclaredRoute, type ProxyRoute, type ProxySettings, parseProxyPort, splitProxyList } from './route.ts';
import { readTraefikRoutes } from './traefik-routes.ts';

/**
 * The HTTP routes that a service's labels and variables declare for Traefik, nginx-proxy or caddy-docker-proxy.
 * @param middlewares the labels of middlewares that the project defines elsewhere. An unknown middleware is assumed to
 * restrict access.
 */
export function readProxyRoutes(service: Tree, middlewares: ProxySettings = new Map()): readonly ProxyRoute[] {
  const allLabels = new Map([...middlewares, ...labelsOfAll([service])]);
  const readRoutesFromLabels = (labels: ProxySettings) => [
    ...readTraefikRoutes(labels, allLabels),
    ...readCaddyRoutes(labels),
  ];
  const onContainers = [
    ...readRoutesFromLabels(labelsOf(service)),
    ...readNginxRoutes(readProxySettings(fieldAt(service, 'environment'))),
  ];
  return [
    ...readRoutesFromLabels(labelsOf(service, 'deploy')).map((route) => ({ ...route, isOnService: true })),
    ...onContainers.map((route) => ({ ...route, isOnService: false })),
  ];
}

/**
 * Reads a service's `labels` or `environment` into a map of settings for a reverse proxy. The names are put in lower
 * case, so that a lookup ignores their case.
 */
export function readProxySettings(field: Tree | undefined): ProxySettings {
  return new Map([...labelsIn(field)].map(([name, value]) => [name.trim().toLowerCase(), textOf(value)?.trim() ?? '']));
}

/** Lists the labels of these services and of their containers. If a name occurs twice, the last label counts. */
export function labelsOfAll(services: readonly Tree[]): readonly (readonly [name: string, value: string])[] {
  return services.flatMap((service) => [...labelsOf(service), ...labelsOf(service, 'deploy')]);
}

function labelsOf(service: Tree, ...below: readonly string[]): ProxySettings {
  return readProxySettings(fieldAt(service, ...below, 'labels'));
}

/** Reads the variables for nginx-proxy. Source: github.com/nginx-proxy/nginx-proxy, docs/README.md */
function readNginxRoutes(variables: ProxySettings): readonly DeclaredRoute[] {
  const [hosts = '', path = '', protocol = ''] = ['host', 'path', 'proto'].map((one) =>
    variables.get(`virtual_${one}`),
  );
  if (!variables.has('virtual_host')) return [];
  return [
    {
      proxy: 'nginx-proxy',
      hosts: splitProxyList(hosts),
      paths: path.startsWith('/') ? [path] : [],
      port: parseProxyPort(variables.get('virtual_port')),
      protocol: protocol.toLowerCase() || 'http',
      guards: [
        ...(variables.get('network_access') === 'internal' ? ['the IP list of NETWORK_ACCESS'] : []),
        ...(path.startsWith('~') ? ['the pattern in VIRTUAL_PATH'] : []),
      ],
      rewrites: (variables.get('virtual_dest') ?? '') === '' ? [] : ['VIRTUAL_DEST'],
    },
  ];
}

/** Caddy's directives and matchers that restrict access, each with its description for messages. */
export const CADDY_GUARDS: Readonly<Record<string, string>> = {
  basicauth: 'the password of basicauth',
  basic_auth: 'the password of basic_auth',
  forward_auth: 'the login of forward_auth',
  authorize: 'the login of authorize',
  remote_ip: 'the IP list of remote_ip',
  client_ip: 'the IP list of client_ip',
  client_auth: 'the client certificates of client_auth',
};

/**
 * Reads the labels for caddy-docker-proxy. Numbers around a name, as in `0_route_1`, only order and separate labels.
 * Source: github.com/lucaslorentz/caddy-docker-proxy, README.md
 */
function readCaddyRoutes(labels: ProxySettings): readonly DeclaredRoute[] {
  return [...labels].flatMap(([site, addresses]): DeclaredRoute[] => {
    if (!/^caddy(_\d+)?$/.test(site) || addresses.startsWith('(')) return [];
    const directives = [...labels]
      .filter(([name]) => name.startsWith(`${site}.`))
      .map(([name, value]) => ({ names: name.split('.').map((one) => one.replace(/^\d+_|_\d+$/g, '')), value }));
    const findDirectives = (...names: string[]) => directives.filter((one) => names.includes(one.names.at(-1) ?? ''));
    const [target] = findDirectives('reverse_proxy');
    if (target === undefined) return [];
    const words = directives.flatMap(({ names, value }) => [...names, ...splitProxyList(value)]);
    return [
      {
        proxy: 'caddy-docker-proxy',
        hosts: splitProxyList(addresses).flatMap((one) => one.replace(/^https?:\/\/|:\d+$/g, '') || []),
        paths: findDirectives('reverse_proxy', 'handle', 'handle_path', 'route').flatMap(
          ({ value }) => /^\/[^\s*]*/.exec(value)?.[0] ?? [],
        ),
        port: parseProxyPort(/[\s:](\d+)\s*(?:\}\})?"?$/.exec(target.value)?.[1]),
        protocol: /\bhttps\b/.test(target.value) ? 'https' : 'http',
        guards: [
          ...Object.entries(CADDY_GUARDS).flatMap(([word, guard]) => (words.includes(word) ? [guard] : [])),
          ...findDirectives('import').map(
            ({ value }) => `any password or IP list of the snippet ${splitProxyList(value)[0] ?? ''}`,
          ),
        ],
        rewrites: findDirectives('handle_path', 'rewrite', 'uri').map(({ names }) => names.at(-1) ?? ''),
      },
    ];
  });
}
