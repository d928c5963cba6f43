import { type DeclaredRoute, type ProxySettings, parseProxyPort, splitProxyList } from './route.ts';

/**
 * The kinds of Traefik's middlewares that restrict access. Source:
 * https://doc.traefik.io/traefik/middlewares/http/overview/
 */
const GUARDS: ReadonlyMap<string, string> = new Map([
  ['basicauth', 'the password of'],
  ['digestauth', 'the password of'],
  ['forwardauth', 'the login of'],
  ['ipallowlist', 'the IP list of'],
  ['ipwhitelist', 'the IP list of'],
  ['plugin', 'the plugin of'],
]);
const REWRITES = /^(stripprefix|replacepath|addprefix)/;

/**
 * Reads the labels for Traefik. Source: https://doc.traefik.io/traefik/routing/providers/docker/
 * @param everywhere the labels of all services
 */
export function readTraefikRoutes(labels: ProxySettings, everywhere: ProxySettings): readonly DeclaredRoute[] {
  if (labels.get('traefik.enable')?.toLowerCase() === 'false') return [];
  const routers = namesBelow(labels, 'traefik.http.routers.');
  const services = namesBelow(labels, 'traefik.http.services.');
  const readRouter = (router: string): readonly DeclaredRoute[] => {
    const field = (name: string) => labels.get(`traefik.http.routers.${router}.${name}`);
    const service = field('service')?.toLowerCase() ?? services[0] ?? '';
    // A service with `@internal` is one of Traefik's own pages, such as its dashboard.
    if (service.endsWith('@internal')) return [];
    const server = (name: string) =>
      labels.get(`traefik.http.services.${service.replace(/@.*/, '')}.loadbalancer.server.${name}`);
    const { hosts, paths, guards } = readRule(field('rule') ?? '');
    const used = classifyMiddlewares(field('middlewares'), everywhere);
    const protocol = server('scheme') === 'https' ? 'https' : 'http';
    const destination = { hosts, paths, port: parseProxyPort(server('port')), protocol };
    return [
      {
        proxy: 'Traefik',
        ...destination,
        guards: [...guards, ...used.guards, ...describeClientCertificates(field('tls.options'), everywhere)],
        rewrites: used.rewrites,
      },
    ];
  };
  if (routers.length > 0) return routers.flatMap(readRouter);
  const old = [...labels.keys()].flatMap((name) => /^(traefik\.(?:[^.]+\.)?)frontend\.rule$/.exec(name)?.[1] ?? []);
  if (old.length > 0) return old.map((prefix) => readVersion1Route(labels, prefix));
  const isOther = [...labels.keys()].some((name) => /^traefik\.(tcp|udp|http\.middlewares)\./.test(name));
  // If the labels define no router, Traefik creates a default one.
  if (services.length > 0 || (labels.has('traefik.enable') && !isOther)) {
    return labels.has('traefik.port') ? [readVersion1Route(labels, 'traefik.')] : readRouter('');
  }
  return [];
}

/**
 * Finds which Traefik middlewares in a list restrict access (`guards`) or change the path (`rewrites`), including those
 * in chains.
 */
export function classifyMiddlewares(
  list: string | undefined,
  labels: ProxySettings,
): Pick<DeclaredRoute, 'guards' | 'rewrites'> {
  const guards: string[] = [];
  const rewrites: string[] = [];
  // The loop below also visits the middlewares that it adds to this set, and so follows Traefik's chains.
  const names = new Set(splitProxyList(list));
  for (const name of names) {
    const prefix = `traefik.http.middlewares.${name.toLowerCase().replace(/@(docker|swarm)$/, '')}.`;
    const [kind] = namesBelow(labels, prefix);
    const guard = kind === undefined ? 'any password or IP list of' : GUARDS.get(kind);
    if (guard !== undefined) guards.push(`${guard} the middleware ${name}`);
    if (REWRITES.test(kind ?? '')) rewrites.push(`the middleware ${name}`);
    const [provider = ''] = /@.*/.exec(name) ?? [];
    for (const inner of splitProxyList(labels.get(`${prefix}chain.middlewares`))) {
      names.add(inner.includes('@') || provider !== '@file' ? inner : `${inner}${provider}`);
    }
  }
  return { guards, rewrites };
}

/**
 * Describes the client certificates that a router's TLS options require, or may require.
 * Source: https://doc.traefik.io/traefik/https/tls/#client-authentication-mtls
 */
export function describeClientCertificates(options: string | undefined, labels: ProxySettings): readonly string[] {
  const name = options?.toLowerCase().replace(/@.*/, '') || 'default';
  const fields = namesBelow(labels, `traefik.tls.options.${name}@file.`);
  if (fields.includes('clientauth')) return [`the client certificates of the TLS options ${name}`];
  return fields.length > 0 || name === 'default' ? [] : [`any client certificates of the TLS options ${name}`];
}

function namesBelow(labels: ProxySettings, prefix: string): readonly string[] {
  const below = [...labels.keys()].filter((name) => name.startsWith(prefix));
  return [...new Set(below.map((name) => name.slice(prefix.length).split('.')[0] ?? ''))];
}

/**
 * Reads the rule of a Traefik router. Each condition that Everswarm's labels can't express counts as an access
 * restriction (guard). Its values are never printed, because they may be secret.
 */
function readRule(rule: string): Pick<DeclaredRoute, 'hosts' | 'paths' | 'guards'> {
  const hosts: string[] = [];
  const paths: string[] = [];
  const guards: string[] = [];
  const texts: string[] = [];
  const bare = rule.replace(/`[^`]*`|"[^"]*"/g, (text) => `${texts.push(text.slice(1, -1)) - 1}`);
  for (const [, not, name = '', list] of bare.matchAll(/(![\s(]{0,9})?\b([A-Za-z]{1,20})\(([\d\s,]*)\)/g)) {
    const values = splitProxyList(list).flatMap((index) => texts[Number(index)] ?? []);
    if (name === 'ClientIP') guards.push('the IP list of ClientIP');
    else if (not !== undefined) guards.push(`the condition !${name}`);
    else if (/^Host(Header)?$/i.test(name)) hosts.push(...values);
    else if (/^Path(Prefix)?$/i.test(name)) paths.push(...values);
    else if (name !== 'HostRegexp') guards.push(`the condition ${name}`);
  }
  return { hosts, paths, guards };
}

/** Reads a route of Traefik 1, which has rules such as `Host:a.example.com,b.example.com;PathPrefixStrip:/api`. */
function readVersion1Route(labels: ProxySettings, prefix: string): DeclaredRoute {
  const parts = (labels.get(`${prefix}frontend.rule`) ?? '').split(';').map((part) => part.trim().split(':'));
  const valuesOf = (name: RegExp) => parts.flatMap(([key = '', list]) => (name.test(key) ? splitProxyList(list) : []));
  const has = (name: string) => [...labels.keys()].some((label) => label.startsWith(`${prefix}frontend.${name}`));
  return {
    proxy: 'Traefik',
    hosts: valuesOf(/^Host$/i),
    paths: valuesOf(/^Path(Prefix)?(Strip)?$/i),
    port: parseProxyPort(labels.get(`${prefix}port`) ?? labels.get('traefik.port')),
    protocol: labels.get(`${prefix}protocol`) === 'https' ? 'https' : 'http',
    guards: [
      ...(has('auth') ? ['the password of frontend.auth'] : []),
      ...(has('whitelist') ? ['the IP list of frontend.whiteList'] : []),
    ],
    rewrites: parts.flatMap(([key = '']) => (/^Path(Prefix)?Strip$/i.test(key) ? [key] : [])),
  };
}
